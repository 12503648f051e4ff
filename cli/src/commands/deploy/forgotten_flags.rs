//! Notices a flag that a site was written with, and that is missing when `--force` writes the site again. The new files
//! contain only what the flags name, so an upgrade would otherwise drop a part of the site without a word. The same
//! goes for a rollback that Helm's values contain, and the given network file does not.

use std::path::Path;

use anyhow::{Result, bail};
use genesis::NetworkFile;
use ledger_types::Lineage;

use super::deployment::DeployedNode;
use super::site::SiteFile;
use crate::outcome::{RefusalCode, refusal};

/// The start of the gateway's service, and the lines that `--ipv6` adds to a Compose file and to Helm's values.
const GATEWAY: &[&str] = &["  gateway:"];
const IPV6: &[&str] = &["    enable_ipv6: true", "ipv6: true"];

pub(super) fn check(site: &Path, files: &[SiteFile]) -> Result<()> {
    for file in files {
        let Some((old, new)) = file.replacement_in(site) else { continue };
        let contains = |text: &str, marks: &[&str]| text.lines().any(|line| marks.contains(&line));
        let drops = |marks: &[&str]| contains(&old, marks) && !contains(new, marks);
        let path = site.join(&file.path);
        if drops(GATEWAY) {
            bail!(
                "{} runs a gateway, but --gateway is missing. Pass --gateway DIR again. To remove the gateway, first \
                 run `docker compose rm --stop gateway`, and delete that file",
                path.display()
            );
        }
        if drops(IPV6) {
            return Err(refusal(
                RefusalCode::Usage,
                format_args!(
                    "{} was written with --ipv6, and without that flag the node stops listening on IPv6. Pass --ipv6 \
                 again. To turn IPv6 off, delete that file first",
                    path.display()
                ),
            ));
        }
        if let Some((old, new)) = lineage_in_values(&old).zip(lineage_in_values(new))
            && new != old
            && new.is_begin_of(&old)
        {
            bail!(
                "{} was written with a rollback that is missing from the given network file, so the given file is \
                 outdated, and a restored node could return to the abandoned chain. Pass the newer file with \
                 --network, and its network id with --network-id",
                path.display()
            );
        }
    }
    Ok(())
}

/// For a command without `--node`, which deploys all of the member's nodes. A node that the site does not contain yet
/// probably runs elsewhere, and a second copy with the same keys would sign conflicting votes.
pub(super) fn check_nodes(site: &Path, files: &[SiteFile], nodes: &[DeployedNode]) -> Result<()> {
    let replaced =
        Vec::from_iter(files.iter().filter_map(|file| Some((&file.path, file.replacement_in(site)?.0))));
    let is_in_site = |name: &&str| {
        let (values, service) = (format!("{name}.yaml"), format!("  \"{name}\":"));
        replaced
            .iter()
            .any(|(path, old)| *path == Path::new(&values) || old.lines().any(|line| line == service))
    };
    let (present, added): (Vec<_>, Vec<_>) =
        nodes.iter().map(|node| node.name.as_str()).partition(is_in_site);
    if present.is_empty() || added.is_empty() {
        return Ok(());
    }
    Err(refusal(
        RefusalCode::Usage,
        format_args!(
            "{} contains only {}, and without --node this command adds {}. A node must never run in two places, so pass \
         --node for each node that belongs in this site",
            site.display(),
            present.join(", "),
            added.join(", ")
        ),
    ))
}

/// Helm's values contain the network file as one string, quoted as in JSON.
fn lineage_in_values(values: &str) -> Option<Lineage> {
    let quoted = values.lines().find_map(|line| line.strip_prefix("network: "))?;
    Some(NetworkFile::parse(&serde_json::from_str::<String>(quoted).ok()?).ok()?.lineage())
}
