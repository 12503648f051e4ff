//! Notices a flag that a site was written with, and that is missing when `--force` writes the site again. The new files
//! contain only what the flags name, so an upgrade would otherwise drop a part of the site without a word.

use std::path::Path;

use anyhow::{Result, bail};

use super::site::SiteFile;
use crate::ask::doubt;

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
            doubt(format_args!(
                "{} was written with --ipv6, and without that flag the node stops listening on IPv6",
                path.display()
            ))?;
        }
    }
    Ok(())
}
