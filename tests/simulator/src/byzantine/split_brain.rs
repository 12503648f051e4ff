//! Shows a different history to each half of the honest nodes. This is the classic attack when quorums are too small or
//! the fault bound is exceeded (SPEC 3.3 and Lemma 1).
//!
//! Each faulty validator runs two honest cores, called its *faces*. Each face communicates with one half of the honest
//! nodes and with the corresponding faces of the other faulty validators, and accepts certificates only from those
//! peers. To each half, the faulty validators therefore look like honest nodes that cannot reach the other half.
//!
//! Honest nodes in different halves can still hear each other, so a face that leads a view uses an [`Ambush`]: it
//! proposes one block to its own half and a rival block to the other half.

use bytes::Bytes;
use consensus::{Message, Propose, Recipients};
use ledger_types::ValidatorId;
use ledger_types::certificate::VoteKind;

use super::ambush::Ambush;
use super::face::{Clock, Face, Word};
use super::gang::support;
use super::plot::{Halves, Plot};
use super::twist::say;
use super::{Character, Stage};

/// Prefixes for messages between faces, one for each half. No regular message begins with these bytes.
const MARKS: [u8; 2] = [0xa0, 0xb0];

/// The interval at which the honest nodes are split into new halves. Each new split is another chance to cause a fork.
const TURN_MS: u64 = 8_000;

pub(super) struct SplitBrain {
    plot: Plot,
    faces: Option<[Face; 2]>,
    ambush: Option<Ambush>,
    /// The highest view in which one face proposed on behalf of both faces.
    proposed: u64,
}

impl SplitBrain {
    pub(super) fn new(plot: Plot) -> Self {
        Self { plot, faces: None, ambush: None, proposed: 0 }
    }

    fn faces(&mut self, stage: &Stage<'_>) -> [Face; 2] {
        self.faces.take().unwrap_or_else(|| [Face::new(stage, Clock::Behind), Face::new(stage, Clock::Right)])
    }

    fn halves(&mut self, stage: &Stage<'_>) -> Halves {
        self.plot.halves_of_turn(stage, stage.now_ms / TURN_MS)
    }

    /// Sends the messages of one face (one of the two honest cores).
    fn speak(&mut self, stage: &mut Stage<'_>, faces: &mut [Face; 2], face: usize, words: Vec<Word>) {
        let halves = self.halves(stage);
        for word in words {
            let Word::Say(to, message) = word else {
                say(stage, &faces[face], &word);
                continue;
            };
            let leader_lies = |view| stage.is_liar(stage.committee.leader(view));
            match &message {
                Message::Propose(propose)
                    if propose.header.proposer == stage.own && to == Recipients::Others =>
                {
                    self.propose(stage, faces, face, propose);
                }
                // The faulty leader already sends every faulty validator's vote to the honest nodes.
                Message::Vote(vote)
                    if leader_lies(vote.statement.view()) && vote.statement.kind() != VoteKind::Nullify =>
                {
                    tell_accomplices(stage, face, to, &message);
                }
                _ => {
                    tell_accomplices(stage, face, to, &message);
                    let mut audience = stage.audience(to);
                    // Requests may go to any node; everything else only to the face's own half.
                    let is_question = matches!(message, Message::Request(_));
                    audience
                        .retain(|id| !stage.is_liar(*id) && (is_question || halves.of(*id) == Some(face)));
                    stage.send(&audience, &message);
                    stage.act(match message {
                        Message::Vote(_) => "sent a vote to one half",
                        Message::Certificate(_) => "sent a certificate to one half",
                        _ => "sent a message to one half",
                    });
                }
            }
        }
    }

    /// Proposes on behalf of both faces if both know the block's parent. After a fork, each face proposes separately.
    fn propose(&mut self, stage: &mut Stage<'_>, faces: &mut [Face; 2], face: usize, propose: &Propose) {
        let view = propose.header.view;
        let other = 1 - face;
        if view <= self.proposed {
            return;
        }
        let mut halves = self.halves(stage);
        let message = Message::Propose(Box::new(propose.clone()));
        tell_accomplices(stage, face, Recipients::Others, &message);
        if faces[other].header(&propose.header.parent).is_none() {
            let voters = stage.liars;
            stage.send(halves.half(face), &message);
            support(stage, halves.half(face), propose.candidate(), voters);
            // The other half of the nodes may accept the block, so the honest cores (faces) that follow that half must
            // also learn of the block.
            tell_accomplices(stage, other, Recipients::Others, &message);
            faces[other].hear(stage, stage.own, message);
            stage.act("proposed to one half");
            return;
        }
        self.proposed = view;
        if face == 1 {
            halves = halves.swapped();
        }
        let (ambush, second) = Ambush::lay(stage, halves, propose);
        self.ambush = Some(ambush);
        let second = Message::Propose(Box::new(second));
        tell_accomplices(stage, other, Recipients::Others, &second);
        // The other face's output can be discarded, because this view's faulty leader sends the votes on that face's
        // behalf.
        faces[other].hear(stage, stage.own, second);
    }
}

/// Sends a message from one face to the corresponding face of each faulty validator among the recipients.
fn tell_accomplices(stage: &mut Stage<'_>, face: usize, to: Recipients, message: &Message) {
    let mut marked = vec![MARKS[face & 1]];
    marked.extend(message.encode());
    let mut audience = stage.audience(to);
    audience.retain(|id| stage.is_liar(*id));
    stage.send_bytes(&audience, &Bytes::from(marked));
}

impl Character for SplitBrain {
    fn name(&self) -> &'static str {
        "split brain"
    }

    fn on_message(&mut self, stage: &mut Stage<'_>, from: ValidatorId, bytes: &Bytes) {
        let mark = bytes.first().and_then(|first| MARKS.iter().position(|mark| mark == first));
        let mark = mark.filter(|_| stage.is_liar(from));
        let Ok(message) = Message::decode(if mark.is_some() { bytes.slice(1..) } else { bytes.clone() })
        else {
            return;
        };
        if let Message::Vote(vote) = &message
            && !stage.is_liar(from)
        {
            self.ambush.take_if(|ambush| ambush.on_vote(stage, vote));
        }
        let halves = self.halves(stage);
        // Messages from honest nodes, such as proposals and heartbeats, reach both faces. Certificates are the
        // exception: each face accepts them only from its own half.
        let is_for_both = !matches!(message, Message::Certificate(_));
        let only = mark.or(halves.of(from)).filter(|_| mark.is_some() || !is_for_both);
        let mut faces = self.faces(stage);
        for hearer in (0..faces.len()).filter(|index| only.is_none_or(|only| only == *index)) {
            let words = faces[hearer].hear(stage, from, message.clone());
            self.speak(stage, &mut faces, hearer, words);
        }
        self.faces = Some(faces);
    }

    fn on_tick(&mut self, stage: &mut Stage<'_>) {
        self.ambush.take_if(|ambush| ambush.on_time(stage));
        let mut faces = self.faces(stage);
        for index in 0..faces.len() {
            let words = faces[index].tick(stage);
            self.speak(stage, &mut faces, index, words);
        }
        self.faces = Some(faces);
    }
}
