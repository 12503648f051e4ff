//! A single node with an admin port and an audit log.

use std::path::PathBuf;

use std::process::Command;

use serde_json::Value;
use ureq::http::{Request, Response};

use crate::binary::{Ran, run};
use crate::client::Answer;
use crate::node::{Home, Node, Start, names};
use crate::testnet::free_ports;
use crate::wait::wait;

pub struct Administered {
    pub node: Node,
    pub home: Home,
    /// The URL of the admin port.
    pub admin: String,
}

impl Administered {
    pub fn start() -> Self {
        Self::start_in(Home::new(), &[])
    }

    /// Starts a node in `home`. Each element of `settings` has the form `KEY=VALUE`.
    pub fn start_in(home: Home, settings: &[&str]) -> Self {
        let address = format!("127.0.0.1:{}", free_ports(1));
        let node =
            Start::new(&home).arg("--admin").arg(&address).set(&["log.audit=audit"]).set(settings).serve();
        Self { node, home, admin: format!("http://{address}") }
    }

    /// Adds an operator and returns the token.
    pub fn add(&self, name: &str, role: &str) -> String {
        self.home.on_folder(&format!("operator add {name} --role {role}")).ok().trim().to_owned()
    }

    /// Builds a `dgt` command that talks to the admin port. If `token` is empty, it finds the node's own token.
    pub fn command(&self, token: &str, words: &str) -> Command {
        self.home.user().with("DGT_TOKEN", token).command(&format!("dgt {words} --url {}", self.admin))
    }

    pub fn dgt(&self, token: &str, words: &str) -> Ran {
        run(&mut self.command(token, words))
    }

    /// Sends a request to the admin port.
    pub fn send(&self, route: &str, headers: &[(&str, &str)], body: &str) -> Answer {
        let response = exchange(&self.admin, route, headers, body);
        Answer { status: response.status().as_u16(), text: response.into_body() }
    }

    /// Sends a request to the admin port with the node's own token.
    pub fn send_as_owner(&self, route: &str, body: &str) -> Answer {
        self.send(route, &[("Authorization", &own_authorization(&self.home))], body)
    }

    pub fn audit_text(&self) -> String {
        let folder = self.home.path().join("audit");
        names(&folder).iter().map(|name| std::fs::read_to_string(folder.join(name)).unwrap()).collect()
    }

    /// Waits until the audit log contains a line with these fields.
    pub fn audited(&self, fields: &Value) -> Value {
        let matches =
            |line: &Value| fields.as_object().unwrap().iter().all(|(key, value)| line[key] == *value);
        wait(&format!("the audit log has {fields}"), || {
            let text = self.audit_text();
            text.lines().flat_map(serde_json::from_str).find(matches).ok_or(text)
        })
    }
}

/// The file in a running node's folder that has its own token for the admin port.
pub const OWN_TOKEN_FILE: &str = "keys/own-admin-token";

/// The value of the header `Authorization` for the admin port of the node that runs in `home`.
pub fn own_authorization(home: &Home) -> String {
    let text = std::fs::read_to_string(home.path().join(OWN_TOKEN_FILE)).unwrap();
    format!("Bearer {}", text.split_whitespace().next_back().unwrap())
}

/// Sends any request. `route` is a method and a path. The body of an event stream is not read.
pub fn exchange(url: &str, route: &str, headers: &[(&str, &str)], body: &str) -> Response<String> {
    let (method, path) = route.split_once(' ').unwrap();
    let request = Request::builder().method(method).uri(format!("{url}{path}"));
    let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
    let agent = ureq::Agent::config_builder().http_status_as_error(false).proxy(None).build().new_agent();
    let response = agent.run(request.body(body).unwrap()).unwrap();
    let is_stream = response.body().mime_type() == Some("text/event-stream");
    response.map(|mut body| if is_stream { String::new() } else { body.read_to_string().unwrap() })
}

/// Where a node keeps its backup set of this name.
pub fn set_in(home: &Home, name: &str) -> PathBuf {
    home.path().join("backup").join(name)
}
