//! Helpers that all characters (Byzantine strategies) use to choose recipients and to sign any kind of message.

use bytes::Bytes;
use consensus::message::{GuardAnswer, GuardRequest, Heartbeat};
use consensus::{Message, Propose, Recipients, Request, Vote, Wanted};
use ledger_types::certificate::Statement;
use ledger_types::codec::Encoder;
use ledger_types::hash::sha512_256;
use ledger_types::{Hash, Signature, ValidatorId};

use super::Stage;

/// The offset of the kind byte within the signed bytes. The kind byte follows the prefix `FBFT1`.
const KIND_AT: usize = 5;
/// The kind bytes of the signed messages other than votes (SPEC 3.4).
const PROPOSE_KIND: u8 = 4;
const REQUEST_KIND: u8 = 5;
const HEARTBEAT_KIND: u8 = 6;
const GUARD_REQUEST_KIND: u8 = 7;
const GUARD_ANSWER_KIND: u8 = 8;
/// The combined length of the version and the tag, which precede the fields of an encoded message.
const FRAME: usize = 2;
/// The length of an encoded validator id.
const PLACE: usize = 4;
/// The length of the signed fields of a guard answer: signer, asker, question, standing, mark.
const ANSWER_FIELDS: usize = 2 * PLACE + 32 + 1 + 8;

impl Stage<'_> {
    pub(super) fn is_liar(&self, id: ValidatorId) -> bool {
        self.liars.contains(&id)
    }

    /// The honest validators, in order.
    pub(super) fn honest(&self) -> Vec<ValidatorId> {
        self.committee.topology().validators().map(|(id, _)| id).filter(|id| !self.is_liar(*id)).collect()
    }

    /// The other faulty validators, in order.
    pub(super) fn accomplices(&self) -> Vec<ValidatorId> {
        self.liars.iter().copied().filter(|id| *id != self.own).collect()
    }

    /// Returns the validators to which an honest node would send a message addressed to `to`.
    pub(super) fn audience(&self, to: Recipients) -> Vec<ValidatorId> {
        let others = || self.committee.topology().validators().map(|(id, _)| id).filter(|id| *id != self.own);
        match to {
            Recipients::Others | Recipients::Cluster(_) => others().filter(|id| to.contains(*id)).collect(),
            Recipients::One(id) => vec![id],
        }
    }

    /// Picks a random element.
    pub(super) fn pick<T: Copy>(&mut self, from: &[T]) -> Option<T> {
        let count = u64::try_from(from.len()).ok().filter(|count| *count > 0)?;
        usize::try_from(self.random.below(0..count)).ok().and_then(|index| from.get(index).copied())
    }

    pub(super) fn send_bytes(&mut self, to: &[ValidatorId], bytes: &Bytes) {
        let own = self.own;
        self.outbox.extend(to.iter().filter(|id| **id != own).map(|id| (*id, bytes.clone())));
    }

    pub(super) fn send(&mut self, to: &[ValidatorId], message: &Message) {
        self.send_bytes(to, &Bytes::from(message.encode()));
    }

    /// Records an action for the statistics.
    pub(super) fn act(&mut self, name: &'static str) {
        self.acts.push(name);
    }

    /// Signs with the key of a faulty validator. Returns an all-zero signature if `signer` is honest.
    pub(super) fn sign(&self, signer: ValidatorId, bytes: &[u8]) -> Signature {
        (self.signer)(signer).map_or(Signature::ZERO, |signer| signer.sign(bytes))
    }

    pub(super) fn vote(&self, signer: ValidatorId, statement: Statement) -> Vote {
        let signature = self.sign(signer, &self.committee.statement_bytes(&statement));
        Vote { signer, statement, signature }
    }

    /// Signs a proposal again after its header or refs were changed.
    pub(super) fn propose(&self, mut propose: Propose) -> Propose {
        let mut bytes = self.signed_bytes(PROPOSE_KIND);
        let mut fields = Encoder::new();
        fields.u64(propose.header.view).raw(&propose.header.id().0).raw(&sha512_256(&[&propose.refs]).0);
        bytes.extend(fields.finish());
        propose.signature = self.sign(propose.header.proposer, &bytes);
        propose
    }

    /// Builds a REQUEST signed by this validator.
    pub(super) fn request(&self, wanted: Wanted) -> Message {
        let mut request = Request { signer: self.own, wanted, signature: Signature::ZERO };
        let fields = unsigned(&Message::Request(request.clone()));
        request.signature = self.sign_fields(REQUEST_KIND, self.own, &fields[FRAME + PLACE..]);
        Message::Request(request)
    }

    /// Signs a heartbeat.
    pub(super) fn heartbeat(&self, mut heartbeat: Heartbeat) -> Message {
        let fields = unsigned(&Message::Heartbeat(heartbeat));
        heartbeat.signature = self.sign_fields(HEARTBEAT_KIND, heartbeat.signer, &fields[FRAME + PLACE..]);
        Message::Heartbeat(heartbeat)
    }

    /// Signs a guard request.
    pub(super) fn guard_request(&self, mut request: GuardRequest) -> GuardRequest {
        let fields = unsigned(&Message::GuardRequest(request));
        request.signature = self.sign_fields(GUARD_REQUEST_KIND, request.signer, &fields[FRAME..]);
        request
    }

    /// The hash by which a guard answer refers to its request.
    pub(super) fn question(&self, request: &GuardRequest) -> Hash {
        let mut bytes = self.signed_bytes(GUARD_REQUEST_KIND);
        bytes.extend(&unsigned(&Message::GuardRequest(*request))[FRAME..]);
        sha512_256(&[&bytes])
    }

    /// Signs a guard answer.
    pub(super) fn guard_answer(&self, mut answer: GuardAnswer) -> Message {
        let fields = Message::GuardAnswer(Box::new(answer.clone())).encode();
        let fields = &fields[FRAME..FRAME + ANSWER_FIELDS];
        answer.signature = self.sign_fields(GUARD_ANSWER_KIND, answer.signer, fields);
        Message::GuardAnswer(Box::new(answer))
    }

    fn sign_fields(&self, kind: u8, signer: ValidatorId, fields: &[u8]) -> Signature {
        let mut bytes = self.signed_bytes(kind);
        bytes.extend(fields);
        self.sign(signer, &bytes)
    }

    /// The common prefix of every message's signed bytes. It is extracted from a vote's signed bytes rather than
    /// hard-coded, so it stays correct when a mutation test removes fields from them.
    fn signed_bytes(&self, kind: u8) -> Vec<u8> {
        let statement = Statement::Nullify { from_view: 0, view: 0 };
        let mut fields = Encoder::new();
        statement.encode_fields(&mut fields);
        let mut bytes = self.committee.statement_bytes(&statement);
        bytes.truncate(bytes.len().saturating_sub(fields.finish().len()));
        if let Some(byte) = bytes.get_mut(KIND_AT) {
            *byte = kind;
        }
        bytes
    }
}

/// Encodes a message and strips its trailing signature.
fn unsigned(message: &Message) -> Vec<u8> {
    let mut bytes = message.encode();
    bytes.truncate(bytes.len().saturating_sub(Signature::ZERO.0.len()));
    bytes
}
