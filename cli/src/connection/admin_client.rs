//! A client for a node's admin port, and the flags that specify its URL and the operator token.

use std::path::PathBuf;

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use dgt_client::api::{Data, ErrorAnswer, ErrorKind};
use dgt_client::url::{base, parsed};
use dgt_client::{Client, Credentials, Method, Request, Response, StatusCode};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::connection::client::PATIENCE;
use crate::connection::credentials::pins_of;
use crate::connection::slowdown::warn_of_retry;
use crate::local::local_node::{HomeFlag, Port};
use crate::local::own_node::{OwnNode, behind_admin_port};
use crate::local::process::may_be_held;
use crate::output::printable;
use dgt::home::Home;
use dgt::home::own_token_file::OwnTokenFile;
use dgt::text_file::read_text_file;

const TOKEN_VARIABLE: &str = "DGT_TOKEN";

/// Arguments of commands that always use the admin port. There is no flag for the token itself, because `ps` would
/// reveal the token.
#[derive(Clone, Debug, Args)]
pub(crate) struct AdminConnection {
    #[command(flatten)]
    home: HomeFlag,
    /// URL of the node's admin port [default: that of the node that runs in $DGT_HOME, else http://127.0.0.1:8115].
    #[arg(long, env = "DGT_ADMIN_URL", hide_env_values = true)]
    #[allow(rustdoc::bare_urls, reason = "this is help text")]
    url: Option<String>,
    /// A file with your operator token [default: the token in $DGT_TOKEN, else the one in the node's folder].
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
}

/// Arguments of commands that work on local files unless they are given a URL.
#[derive(Debug, Args)]
pub(crate) struct OptionalAdmin {
    /// Send the request to a running node's admin port, such as http://127.0.0.1:8115.
    #[arg(long)]
    #[allow(rustdoc::bare_urls, reason = "this is help text")]
    url: Option<String>,
    /// A file with your operator token [default: the token in $DGT_TOKEN, else the one in the node's folder].
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
}

impl OptionalAdmin {
    /// A client for `--url`, if that is given.
    pub(crate) fn client(&self) -> Result<Option<AdminClient>> {
        ensure!(self.url.is_some() || self.token_file.is_none(), "--token-file needs --url");
        self.client_or_running(None)
    }

    /// A client for `--url`, or else for the node that runs in `home`. `None` if there is neither.
    pub(crate) fn client_or_running(&self, home: Option<&Home>) -> Result<Option<AdminClient>> {
        let url = match (&self.url, home) {
            (Some(url), _) => url.clone(),
            (None, Some(home)) if may_be_held(&home.vote_lock()) => Port::Admin.url_in(home, true)?,
            (None, _) => return Ok(None),
        };
        let token_file = self.token_file.clone();
        AdminConnection { home: HomeFlag::default(), url: Some(url), token_file }.client_with(home).map(Some)
    }
}

impl AdminConnection {
    pub(crate) fn client(&self) -> Result<AdminClient> {
        self.client_with(None)
    }

