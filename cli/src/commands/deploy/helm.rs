//! The chart, and the values of each of a member's releases. `docker/chart/values.yaml` explains them.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::admin_secrets::AdminSecrets;
use super::deployment::{DeployedNode, Deployment};
use super::site::SiteFile;
use crate::output::{DocumentFormat, print_document};

#[derive(rust_embed::Embed)]
#[folder = "../docker/chart"]
struct ChartFiles;

const CHART: &str = "chart";
/// Helm forgets the values that a command does not pass again. So this file always exists, and every command names it.
const OWN_VALUES: &str = "own.yaml";
/// The one file with which a client trusts the REST interfaces of all the site's nodes.
const CERTIFICATES: &str = "nodes.crt";

pub(super) fn files(deployment: &Deployment, site: &Path) -> Result<Vec<SiteFile>> {
    let mut files = Vec::new();
    for name in ChartFiles::iter() {
        let file = ChartFiles::get(&name).with_context(|| format!("the chart lacks {name}"))?;
        files.push(SiteFile::public(Path::new(CHART).join(&*name), file.data));
    }
    ensure!(!files.is_empty(), "this dgt was built without the chart");
    refuse_other_templates(site, &files)?;
    let own =
        "# Your own values, which chart/values.yaml describes. `dgt deploy helm` never replaces this file.\n";
    files.push(SiteFile::initial(OWN_VALUES, own.to_owned()));
    let AdminSecrets { new_folders, api_certificates } = AdminSecrets::read_or_generate(deployment, site)?;
    // The folders come first, so that an interrupted run leaves no file with a certificate whose key is lost.
    files.extend(new_folders);
    let certificates: String = api_certificates.values().map(String::as_str).collect();
    for (index, node) in deployment.nodes.iter().enumerate() {
        let name = &node.name;
        let trusted = api_certificates.contains_key(name).then_some(certificates.as_str());
        let values = values(deployment, node, index == 0, trusted)?;
        files.push(SiteFile::derived(format!("{name}.yaml"), values, deployment.has_password()));
    }
    if !certificates.is_empty() {
        files.push(SiteFile::public(CERTIFICATES, certificates));
    }
    Ok(files)
}

pub(super) fn commands(deployment: &Deployment, bundle: impl Fn(&str) -> String) -> Vec<String> {
    let install = |DeployedNode { name, .. }: &DeployedNode| {
        [
            format!(
                "kubectl create secret generic {name} --from-file {} --from-file {name}-admin/",
                bundle(name)
            ),
            format!("helm install {name} ./{CHART} -f {name}.yaml -f {OWN_VALUES}"),
        ]
    };
    deployment.nodes.iter().flat_map(install).collect()
}

/// Helm would install a template that an earlier version has left behind.
fn refuse_other_templates(site: &Path, chart: &[SiteFile]) -> Result<()> {
    let folder = site.join(CHART);
    let templates = folder.join("templates");
    if !templates.exists() {
        return Ok(());
    }
    let listing = || format!("reading {}", templates.display());
    for found in std::fs::read_dir(&templates).with_context(listing)? {
        let found = found.with_context(listing)?;
        // An interrupted run leaves NAME.tmp, which the next one replaces.
        let is_own = |path: &Path| [path, &path.with_added_extension("tmp")].contains(&&*found.path());
        ensure!(
            chart.iter().any(|file| is_own(&site.join(&file.path))),
            "{} is not part of this version's chart: remove it, or all of {}",
            found.path().display(),
            folder.display()
        );
    }
    Ok(())
}

/// The objects that several nodes share belong to the release of the first.
///
/// `certificates` is `None` for a node whose Secret has none. Its clients may have no token yet, so `api.login` stays
/// unset, and the chart refuses an upgrade until the operator has set it.
fn values(
    deployment: &Deployment,
    node: &DeployedNode,
    is_first: bool,
    certificates: Option<&str>,
) -> Result<Vec<u8>> {
    let mut values = json!({
        "node": node.name,
        "member": deployment.member,
        "advertise": node.address(),
        "network": deployment.network.to_toml(),
    });
    for (name, value) in &deployment.settings {
        match *name {
            "network.join" => values["join"] = json!(value),
            name => values["settings"][name] = json!(value),
        }
    }
    if let Some(certificates) = certificates {
        values["api"] = json!({"login": true, "certificates": certificates});
    }
    if deployment.has_ipv6 {
        values["ipv6"] = json!(true);
    }
    if is_first && deployment.nodes.len() > 1 {
        values["memberService"] = json!(true);
        values["disruptionBudget"] = json!({"minAvailable": deployment.nodes.len() - 1});
    }
    let mut text =
        b"# Written by `dgt deploy helm`. Put your own values into own.yaml, and pass both with -f.\n"
            .to_vec();
    print_document(&mut text, DocumentFormat::Yaml, &values)?;
    Ok(text)
}
