//! A node with a login.

use std::path::PathBuf;

use tests::binary::{Ran, run};
use tests::client::Answer;
use tests::node::Home;
use ureq::http::{Request, Response};

use crate::operations::common::{Site, agent, on_folder};

pub(crate) struct Closed {
    pub(crate) site: Site,
    pub(crate) url: String,
}

impl Closed {
    pub(crate) fn start(settings: &[&str]) -> Self {
        Self::start_in(Home::new(), settings)
    }

    pub(super) fn start_in(home: Home, settings: &[&str]) -> Self {
        let site = Site::start_in(home, &[&["api.login=true"], settings].concat());
        Self { url: site.node.client().url().to_owned(), site }
    }

    /// Adds a client, and returns its token.
    pub(crate) fn add(&self, name: &str, role: &str) -> String {
        on_folder(&self.site.home, &format!("client add {name} --role {role}")).ok().trim().to_owned()
    }

    pub(super) fn remove(&self, name: &str) {
        on_folder(&self.site.home, &format!("client remove {name}")).ok();
    }

    /// `route` is a method and a path.
    pub(super) fn exchange(&self, route: &str, headers: &[(&str, &str)]) -> Response<String> {
        let (method, path) = route.split_once(' ').unwrap();
        let request = Request::builder().method(method).uri(format!("{}{path}", self.url));
        let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
        let response = agent().run(request.body("").unwrap()).unwrap();
        let is_stream = response.body().mime_type() == Some("text/event-stream");
        response.map(|mut body| if is_stream { String::new() } else { body.read_to_string().unwrap() })
    }

    pub(super) fn send(&self, route: &str, token: &str) -> Answer {
        let response = self.exchange(route, &[("Authorization", &format!("Bearer {token}"))]);
        Answer { status: response.status().as_u16(), text: response.into_body() }
    }

    /// Runs a command that does not know the node's folder.
    pub(super) fn dgt(&self, words: &str) -> Ran {
        run(self.site.home.command().args(words.split(' ')).env("DGT_API_URL", &self.url))
    }

    /// Writes `~/.dgt/credentials`.
    pub(super) fn save(&self, text: impl AsRef<[u8]>) -> PathBuf {
        std::fs::create_dir_all(self.site.home.scratch(".dgt")).unwrap();
        let file = self.site.home.scratch(".dgt/credentials");
        std::fs::write(&file, text).unwrap();
        file
    }
}
