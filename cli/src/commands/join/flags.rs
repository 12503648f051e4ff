//! The arguments of `dgt join`.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::Args;
use ledger_types::{BlockId, NetworkId};

use crate::joining::node_url;
use crate::proof::unvoted::AcceptUnvoted;
use dgt::config::parse_endpoint;

#[derive(Debug, Args)]
pub(crate) struct Join {
    /// URLs of the nodes from which the new node will copy the chain, separated by commas. The first node must be
    /// reachable.
    #[arg(required = true, value_name = "URL", value_delimiter = ',', value_parser = node_url)]
    pub(super) urls: Vec<String>,
    /// The network's id, which is used to verify the network file. Get the id from a member you trust; `dgt status`
    /// shows it.
    #[arg(long, env = "DGT_NETWORK_ID", hide_env_values = true, value_name = "ID")]
    pub(super) network_id: NetworkId,
    /// The id of a recent block, also from a member you trust. The node then copies only a chain that contains it,
    /// which protects against a chain forged with the keys of former validators.
    #[arg(long, value_name = "ID")]
    pub(super) block: Option<BlockId>,
    #[command(flatten)]
    pub(super) unvoted: AcceptUnvoted,
    /// Install a snapshot from the URLs, so that the node need not copy and execute the blocks before it. Needs
    /// --block.
    #[arg(long, requires = "block")]
    pub(super) snapshot: bool,
    /// Join with a vote key that an earlier committee has retired, as when a removed node returns.
    #[arg(long)]
    pub(super) allow_retired_key: bool,
    /// The validator's name. If a validator with this name exists, this machine replaces it.
    #[arg(long)]
    pub(super) name: String,
    /// The cluster of a new validator [default: taken from the name (c2 for c2-1), otherwise the only cluster].
    #[arg(long)]
    pub(super) cluster: Option<String>,
    /// The address at which the other validators reach this node.
    #[arg(long, value_name = "HOST:PORT", value_parser = parse_endpoint)]
    pub(super) address: String,
    /// The address on which the node listens for validators [default: the port of --address, on all interfaces; or on
    /// loopback only, if --address is a loopback address].
    #[arg(long, value_name = "ADDRESS")]
    pub(super) listen: Option<SocketAddr>,
    /// Address of the REST interface [default: loopback, with a port number 7 higher than that of --address].
    #[arg(long, value_name = "ADDRESS", env = "DGT_API_ADDRESS")]
    pub(super) api: Option<SocketAddr>,
    /// The node's folder. Existing keys and data are kept.
    #[arg(long, env = "DGT_HOME", default_value = "dgt_clust/c1/dgt1", value_name = "DIR")]
    pub(super) home: PathBuf,
}
