//! Attacks that the simulator draws at random from a family of scenarios.

use super::Attack;
use crate::byzantine::Casting;
use crate::sim::{
    BadArbitrators, Defect, External, Family, Flaw, Flood, Mishap, Model, Neglect, ProcessorFault, Scenario,
    Share, Trouble,
};

pub const CALM: Attack = Attack { name: "calm, 1x4", draw: |seed| Scenario::draw(seed, &calm(&[4])) };

/// Messages are lost and delayed, and the network is partitioned at times.
pub const ROUGH: Attack = Attack { name: "losses, 1x4", draw: |seed| Scenario::draw(seed, &rough(&[4])) };

/// Like [`ROUGH`], but with two clusters.
pub const ROUGH_CLUSTERS: Attack =
    Attack { name: "losses, 2x4", draw: |seed| Scenario::draw(seed, &rough(&[4, 4])) };

pub const CRASHES: Attack = Attack {
    name: "crashes, 1x4",
    draw: |seed| Scenario::draw(seed, &Family { crashes: Share::Always, ..rough(&[4]) }),
};

/// Six honest nodes in a network that is partitioned at times.
pub const PARTITIONS_OF_SIX: Attack = Attack {
    name: "partitions, 1x6",
    draw: |seed| Scenario::draw(seed, &Family { partitions: Share::Always, ..calm(&[6]) }),
};

/// Nodes are restored from old copies of their files, and the network loses messages.
pub const RESTORES: Attack = Attack {
    name: "restores, 1x4",
    draw: |seed| Scenario::draw(seed, &Family { restores: Share::Always, ..rough(&[4]) }),
};

/// Nodes of an idle network recover from a restore, a rollback or a damaged record.
pub const DRILL: Attack = Attack {
    name: "drills, 1x4",
    draw: |seed| Scenario::draw(seed, &Family { drills: Share::Always, ..calm(&[4]) }),
};

/// Fresh reads beside a liar, in a network that loses messages and is partitioned at times.
pub const READS: Attack = Attack {
    name: "fresh reads, 1x4",
    draw: |seed| {
        let family = gang(&[4], Model::M1, Some(1), Casting::SplitBrain);
        Scenario::draw(
            seed,
            &Family { reads: true, losses: Share::Always, partitions: Share::Always, ..family },
        )
    },
};

/// After a long pause, a faulty leader dates its block 1 ms after the parent.
pub const BACKDATING: Attack = Attack {
    name: "backdating drill, 1x4",
    draw: |seed| {
        Scenario::draw(seed, &Family { model: Some(Model::M1), drills: Share::Always, ..calm(&[4]) })
    },
};

/// Five of sixteen nodes are faulty, the most that fault model M1 allows. Each sends different votes to different
/// peers.
pub const FIVE_OF_SIXTEEN: Attack = Attack {
    name: "5 split brains, 4x4",
    draw: |seed| Scenario::draw(seed, &gang(&[4, 4, 4, 4], Model::M1, Some(5), Casting::SplitBrain)),
};

/// All nodes of one cluster are faulty, plus one node in each of the other three. That is the most that fault model M2
/// allows.
pub const WHOLE_CLUSTER: Attack = Attack {
    name: "split brains M2, 4x4",
    draw: |seed| Scenario::draw(seed, &gang(&[4, 4, 4, 4], Model::M2, None, Casting::SplitBrain)),
};

/// Two of four nodes are faulty, one more than fault model M1 allows.
pub const TWO_OF_FOUR: Attack = Attack {
    name: "2 split brains, 1x4",
    draw: |seed| Scenario::draw(seed, &gang(&[4], Model::Beyond, Some(2), Casting::SplitBrain)),
};

