//! `dgt gateway start`: runs a gateway, and takes care of the process around it.

use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use gateway::Gateway;
use gateway::settings::{Settings, SettingsFile};

use crate::local::service::{ignore_hangups, raise_limit_of_open_files, stop_at_signals};
use crate::output::log;
use crate::proof::proven_document;

#[derive(Debug, Args)]
pub(crate) struct Start {
    /// The gateway's folder.
    folder: PathBuf,
    /// Listen on this address [default: the setting `listen`].
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<SocketAddr>,
    /// Use this node instead of those in the settings. Can be repeated.
    #[arg(long = "url", value_name = "URL")]
    urls: Vec<String>,
    /// The PEM file with the gateway's certificate chain.
    #[arg(long, value_name = "FILE", requires = "tls_key")]
    tls_certificate: Option<PathBuf>,
    /// The PEM file with the certificate's private key.
    #[arg(long, value_name = "FILE", requires = "tls_certificate")]
    tls_key: Option<PathBuf>,
    /// Accept tokens from other machines without TLS. Use this only in a container whose port is published on loopback,
    /// or behind a proxy on a trusted network.
    #[arg(long)]
    plain_http: bool,
}

impl Start {
    pub(super) fn run(self) -> Result<()> {
        let file = SettingsFile::in_folder(&self.folder);
        let settings = self.applied_to(file.read()?)?;
        let process_log = log::start(&settings.log.of_process())?;
        ignore_hangups()?;
        raise_limit_of_open_files();
        let gateway = Gateway::open(file, &settings, process_log.lines, proven_document)?;
        // Install the handlers before reporting the gateway as up: after that report, a signal must cause a clean stop.
        stop_at_signals(gateway.stopper())?;
        // The gateway keeps running even if the banner cannot be written.
        let _ = log::greet(banner(&gateway, &settings)?.into_bytes());
        gateway.serve()
    }

    fn applied_to(self, mut settings: Settings) -> Result<Settings> {
        // The paths in the settings are relative to the folder, but those of flags are not.
        let absolute = |path: Option<PathBuf>| path.map(std::path::absolute).transpose();
        settings.listen = self.listen.or(settings.listen);
        settings.tls_certificate = absolute(self.tls_certificate)?.or(settings.tls_certificate);
        settings.tls_key = absolute(self.tls_key)?.or(settings.tls_key);
        settings.plain_http |= self.plain_http;
        if !self.urls.is_empty() {
            settings.nodes = self.urls;
        }
        Ok(settings)
    }
}

fn banner(gateway: &Gateway, settings: &Settings) -> Result<String> {
    let scheme = if gateway.has_tls() { "https" } else { "http" };
    let callers = Vec::from_iter(settings.callers.iter().map(|caller| caller.name.as_str()));
    let callers =
        if callers.is_empty() { "none; run `dgt gateway caller add`".to_owned() } else { callers.join(", ") };
    Ok(format!(
        "dgt {} gateway\n  network  {}\n  nodes    {}\n  callers  {callers}\n  API      {scheme}://{}\n\n\
         Ctrl-C stops the gateway.\n",
        env!("CARGO_PKG_VERSION"),
        settings.network_id.0,
        settings.nodes.join(", "),
        gateway.address()?,
    ))
}
