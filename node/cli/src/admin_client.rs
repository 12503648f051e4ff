//! A client for a node's admin port, and the flags that specify its URL and the operator token.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use ureq::Agent;
use ureq::http::{Method, Request, StatusCode, header};

use super::client::{Answer, PATIENCE, join_url};
use super::output::printable;
use dgt::http;
use dgt::text_file::read_text_file;

const TOKEN_VARIABLE: &str = "DGT_TOKEN";

/// Arguments of commands that always use the admin port. There is no flag for the token itself, because `ps` would
/// reveal the token.
#[derive(Clone, Debug, Args)]
pub(super) struct AdminConnection {
    /// URL of the node's admin port.
    #[arg(long, env = "DGT_ADMIN_URL", hide_env_values = true, default_value = "http://127.0.0.1:8115")]
    url: String,
    /// A file with your operator token [default: the token in $DGT_TOKEN].
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
}

/// Arguments of commands that work on local files unless they are given a URL.
#[derive(Debug, Args)]
pub(super) struct OptionalAdmin {
    /// Send the request to a running node's admin port, such as http://127.0.0.1:8115.
    #[arg(long)]
    #[allow(rustdoc::bare_urls, reason = "this is help text")]
    url: Option<String>,
    /// A file with your operator token [default: the token in $DGT_TOKEN].
    #[arg(long, value_name = "FILE", requires = "url")]
    token_file: Option<PathBuf>,
}

impl OptionalAdmin {
    pub(super) fn client(&self) -> Result<Option<AdminClient>> {
        let connection = |url| AdminConnection { url, token_file: self.token_file.clone() };
        self.url.clone().map(|url| connection(url).client()).transpose()
    }
}

impl AdminConnection {
    pub(super) fn client(&self) -> Result<AdminClient> {
        let url = join_url(&self.url, "");
        let token = self.token()?;
        ensure!(
            token.is_none() || url.starts_with("https:") || http::is_own_machine(&url),
            "{}: https is required to send a token to another machine",
            http::without_password(&url)
        );
        Ok(AdminClient { url, token })
    }

    fn token(&self) -> Result<Option<String>> {
        let variable = std::env::var_os(TOKEN_VARIABLE).filter(|text| !text.is_empty());
        let (source, text) = match (&self.token_file, variable) {
            (Some(file), _) => (file.display().to_string(), read_text_file(file)?),
            (None, Some(text)) => (TOKEN_VARIABLE.to_owned(), text.to_string_lossy().into_owned()),
            (None, None) => return Ok(None),
        };
        let token = text.trim();
        let is_word = !token.is_empty() && token.bytes().all(|byte| byte.is_ascii_graphic());
        ensure!(is_word, "{source} must contain only the token that `dgt operator add` printed");
        Ok(Some(token.to_owned()))
    }
}

/// A client for the admin port. Its requests return the `data` field of the response.
pub(super) struct AdminClient {
    url: String,
    token: Option<String>,
}

impl AdminClient {
    pub(super) fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T> {
        self.send(Method::GET, path, "", Some(PATIENCE))
    }

    pub(super) fn put<T: DeserializeOwned>(&self, path: &str, text: &str) -> Result<T> {
        self.send(Method::PUT, path, text, Some(PATIENCE))
    }

    /// Sends a POST request and waits indefinitely for the response.
    pub(super) fn post<T: DeserializeOwned>(&self, path: &str, document: &impl Serialize) -> Result<T> {
        self.send(Method::POST, path, &serde_json::to_string(document)?, None)
    }

    pub(super) fn delete(&self, path: &str) -> Result<()> {
        self.send(Method::DELETE, path, "", None)
    }

    fn send<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        body: &str,
        timeout: Option<Duration>,
    ) -> Result<T> {
        let config = http::config(&self.url).timeout_connect(Some(PATIENCE));
        let agent: Agent = config.timeout_global(timeout).build().into();
        let mut request = Request::builder().method(method);
        if let Some(token) = &self.token {
            request = request.header(header::AUTHORIZATION, format!("Bearer {token}"));
        }
        let answer = Answer::fetch(&self.url, path, |url| agent.run(request.uri(url).body(body)?))?;
        let data = self.data_of(answer)?;
        serde_json::from_value(data).context("unexpected response; is --url a node's admin port?")
    }

    fn data_of(&self, Answer { url, status, json, .. }: Answer) -> Result<Value> {
        let json = json.unwrap_or_default();
        match (status, json.get("data"), json["error"]["message"].as_str()) {
            (_, Some(data), _) if status.is_success() => Ok(data.clone()),
            (StatusCode::UNAUTHORIZED, ..) if self.token.is_some() => bail!("{url}: the token was rejected"),
            (StatusCode::UNAUTHORIZED, ..) => {
                bail!("{url} requires an operator's token: set {TOKEN_VARIABLE} or pass --token-file")
            }
            (.., Some(message)) => bail!("{}", printable(message)),
            _ => bail!("{url}: {status}; --url must be a node's admin port (setting admin.address)"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::AdminConnection;

    #[test]
    fn a_token_never_leaves_the_machine_unencrypted() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "test-token").unwrap();
        let urls = ["http://node.example", "node.example:1", "https://node.example", "localhost:1"];
        let connections =
            urls.map(|url| AdminConnection { url: url.into(), token_file: Some(file.path().into()) });
        assert_eq!(connections.map(|connection| connection.client().is_ok()), [false, false, true, true]);
    }
}
