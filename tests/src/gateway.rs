//! A `dgt gateway start` process with its own folder, and callers that send it JSON.

use std::fs::File;
use std::path::PathBuf;
use std::process::{Child, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use ureq::http::{Request, Response};

use crate::client::Answer;
use crate::testnet::free_ports;
use crate::user::User;
use crate::wait::{PATIENCE, wait};

/// The last line of the startup banner.
const SERVING: &str = "Ctrl-C stops the gateway.";
/// More than any test has threads.
const KEPT_CONNECTIONS: usize = 256;

/// A gateway's folder and its process, which is killed on drop.
pub struct Gateway {
    user: User,
    /// The folder's name in the user's working directory.
    name: String,
    port: u16,
    /// The token of the first caller.
    token: String,
    process: Option<Child>,
}

impl Gateway {
    /// Runs `dgt gateway init` as `user`, with a `--url` for each node and with `flags`, such as
    /// `--key alice.priv --order send`. The first caller is named `app`.
    pub fn init(user: &User, nodes: &[&str], flags: &str) -> Self {
        static COUNT: AtomicUsize = AtomicUsize::new(0);
        let name = format!("gateway-{}", COUNT.fetch_add(1, Ordering::Relaxed));
        let port = free_ports(1);
        let urls = String::from_iter(nodes.iter().map(|url| format!(" --url {url}")));
        let token = user.ok(&format!("dgt gateway init {name} --listen 127.0.0.1:{port}{urls} {flags}"));
        Self { user: user.clone(), name, port, token: token.trim().to_owned(), process: None }
    }

    /// Like [`Self::init`], and then starts it.
    pub fn start(user: &User, nodes: &[&str], flags: &str) -> Self {
        let mut gateway = Self::init(user, nodes, flags);
        gateway.restart();
        gateway
    }

    /// Starts a gateway on an existing folder, with a free port and this node. The file has the first caller's token.
    pub fn adopt(user: &User, folder: &str, token_file: &str, node: &str) -> Self {
        let (name, port, token) = (folder.to_owned(), free_ports(1), user.read(token_file));
        let mut gateway = Self { user: user.clone(), name, port, token, process: None };
        gateway.restart_with(&format!("--listen 127.0.0.1:{port} --url {node}"));
        gateway
    }

    /// Runs `dgt gateway caller add` with these flags. The gateway may be running.
    pub fn add(&self, name: &str, flags: &str) -> Caller {
        let token = self.user.ok(&format!("dgt gateway caller add {} {name} {flags}", self.name));
        Caller::new(&self.url(), token.trim())
    }

    /// The caller that `init` has created.
    pub fn app(&self) -> Caller {
        Caller::new(&self.url(), &self.token)
    }

    pub fn url(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }

    pub fn folder(&self) -> PathBuf {
        self.user.file(&self.name)
    }

    /// Adds a top-level line of TOML to the settings, for the next start.
    pub fn configure(&self, line: &str) {
        let path = self.folder().join("gateway.toml");
        let settings = std::fs::read_to_string(&path).unwrap();
        std::fs::write(path, format!("{line}\n{settings}")).unwrap();
    }

    /// Kills the process if there is one, starts another on the same port, and waits until that serves.
    pub fn restart(&mut self) {
        self.restart_with("");
    }

    /// Like [`Self::restart`], with flags for `dgt gateway start`.
    pub fn restart_with(&mut self, flags: &str) {
        self.kill();
        let banner = self.user.file(&format!("{}.out", self.name));
        let log = File::options().create(true).append(true).open(self.log_file()).unwrap();
        let mut command = self.user.command(&format!("exec dgt gateway start {} {flags}", self.name));
        command.stdin(Stdio::null()).stdout(File::create(&banner).unwrap()).stderr(log);
        self.process = Some(command.spawn().expect("starting the gateway"));
        wait("the gateway serves", || {
            let ended = self.process.as_mut().and_then(|process| process.try_wait().unwrap());
            assert!(ended.is_none(), "the gateway did not start: {}", self.log());
            let printed = std::fs::read_to_string(&banner).unwrap();
            if printed.contains(SERVING) { Ok(()) } else { Err(printed) }
        });
    }

    /// Kills the process with `kill -9`, if there is one.
    pub fn kill(&mut self) {
        if let Some(mut process) = self.process.take() {
            let _ = process.kill();
            let _ = process.wait();
        }
    }

    /// Stops the process with SIGTERM, asserts exit code 0, and returns the log.
    pub fn stop(&mut self) -> String {
        kill_process(Pid::from_raw(self.pid()).unwrap(), Signal::TERM).expect("sending the signal");
        let status = self.process.take().unwrap().wait().unwrap();
        assert_eq!(status.code(), Some(0), "{}", self.log());
        self.log()
    }

    pub fn pid(&self) -> i32 {
        self.process.as_ref().expect("the gateway is running").id().cast_signed()
    }

    /// The standard error of all starts so far.
    pub fn log(&self) -> String {
        std::fs::read_to_string(self.log_file()).unwrap()
    }

    fn log_file(&self) -> PathBuf {
        self.user.file(&format!("{}.log", self.name))
    }
}

impl Drop for Gateway {
    fn drop(&mut self) {
        self.kill();
    }
}

/// An application with a token. Clones share their connections, and many threads may use one.
#[derive(Clone)]
pub struct Caller {
    url: String,
    token: String,
    agent: ureq::Agent,
    timeout: Duration,
}

impl Caller {
    /// `url` may be that of a proxy before the gateway.
    pub fn new(url: &str, token: &str) -> Self {
        let config = ureq::Agent::config_builder()
            .http_status_as_error(false)
            .proxy(None)
            .max_idle_connections(KEPT_CONNECTIONS)
            .max_idle_connections_per_host(KEPT_CONNECTIONS);
        Self {
            url: url.to_owned(),
            token: token.to_owned(),
            agent: config.build().new_agent(),
            timeout: 2 * PATIENCE,
        }
    }

    /// The same caller, with a time limit for each request.
    #[must_use]
    pub fn within(&self, timeout: Duration) -> Self {
        Self { timeout, ..self.clone() }
    }

    pub fn token(&self) -> &str {
        &self.token
    }

    #[track_caller]
    pub fn get(&self, path: &str) -> Answer {
        self.send("GET", path, "")
    }

    #[track_caller]
    pub fn put(&self, path: &str, body: &Value) -> Answer {
        self.send("PUT", path, &body.to_string())
    }

    #[track_caller]
    pub fn post(&self, path: &str, body: &Value) -> Answer {
        self.send("POST", path, &body.to_string())
    }

    #[track_caller]
    pub fn delete(&self, path: &str) -> Answer {
        self.send("DELETE", path, "")
    }

    /// Sends any text as JSON. `path` must be percent-encoded.
    #[track_caller]
    pub fn send(&self, method: &str, path: &str, body: &str) -> Answer {
        self.try_send(method, path, body).unwrap_or_else(|error| panic!("{method} {path}: {error}"))
    }

    /// # Errors
    /// If there is no complete response.
    pub fn try_send(&self, method: &str, path: &str, body: &str) -> Result<Answer, ureq::Error> {
        let mut response = self.open(method, path, &[], body)?;
        Ok(Answer { status: response.status().as_u16(), text: response.body_mut().read_to_string()? })
    }

    /// Returns as soon as the headers have arrived, so the body may be a stream.
    ///
    /// # Errors
    /// If there is no response.
    pub fn open(
        &self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> Result<Response<ureq::Body>, ureq::Error> {
        let request = Request::builder().method(method).uri(format!("{}{path}", self.url));
        let request = request.header("authorization", format!("Bearer {}", self.token));
        let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
        if body.is_empty() && method != "PUT" && method != "POST" {
            self.run(request.body(())?)
        } else {
            self.run(request.header("content-type", "application/json").body(body)?)
        }
    }

    fn run(&self, request: Request<impl ureq::AsSendBody>) -> Result<Response<ureq::Body>, ureq::Error> {
        self.agent.run(self.agent.configure_request(request).timeout_global(Some(self.timeout)).build())
    }
}