macro_rules! one_liar {
    ($($(#[$doc:meta])* $name:ident = $text:literal, $casting:ident;)*) => {$(
        $(#[$doc])*
        pub const $name: Attack = Attack {
            name: $text,
            draw: |seed| Scenario::draw(seed, &gang(&[4], Model::M1, Some(1), Casting::$casting)),
        };
    )*};
}

one_liar! {
    /// Sends different votes to different peers.
    SPLIT_BRAIN = "split brain, 1x4", SplitBrain;
    EQUIVOCATING_LEADER = "equivocating leader, 1x4", EquivocatingLeader;
    /// Forges certificates.
    LYING_ARBITRATOR = "lying arbitrator, 1x4", LyingArbitrator;
    /// Proposes invalid blocks.
    WRONG_ROOT = "wrong root, 1x4", WrongRoot;
    /// Impersonates other validators.
    FORGER = "forger, 1x4", Forger;
    /// Replays votes from other networks, epochs and committees.
    REPLAYER = "replayer, 1x4", Replayer;
    FLOODER = "flooder, 1x4", Flooder;
}

/// Two faulty leaders. When they lead consecutive views, both can build on a block that is not notarized.
pub const FORKING_LEADERS: Attack = Attack {
    name: "2 forking leaders, 1x7",
    draw: |seed| Scenario::draw(seed, &gang(&[7], Model::M1, Some(2), Casting::ForkingLeader)),
};

/// A faulty node answers sync requests with invalid blocks while many nodes lag.
pub const LIAR_IN_SYNC: Attack = Attack {
    name: "liar in sync, 1x4",
    draw: |seed| {
        let family = gang(&[4], Model::M1, Some(1), Casting::LiarInSync);
        Scenario::draw(seed, &Family { losses: Share::Always, partitions: Share::Always, ..family })
    },
};

/// Every block has rejections. While one node is down, a second one is destroyed, and the other two lose
/// their pools in a restart.
pub const REJECTIONS_LOST: Attack = Attack {
    name: "rejected batches lost, 1x4",
    draw: |seed| {
        let mut scenario = Scenario::draw(seed, &calm(&[4]));
        // By then, the others no longer wait for the node that is down.
        let at_ms = 6_200 + 7 * seed % 400;
        let kill = |node, at_ms, down_ms| Mishap { at_ms, node, trouble: Trouble::Killed, down_ms };
        let destroy = Mishap { trouble: Trouble::Destroyed, ..kill(2, at_ms, 0) };
        scenario.mishaps =
            vec![kill(3, 500, at_ms), destroy, kill(0, at_ms + 200, 100), kill(1, at_ms + 200, 100)];
        scenario.flood = Some(Flood { flaws: vec![Flaw::Invalid], every_ms: 20 });
        scenario.load.is_gossiped = true;
        scenario.heal_ms = at_ms + 1_000;
        scenario
    },
};

/// A faulty validator forges records. It is a cluster by itself, so its vote is a cluster certificate.
pub const FORGED_RECORDS: Attack = Attack {
    name: "forged records, 4x1",
    draw: |seed| {
        let family = gang(&[1, 1, 1, 1], Model::M1, Some(1), Casting::RecordForger);
        Scenario::draw(seed, &Family { processors: Share::Always, ..family })
    },
};

pub const WITHOUT_A_PROCESSOR: Attack = Attack {
    name: "one node has no processor, 1x4",
    draw: |seed| {
        let mut scenario = Scenario::draw(seed, &Family { processors: Share::Always, ..calm(&[4]) });
        let fault = ProcessorFault { nodes: 1, family: 0, defect: Defect::Absent, begin_ms: 0, end_ms: None };
        scenario.external = Some(External { every_ms: 300, faults: vec![fault] });
        scenario
    },
};

/// A faulty node gives false answers to the rollback guard of restored nodes.
pub const LIAR_ABOUT_ITS_PAST: Attack = Attack {
    name: "liar about its past, restores, 1x7",
    draw: |seed| {
        let family = gang(&[7], Model::M1, Some(1), Casting::LiarAboutItsPast);
        Scenario::draw(seed, &Family { restores: Share::Always, losses: Share::Always, ..family })
    },
};

pub const FORGED_SECTIONS: Attack = Attack {
    name: "lying arbitrator, relays, 4x1",
    draw: |seed| {
        let family = gang(&[1, 1, 1, 1], Model::M1, Some(1), Casting::LyingArbitrator);
        Scenario::draw(seed, &Family { relays: Share::Always, ..family })
    },
};

/// No node relays anything.
pub const SILENT_ARBITRATORS: Attack = Attack {
    name: "silent arbitrators, 2x2",
    draw: |seed| Scenario {
        arbitrators: Some(BadArbitrators { nodes: 0b1111, neglect: Neglect::Silent }),
        ..Scenario::draw(seed, &Family { relays: Share::Always, ..calm(&[2, 2]) })
    },
};

fn calm(shape: &[usize]) -> Family {
    Family { shape: Some(shape.to_vec()), ..Family::calm() }
}

fn rough(shape: &[usize]) -> Family {
    Family { losses: Share::Always, partitions: Share::Always, ..calm(shape) }
}

fn gang(shape: &[usize], model: Model, liars: Option<usize>, casting: Casting) -> Family {
    Family { model: Some(model), liars, castings: Some(vec![casting]), ..calm(shape) }
}
