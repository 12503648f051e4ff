//! The list of characters: the behaviours that a faulty validator can have in the simulator.

use serde::{Deserialize, Serialize};

use super::Character;
use super::double_voter::DoubleVoter;
use super::equivocating_leader::EquivocatingLeader;
use super::flooder::Flooder;
use super::forger::Forger;
use super::forking_leader::ForkingLeader;
use super::late::Late;
use super::liar_about_its_past::LiarAboutItsPast;
use super::liar_in_sync::LiarInSync;
use super::lying_arbitrator::LyingArbitrator;
use super::lying_cluster::LyingCluster;
use super::plot::Plot;
use super::record_forger::RecordForger;
use super::replayer::Replayer;
use super::silent::Silent;
use super::split_brain::SplitBrain;
use super::twist::Twisted;
use super::wrong_root::WrongRoot;
use crate::random::Random;

/// The characters (Byzantine strategies). Each has its own module, which describes its behaviour and the rules that it
/// attacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Casting {
    /// Proposes two blocks in each view that it leads.
    EquivocatingLeader,
    /// Withholds all or some of its messages.
    Silent,
    /// Sends correct messages late.
    Late,
    /// Sends conflicting votes.
    DoubleVoter,
    /// Cooperates with all other faulty validators to finalize two conflicting blocks.
    LyingCluster,
    /// Forges certificates and withholds valid ones.
    LyingArbitrator,
    /// Proposes invalid blocks.
    WrongRoot,
    /// Builds blocks on parents that it must not use.
    ForkingLeader,
    /// Replays old messages, as well as votes that were signed for other networks.
    Replayer,
    /// Sends too many messages.
    Flooder,
    /// Impersonates other validators.
    Forger,
    /// Gives false answers to the rollback guard of nodes that are starting up.
    LiarAboutItsPast,
    /// Gives false answers to sync requests.
    LiarInSync,
    /// Runs an independent core for each half of the honest nodes.
    SplitBrain,
    /// Forges the answers of processors, and withholds its FINALIZE votes.
    RecordForger,
}

impl Casting {
    /// All characters but [`Self::RecordForger`], which needs external families.
    pub const ALL: [Self; 14] = [
        Self::EquivocatingLeader,
        Self::Silent,
        Self::Late,
        Self::DoubleVoter,
        Self::LyingCluster,
        Self::LyingArbitrator,
        Self::WrongRoot,
        Self::ForkingLeader,
        Self::Replayer,
        Self::Flooder,
        Self::Forger,
        Self::LiarAboutItsPast,
        Self::LiarInSync,
        Self::SplitBrain,
    ];

    /// The characters that fork the chain if there are more faulty validators than the fault bounds allow, or if
    /// quorums are too small. All faulty validators in a simulation should play the same character.
    pub const FORKING: [Self; 2] = [Self::LyingCluster, Self::SplitBrain];

    /// The character's name, as used in the simulator's reports and on its command line. Equals [`Character::name`].
    pub fn name(self) -> &'static str {
        match self {
            Self::EquivocatingLeader => "equivocating leader",
            Self::Silent => "silent",
            Self::Late => "late",
            Self::DoubleVoter => "double voter",
            Self::LyingCluster => "lying cluster",
            Self::LyingArbitrator => "lying arbitrator",
            Self::WrongRoot => "wrong root",
            Self::ForkingLeader => "forking leader",
            Self::Replayer => "replayer",
            Self::Flooder => "flooder",
            Self::Forger => "forger",
            Self::LiarAboutItsPast => "liar about its past",
            Self::LiarInSync => "liar in sync",
            Self::SplitBrain => "split brain",
            Self::RecordForger => "record forger",
        }
    }

    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().chain([Self::RecordForger]).find(|casting| casting.name() == name)
    }
}

/// Creates a character for one validator in one simulation. All faulty validators in a simulation get clones of the
/// same random stream, from which they derive their shared plan, the `Plot`.
pub fn cast(casting: Casting, plot: &Random) -> Box<dyn Character> {
    let plot = || Plot::new(plot);
    match casting {
        Casting::EquivocatingLeader => Box::new(Twisted::new(EquivocatingLeader::new(plot()))),
        Casting::Silent => Box::new(Twisted::new(Silent::new())),
        Casting::Late => Box::new(Twisted::new(Late::new())),
        Casting::DoubleVoter => Box::new(Twisted::new(DoubleVoter::new(plot()))),
        Casting::LyingCluster => Box::new(Twisted::new(LyingCluster::new(plot()))),
        Casting::LyingArbitrator => Box::new(Twisted::new(LyingArbitrator::new(plot()))),
        Casting::WrongRoot => Box::new(Twisted::new(WrongRoot::new(plot()))),
        Casting::ForkingLeader => Box::new(Twisted::new(ForkingLeader::new(plot()))),
        Casting::Replayer => Box::new(Twisted::new(Replayer::new())),
        Casting::Flooder => Box::new(Twisted::new(Flooder::new())),
        Casting::Forger => Box::new(Twisted::new(Forger::new())),
        Casting::LiarAboutItsPast => Box::new(Twisted::new(LiarAboutItsPast::new())),
        Casting::LiarInSync => Box::new(Twisted::new(LiarInSync::new())),
        Casting::SplitBrain => Box::new(SplitBrain::new(plot())),
        Casting::RecordForger => Box::new(Twisted::new(RecordForger::default())),
    }
}
