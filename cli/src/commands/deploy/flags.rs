//! The arguments of `dgt deploy`.

use std::path::{Component, Path, PathBuf};

use anyhow::Result;
use clap::Args;
use ledger_types::{BlockId, NetworkId};

use crate::joining::node_url;
use crate::proof::unvoted::AcceptUnvoted;

#[derive(Debug, Args)]
pub(crate) struct DeployFlags {
    /// The name given to `dgt member init`, or the path of its NAME.pub.
    member: PathBuf,
    /// The network file. Not needed with --join.
    #[arg(long, value_name = "FILE", required_unless_present = "join")]
    pub(super) network: Option<PathBuf>,
    /// The network's id, which is used to verify the network file. Get the id from the other members, through a
    /// different channel than the file.
    #[arg(long, env = "DGT_NETWORK_ID", hide_env_values = true, value_name = "ID")]
    pub(super) network_id: NetworkId,
    /// Join a running network: the URLs of nodes from which to copy the chain, separated by commas. This command
    /// queries the first one.
    #[arg(long, value_name = "URL", value_delimiter = ',', value_parser = node_url)]
    pub(super) join: Vec<String>,
    /// The id of a recent block, from a member you trust. The nodes then copy only a chain that contains it.
    #[arg(long, value_name = "ID", requires = "join")]
    pub(super) block: Option<BlockId>,
    #[command(flatten)]
    pub(super) unvoted: AcceptUnvoted,
    /// The cluster of the new validators [default: the only cluster].
    #[arg(long, requires = "join")]
    pub(super) cluster: Option<String>,
    /// Let a node with new keys replace the network's validator of the same name.
    #[arg(long, requires = "join")]
    pub(super) replace_validator: bool,
    /// Join with a vote key that an earlier committee has retired, as when a removed node returns.
    #[arg(long, requires = "join")]
    pub(super) allow_retired_key: bool,
    /// Continue although a node's key bundle lacks the vote key that the network lists for the node.
    #[arg(long, requires = "join")]
    pub(super) allow_outdated_bundle: bool,
    /// Accept a network file in which the member's admin key cannot vote.
    #[arg(long, conflicts_with = "join")]
    pub(super) allow_unlisted_admin_key: bool,
    /// Deploy only this node, for example because the others run on other machines. Can be repeated [default: all].
    #[arg(long = "node", value_name = "NAME")]
    pub(super) nodes: Vec<String>,
    /// Listen on IPv6, too. Docker or the Kubernetes cluster must support IPv6.
    #[arg(long)]
    pub(super) ipv6: bool,
    /// The folder for the files.
    #[arg(long, value_name = "DIR")]
    pub(super) out: PathBuf,
    /// Replace files that differ from what this command writes. Secrets and .env are never replaced.
    #[arg(long)]
    pub(super) force: bool,
}

impl DeployFlags {
    /// The folder in which `dgt member init` left the key bundles.
    fn secrets(&self) -> PathBuf {
        match self.member.extension().is_some_and(|extension| extension == "pub") {
            true => self.member.with_extension(""),
            false => self.member.components().collect(),
        }
    }

    pub(super) fn member_file(&self) -> PathBuf {
        self.secrets().with_added_extension("pub")
    }

    pub(super) fn bundle(&self, node: &str) -> PathBuf {
        self.secrets().join(format!("{node}.keys"))
    }

    /// The path of the key bundles' folder for someone who is in `--out`.
    pub(super) fn secrets_from_site(&self) -> Result<PathBuf> {
        self.path_from_site(&self.secrets())
    }

    /// A path from the command line, for someone who is in `--out`.
    pub(super) fn path_from_site(&self, path: &Path) -> Result<PathBuf> {
        Ok(match self.out.components().collect::<Vec<_>>()[..] {
            [Component::Normal(_)] => Path::new("..").join(path),
            _ => std::path::absolute(path)?,
        })
    }
}
