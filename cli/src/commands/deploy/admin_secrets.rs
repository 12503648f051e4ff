//! What the chart's CronJob needs to back up a node: a token, and TLS on the admin port to carry it.

use anyhow::{Context as _, Result};
use api::{OperatorAccount, OperatorRole, OperatorStore as _};
use rcgen::{CertificateParams, DnType, IsCa, KeyPair};

use dgt::admin::OperatorFile;
use dgt::home::Home;

/// The files for the node's Secret, by name.
pub(super) fn generate(node: &str) -> Result<Vec<(&'static str, String)>> {
    let (certificate, key) = certificate(node).context("creating the admin port's certificate")?;
    let (operators, token) = backup_operator().context("creating the token for backups")?;
    Ok(vec![
        ("admin.crt", certificate),
        ("admin.key", key),
        ("operators.toml", operators),
        ("backup.token", token + "\n"),
    ])
}

/// Its clients trust only this very certificate, so it has no practical expiry, which could only stop the backups.
fn certificate(node: &str) -> Result<(String, String)> {
    let key = KeyPair::generate()?;
    let mut parameters = CertificateParams::new([node, "localhost", "127.0.0.1"].map(str::to_owned))?;
    parameters.distinguished_name.push(DnType::CommonName, format!("admin port of {node}"));
    parameters.is_ca = IsCa::ExplicitNoCa;
    Ok((parameters.self_signed(&key)?.pem(), key.serialize_pem()))
}

/// The text of `operators.toml`, and the token of its one operator.
fn backup_operator() -> Result<(String, String)> {
    let folder = tempfile::tempdir()?;
    let home = Home::new(folder.path())?;
    home.create()?;
    let name = "backup".parse().map_err(anyhow::Error::msg)?;
    let token = OperatorFile::of(&home).add(OperatorAccount { name, role: OperatorRole::Backup })?;
    Ok((std::fs::read_to_string(home.operators_file())?, token))
}
