//! The folders `NODE-admin`, which become the nodes' Secrets. Each has a certificate for the REST interface, and what the
//! chart's CronJob needs to back up the node: a token, and TLS on the admin port to carry it.
//!
//! A folder never changes, because the cluster has a copy. Folders from before 0.7.0 have no certificate for the REST
//! interface, so their nodes' clients may use http.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::{Context as _, Result};
use api::{OperatorAccount, OperatorRole, OperatorStore as _};
use rcgen::{CertificateParams, DnType, IsCa, KeyPair};

use super::deployment::{DeployedNode, Deployment};
use super::site::SiteFile;
use dgt::admin::OperatorFile;
use dgt::home::Home;

const FOLDER_SUFFIX: &str = "-admin";
const API_CERTIFICATE: &str = "api.crt";

pub(super) struct AdminSecrets {
    /// The folders that the site does not contain yet.
    pub(super) new_folders: Vec<SiteFile>,
    /// The certificates of the REST interfaces in all of the site's folders, by node.
    pub(super) api_certificates: BTreeMap<String, String>,
}

impl AdminSecrets {
    pub(super) fn read_or_generate(deployment: &Deployment, site: &Path) -> Result<Self> {
        let existing = nodes_with_folder(deployment, site)?;
        let mut api_certificates = BTreeMap::new();
        for name in &existing {
            let path = site.join(format!("{name}{FOLDER_SUFFIX}")).join(API_CERTIFICATE);
            let reading = || format!("reading {}", path.display());
            if path.try_exists().with_context(reading)? {
                api_certificates.insert(name.clone(), std::fs::read_to_string(&path).with_context(reading)?);
            }
        }
        // A member's nodes share a Service, behind which an added node must not be the only one with TLS.
        let all_have_certificates = api_certificates.len() == existing.len();

        let mut new_folders = Vec::new();
        for node in deployment.nodes.iter().filter(|node| !existing.contains(&node.name)) {
            let mut files = admin_port_files(&node.name)?;
            if all_have_certificates {
                let (certificate, key) = api_certificate(&deployment.member, node)
                    .context("creating the REST interface's certificate")?;
                api_certificates.insert(node.name.clone(), certificate.clone());
                files.extend([(API_CERTIFICATE, certificate), ("api.key", key)]);
            }
            new_folders.push(SiteFile::secrets(format!("{}{FOLDER_SUFFIX}", node.name), files));
        }
        Ok(Self { new_folders, api_certificates })
    }
}

/// Includes the site's nodes that `--node` has left out, whose clients must go on trusting them.
fn nodes_with_folder(deployment: &Deployment, site: &Path) -> Result<BTreeSet<String>> {
    let mut names = BTreeSet::new();
    if !site.exists() {
        return Ok(names);
    }
    let listing = || format!("reading {}", site.display());
    for entry in std::fs::read_dir(site).with_context(listing)? {
        let folder = entry.with_context(listing)?.file_name().to_string_lossy().into_owned();
        let Some(name) = folder.strip_suffix(FOLDER_SUFFIX) else { continue };
        let is_deployed = deployment.nodes.iter().any(|node| node.name == name);
        if is_deployed || site.join(format!("{name}.yaml")).exists() {
            names.insert(name.to_owned());
        }
    }
    Ok(names)
}

fn admin_port_files(node: &str) -> Result<Vec<(&'static str, String)>> {
    let (certificate, key) = self_signed(format!("admin port of {node}"), &[node])
        .context("creating the admin port's certificate")?;
    let (operators, token) = backup_operator().context("creating the token for backups")?;
    Ok(vec![
        ("admin.crt", certificate),
        ("admin.key", key),
        ("operators.toml", operators),
        ("backup.token", token + "\n"),
    ])
}

/// Valid for the chart's Services, and for the host at which the other members know the node.
fn api_certificate(member: &str, node: &DeployedNode) -> Result<(String, String)> {
    let (name, address) = (&node.name, node.address());
    let (host, _port) = address.rsplit_once(':').context("the address has no port")?;
    let (own_service, shared_service) = (format!("{name}-api"), format!("{member}-ready"));
    let hosts = [own_service.as_str(), shared_service.as_str(), host.trim_matches(['[', ']'])];
    // OpenSSL finds a trusted certificate by its subject, so no two nodes may have the same.
    self_signed(format!("REST interface of {name}"), &hosts)
}

/// A certificate and its key, also valid for loopback, where `kubectl port-forward` listens. Its clients trust only this
/// very certificate, so it has no practical expiry, which could only stop them.
fn self_signed(subject: String, hosts: &[&str]) -> Result<(String, String)> {
    let key = KeyPair::generate()?;
    let mut names = vec!["localhost".to_owned(), "127.0.0.1".to_owned()];
    names.extend(hosts.iter().copied().map(str::to_owned));
    let mut parameters = CertificateParams::new(names)?;
    parameters.distinguished_name.push(DnType::CommonName, subject);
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
