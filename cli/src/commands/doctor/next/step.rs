//! The steps of a recovery, independent of the deployment.

use ledger_types::{NetworkId, Rollback};

use super::answers::Topic;
use super::situation::Problem;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Init,
    ImportKeys {
        bundle: String,
        replace: bool,
    },
    SetKeysAside,
    PutNetworkFile(String),
    SetLedgerAside(AsideReason),
    Rebuild(String),
    Restore(String),
    InstallSnapshot {
        url: String,
        block: String,
    },
    Join {
        url: String,
        network_id: String,
        name: String,
        address: String,
    },
    RollBack(Rollback),
    /// A dry run if the new network id is not known yet.
    Relaunch {
        flags: String,
        network_id: Option<String>,
    },
    DeclareRestored,
    TrustVotes,
    Start,
    Stop,
    /// Run `dgt doctor` where the node's process is visible.
    ExamineRunning,
    ProposeKeys(Vec<String>),
    Wait(Awaited),
    /// Something that no single command does.
    Fix(Problem),
    Manual(Task),
    Lost(Loss),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum AsideReason {
    Unusable(String),
    Halted,
    LacksBlock,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Awaited {
    /// The running node itself, which describes what it is waiting for.
    Node,
    Validators(String),
    RestoredPeers,
    Agreement,
    PeersQuorum,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Task {
    GetNetworkFile,
    GetPeer,
    StopTwin,
    RepairLinks,
    RemoveJoin,
    CompareNetworks(NetworkId),
}

/// What is gone and cannot be replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Loss {
    Keys,
    Ledger,
}

impl Step {
    /// The answers that may no longer be true after this step, and must therefore be given again if they are needed.
    /// Above all, a claim that the votes are complete applies only to the files and the network id for which it was made.
    pub(super) fn expires(&self) -> &'static [Topic] {
        use Topic::{
            Backup, Block, Bundle, DiskImage, Network, NewNetworkId, NewerBundle, Others, Peer, Ran,
            RanSinceBackup, Rebuild, RecentBlock, Relaunch,
        };
        match self {
            Self::ImportKeys { .. } => &[Bundle, NewerBundle],
            Self::PutNetworkFile(_) => &[Network, Ran, RanSinceBackup, Others, Block],
            Self::SetLedgerAside(_) => &[RanSinceBackup, Rebuild, Block, Relaunch, Topic::OnlyThisNode],
            Self::Restore(_) => &[Backup, RanSinceBackup],
            Self::InstallSnapshot { .. } => &[RecentBlock, RanSinceBackup],
            Self::RollBack(_) => &[Block, Ran, RanSinceBackup, DiskImage, Others, Peer],
            Self::Relaunch { network_id: None, .. } => &[NewNetworkId],
            Self::Relaunch { .. } => &[Relaunch, NewNetworkId, Ran, RanSinceBackup, Others, Peer],
            Self::DeclareRestored | Self::TrustVotes => &[RanSinceBackup, DiskImage],
            Self::Start | Self::Rebuild(_) => {
                &[Ran, RanSinceBackup, DiskImage, Others, Backup, Bundle, Block]
            }
            Self::Wait(_) => &[Block, Relaunch, Others],
            Self::Manual(_) => &[Network, Peer, Others],
            Self::Init
            | Self::SetKeysAside
            | Self::Join { .. }
            | Self::Stop
            | Self::ExamineRunning
            | Self::ProposeKeys(_)
            | Self::Fix(_)
            | Self::Lost(_) => &[],
        }
    }
}
