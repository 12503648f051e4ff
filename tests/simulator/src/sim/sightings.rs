//! Counts the rare ways in which a node gets through a block with records, so that tests can tell that they occur.

use std::collections::BTreeMap;

use consensus::{Change, Effect, Message, Record, Scrutiny};
use ledger_types::BlockId;
use ledger_types::certificate::{Certificate, Statement};

use super::execution;
use super::record::Recorder;

/// The blocks with records that a node began to check and has not committed. They outlast restarts.
#[derive(Default)]
pub(super) struct Sightings(BTreeMap<BlockId, Checked>);

struct Checked {
    view: u64,
    /// The life of the node in which the check began, until the node votes.
    life: Option<u64>,
    has_failed: bool,
    /// The view of the first certificate of this very block that the node held.
    certified: Option<u64>,
}

impl Sightings {
    pub(super) fn on_failure(&mut self, block: &BlockId, recorder: &mut Recorder) {
        let Some(checked) = self.0.get_mut(block) else { return };
        checked.has_failed = true;
        if checked.certified.is_some() {
            recorder.count("processor: certified during a check that failed");
        }
    }

    pub(super) fn watch(&mut self, effect: &Effect, life: u64, recorder: &mut Recorder) {
        match effect {
            Effect::CheckProposal { header, scrutiny: Scrutiny::Check, refs, .. }
                if execution::read_refs(refs).unwrap_or_default().into_iter().any(execution::is_external) =>
            {
                let checked =
                    Checked { view: header.view, life: Some(life), has_failed: false, certified: None };
                self.0.insert(header.id(), checked);
            }
            Effect::Persist { changes, .. } => {
                for change in changes {
                    if let Change::Put(Record::Certificate(certificate)) = change
                        && let Some(checked) = block_of(certificate).and_then(|block| self.0.get_mut(&block))
                    {
                        checked.certified.get_or_insert(certificate.view());
                    }
                }
            }
            Effect::Send { message: Message::Vote(vote), .. } => {
                if let Statement::Notarize(candidate) = vote.statement
                    && let Some(checked) = self.0.get_mut(&candidate.block)
                    && checked.life.take().is_some_and(|began| began != life)
                    && checked.certified.is_none()
                {
                    recorder.count("processor: restarted between check and vote");
                }
            }
            Effect::Commit { block, header, certificate } => {
                if let Some(checked) = self.0.remove(block).filter(|it| it.has_failed) {
                    let is_own = certificate.as_ref().and_then(block_of) == Some(*block);
                    recorder.count(match checked.certified {
                        None if !is_own => "processor: followed for a descendant's certificate",
                        Some(view) if view > header.view => "processor: followed in a boundary's later view",
                        _ => "processor: followed",
                    });
                }
                self.0.retain(|_, checked| checked.view > header.view);
            }
            _ => {}
        }
    }
}

fn block_of(certificate: &Certificate) -> Option<BlockId> {
    certificate.certified().candidate().map(|candidate| candidate.block)
}