    /// Knows the certificate and the node's own token from `home`, or else from the command's folder.
    fn client_with(&self, home: Option<&Home>) -> Result<AdminClient> {
        let token = self.token()?;
        let home = home.or(OwnNode::noted().map(|own| &own.home));
        let url = self.home.url_or(Port::Admin, self.url.as_deref())?;
        // Only a folder that the user has named may vouch for a port that gets the user's token.
        let credentials = match token {
            Some(_) => home.map(pins_of).unwrap_or_default(),
            None => as_own_operator(&url, home),
        };
        let builder = Client::builder(&url).stall_timeout(PATIENCE).no_redirects().without_position();
        let builder = builder.credentials(credentials);
        let builder = builder.repeating_stalled_reads().on_retry(warn_of_retry);
        let client = token.iter().fold(builder, |builder, token| builder.token(token)).build()?;
        Ok(AdminClient { client, has_token: token.is_some() })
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

/// The own token and the certificate of the node whose admin port has this URL.
fn as_own_operator(url: &str, named: Option<&Home>) -> Credentials {
    let of_folder = |home: &Home| OwnTokenFile::of_admin_port(home).credentials().or(pins_of(home));
    if let Some(parts) = parsed(&base(url.trim()))
        && let (Some(host), Some(port)) = (parts.host(), parts.port_u16())
        && let Some(home) = behind_admin_port(host, port, named)
    {
        return of_folder(&home);
    }
    named.map(of_folder).unwrap_or_default()
}

/// A client for the admin port. Its requests return the `data` field of the response.
pub(crate) struct AdminClient {
    client: Client,
    has_token: bool,
}

impl AdminClient {
    pub(crate) fn url(&self) -> &str {
        self.client.url()
    }

    pub(crate) fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T> {
        self.send(&Request::get(path))
    }

    /// Like [`Self::get`], but returns the whole response instead of its field `data`.
    pub(crate) fn get_whole<T: DeserializeOwned>(&self, path: &str) -> Result<T> {
        let response = self.client.send(&Request::get(path))?;
        let whole = serde_json::from_slice(&response.body);
        self.data_of(response)?;
        whole.context("unexpected response; is --url a node's admin port?")
    }

    /// Fetches a response that is not JSON.
    pub(crate) fn bytes(&self, path: &str) -> Result<Vec<u8>> {
        let response = self.client.send(&Request::get(path))?;
        if response.status.is_success() {
            return Ok(response.body);
        }
        self.data_of(response).map(|_| Vec::new())
    }

    pub(crate) fn put<T: DeserializeOwned>(&self, path: &str, text: &str) -> Result<T> {
        self.send(&Request::new(Method::PUT, path).body(text))
    }

    /// Sends a POST request and waits for the response for as long as the node exists.
    pub(crate) fn post<T: DeserializeOwned>(&self, path: &str, document: &impl Serialize) -> Result<T> {
        self.send(&Request::new(Method::POST, path).body(serde_json::to_string(document)?).timeout(None))
    }

    pub(crate) fn delete(&self, path: &str) -> Result<()> {
        self.send(&Request::new(Method::DELETE, path).timeout(None))
    }

    fn send<T: DeserializeOwned>(&self, request: &Request) -> Result<T> {
        let data = self.data_of(self.client.send(request)?)?;
        serde_json::from_value(data).context("unexpected response; is --url a node's admin port?")
    }

    fn data_of(&self, Response { url, status, body }: Response) -> Result<Value> {
        match (status, serde_json::from_slice(&body), serde_json::from_slice(&body)) {
            (_, Ok(Data { data, .. }), _) if status.is_success() => Ok(data),
            (.., Ok(ErrorAnswer { error })) if error.code == ErrorKind::LoginRequired.code() => {
                bail!(
                    "{url} is a node's REST interface, but this command needs the node's admin port. Pass the \
                     address from the node's setting admin.address with --url"
                )
            }
            (StatusCode::UNAUTHORIZED, ..) if self.has_token => bail!("{url}: the token was rejected"),
            (StatusCode::UNAUTHORIZED, ..) => bail!(
                "{url} requires an operator's token. On the node's machine, run this command as the node's user, with \
                 the node's folder in --home or DGT_HOME. Otherwise, create a token with `dgt operator add`, and set \
                 {TOKEN_VARIABLE} or pass --token-file"
            ),
            (.., Ok(ErrorAnswer { error })) => bail!("{}", printable(&error.message)),
            _ => bail!(
                "{url}: {status}. --url must be a node's admin port, which the node's setting admin.address \
                 defines"
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{AdminConnection, HomeFlag};

    #[test]
    fn a_token_never_leaves_the_machine_unencrypted() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "test-token").unwrap();
        let urls = ["http://node.example", "node.example:1", "https://node.example", "localhost:1"];
        let connections = urls.map(|url| AdminConnection {
            home: HomeFlag::default(),
            url: Some(url.into()),
            token_file: Some(file.path().into()),
        });
        assert_eq!(connections.map(|connection| connection.client().is_ok()), [false, false, true, true]);
    }
}
