//! A Chromium process with one tab, driven over the DevTools protocol.

use std::net::TcpStream;
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};

use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio_tungstenite::tungstenite::{self, WebSocket};

use crate::tools;
use crate::wait::{PATIENCE, wait};

/// The browser without its own user interface, whose start would take most of a test's CPU time.
const PROGRAM: &str = "chromium-headless-shell";

/// The only host that the browser can reach, beside 127.0.0.1, to which the browser maps it. Unlike `localhost`, it does
/// not give the page a secure context, so the page behaves as if loaded over plain HTTP from another machine. It has the
/// form of an address, because a node refuses names that `api.hosts` does not list.
pub const HOST: &str = "192.0.2.1";

pub struct Chromium {
    socket: WebSocket<TcpStream>,
    session: Value,
    /// The events received while waiting for responses to calls.
    pub events: Vec<Value>,
    _process: ProcessGroup,
    pub folder: TempDir,
}

struct ProcessGroup(Child);

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        let _ = kill_process_group(Pid::from_child(&self.0), Signal::KILL);
        let _ = self.0.wait();
    }
}

impl Chromium {
    pub fn start() -> Self {
        tools::require(PROGRAM);
        let folder = tempfile::tempdir().unwrap();
        let mut command = Command::new(PROGRAM);
        command.args([
            "--headless",
            "--no-sandbox",
            "--disable-gpu",
            "--disable-dev-shm-usage",
            "--hide-scrollbars",
        ]);
        command.args([
            "--remote-debugging-port=0",
            "--no-proxy-server",
            "--disable-background-networking",
            "--no-startup-window",
        ]);
        command.args(["--disable-extensions", "--disable-component-update"]);
        command
            .arg(format!("--host-resolver-rules=MAP {HOST} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"));
        command.arg(format!("--user-data-dir={}", folder.path().display())).env("TMPDIR", folder.path());
        let process = ProcessGroup(
            command.process_group(0).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap(),
        );
        let (address, path) = wait("Chromium's port", || {
            let text = std::fs::read_to_string(folder.path().join("DevToolsActivePort")).unwrap_or_default();
            let (port, path) = text.split_once('\n').ok_or("the port file is not written yet")?;
            Ok((format!("127.0.0.1:{port}"), path.to_owned()))
        });
        let stream = TcpStream::connect(&address).unwrap();
        stream.set_read_timeout(Some(2 * PATIENCE)).and_then(|()| stream.set_nodelay(true)).unwrap();
        let (socket, _) = tungstenite::client(format!("ws://{address}{path}"), stream).unwrap();
        let mut chromium =
            Self { socket, session: Value::Null, events: Vec::new(), _process: process, folder };
        let tab = chromium.call_browser("Target.createTarget", &json!({"url": "about:blank"}));
        let attach = json!({"targetId": tab["targetId"], "flatten": true});
        chromium.session = chromium.call_browser("Target.attachToTarget", &attach)["sessionId"].take();
        chromium
    }

    /// Calls a DevTools method on the tab.
    pub fn call(&mut self, method: &str, params: &Value) -> Value {
        self.exchange(&json!({"id": 1, "method": method, "params": params, "sessionId": self.session}))
    }

    pub fn call_browser(&mut self, method: &str, params: &Value) -> Value {
        self.exchange(&json!({"id": 1, "method": method, "params": params}))
    }

    fn exchange(&mut self, request: &Value) -> Value {
        self.socket.send(request.to_string().into()).unwrap();
        loop {
            let mut message: Value =
                serde_json::from_slice(&self.socket.read().unwrap().into_data()).unwrap();
            assert!(message["error"].is_null(), "{}: {message}", request["method"]);
            match message["id"] {
                Value::Null => self.events.push(message),
                _ => return message["result"].take(),
            }
        }
    }
}
