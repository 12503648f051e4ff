//! Replays messages after a delay, to other recipients, or in a different order. Also replays messages from other
//! networks. This tests the rule in SPEC 3.4 that binds every signature to one network, epoch and committee. It also
//! tests all code that must recognise old messages.

use bytes::Bytes;
use consensus::{Committee, Message, Vote};
use ledger_types::certificate::{Candidate, CertificateVote, Statement};
use ledger_types::{BlockId, NetworkId, Topology, ValidatorId};

use super::Stage;
use super::ballots::paste;
use super::face::{Face, Word};
use super::proposals::Proposals;
use super::twist::{Twist, say};

/// The number of messages that are remembered.
const KEPT: usize = 512;
/// The exclusive upper bound on the number of messages replayed per tick.
const REPEATS: u64 = 6;

pub(super) struct Replayer {
    heard: Vec<Bytes>,
    proposals: Proposals,
    /// Other committees with the same validators: one from another network, one from another epoch, and one with
    /// renamed clusters.
    elsewhere: Vec<(Committee, &'static str)>,
}

impl Replayer {
    pub(super) fn new() -> Self {
        Self { heard: Vec::new(), proposals: Proposals::default(), elsewhere: Vec::new() }
    }

    fn remember(&mut self, stage: &mut Stage<'_>, message: &Message) {
        let bytes = Bytes::from(message.encode());
        if self.heard.len() < KEPT {
            self.heard.push(bytes);
        } else if let Ok(index) = usize::try_from(stage.random.below(0..2 * KEPT as u64))
            && let Some(place) = self.heard.get_mut(index)
        {
            // Once the buffer is full, only half of the new messages replace an old one, so old ones last longer.
            *place = bytes;
        }
    }

    /// Sends a vote for this block in the name of every validator, either individually or as a certificate. The votes
    /// are signed for another network, epoch or committee.
    fn show_elsewhere(&mut self, stage: &mut Stage<'_>, candidate: Candidate) {
        if self.elsewhere.is_empty() {
            self.elsewhere = committees(stage);
        }
        let count = self.elsewhere.len() as u64;
        let index = usize::try_from(stage.random.below(0..count.max(1))).unwrap_or(0);
        let Some((committee, act)) = self.elsewhere.get(index) else { return };
        let view = candidate.view;
        let kinds = [
            Statement::Notarize(candidate),
            Statement::Finalize(candidate),
            Statement::Nullify { from_view: view, view },
        ];
        let Some(statement) = stage.pick(&kinds) else { return };
        let everybody: Vec<ValidatorId> =
            stage.committee.topology().validators().map(|(signer, _)| signer).collect();
        let votes: Vec<Vote> = everybody
            .iter()
            .map(|signer| Vote {
                signer: *signer,
                statement,
                signature: (stage.elsewhere)(*signer, committee, &statement),
            })
            .collect();
        let part =
            |vote: &Vote| (vote.signer, CertificateVote { from_view: view, signature: vote.signature });
        let certificate = paste(stage, statement.certified(), votes.iter().map(part));
        let honest = stage.honest();
        if stage.random.once_in(2) {
            for vote in votes {
                stage.send(&honest, &Message::Vote(vote));
            }
        } else if let Some(certificate) = certificate {
            stage.send(&honest, &Message::Certificate(certificate));
        }
        stage.act(act);
    }
}

impl Twist for Replayer {
    fn name(&self) -> &'static str {
        "replayer"
    }

    fn on_word(&mut self, stage: &mut Stage<'_>, face: &Face, word: Word) {
        say(stage, face, &word);
    }

    fn on_heard(&mut self, stage: &mut Stage<'_>, _: &Face, _: ValidatorId, message: &Message) {
        self.remember(stage, message);
        if let Message::Propose(propose) = message
            && self.proposals.note(propose)
        {
            self.show_elsewhere(stage, propose.candidate());
        }
    }

    fn on_time(&mut self, stage: &mut Stage<'_>, _face: &Face) {
        let honest = stage.honest();
        for _ in 0..stage.random.below(0..REPEATS) {
            let count = self.heard.len() as u64;
            let index = usize::try_from(stage.random.below(0..count.max(1))).unwrap_or(0);
            let (Some(bytes), Some(to)) = (self.heard.get(index), stage.pick(&honest)) else { return };
            stage.send_bytes(&[to], bytes);
            stage.act("replayed an old message");
        }
    }
}

/// Other committees with the same keys. Each differs from the current committee in exactly one property that signatures
/// must cover.
fn committees(stage: &Stage<'_>) -> Vec<(Committee, &'static str)> {
    let here = stage.committee;
    let network = here.network_id();
    let epoch = here.epoch();
    let topology = here.topology().clone();
    let first = BlockId::ZERO;
    let other_network = NetworkId(network.0.map(|byte| byte ^ 1));
    let mut clusters = topology.clusters().to_vec();
    for cluster in &mut clusters {
        cluster.name.push('x');
    }
    let renamed = Topology::new(clusters).unwrap_or_else(|_| topology.clone());
    let mut committees = vec![
        (Committee::new(other_network, epoch, topology.clone(), &first), "sent another network's votes"),
        (Committee::new(network, epoch.wrapping_add(1), topology, &first), "sent another epoch's votes"),
    ];
    if renamed.cfg_hash() != here.cfg_hash() {
        committees.push((Committee::new(network, epoch, renamed, &first), "sent another committee's votes"));
    }
    committees
}
