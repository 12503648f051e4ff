//! Simulates a node that runs no core and only copies final blocks, as newcomers and removed validators do.

use consensus::message::BlockRange;
use consensus::store::{Operator, begin};
use consensus::{Message, Record, RecordKey};
use ledger_types::certificate::Certificate;

use super::common::Common;
use super::disk::Disk;
use super::shell::Shell;

impl Shell {
    /// Copies blocks from another node, up to and including the next boundary.
    pub(super) fn follow(&mut self, common: &mut Common, from: usize, source: &Disk) {
        let had_core = self.core.take().is_some();
        while self.disk.epoch() == self.epoch
            && common.oracle.violation().is_none()
            && let Some(run) = source.run(self.height() + 1, common.origin())
        {
            let message = Message::Run(Box::new(run.clone()));
            if let Err(error) = message.verify(&common.era(self.epoch).committee, &*common.verifier) {
                return self.refuse(common, from, "refused: unverified", &error);
            }
            self.copy_run(common, &run);
            if std::mem::take(&mut self.is_joining) {
                self.trust_store(common);
            }
        }
        if had_core || self.disk.epoch() > self.epoch {
            self.cross(common);
        }
    }

    fn copy_run(&mut self, common: &mut Common, run: &BlockRange) {
        common.recorder.count("rule: run copied");
        self.raise_floor(run, common.origin());
        for (header, body) in run.headers.iter().zip(&run.bodies) {
            if let Some(certificate) = run.certificate.clone() {
                self.disk.store.put(Record::FinalizedAt { height: header.height, certificate });
            }
            let id = header.id();
            self.pool.execute(common.era(self.epoch), id, header, body);
            self.commit(common, id, header, run.certificate.as_ref());
        }
    }

    /// Raises the vote store's floor to match the copied blocks. Otherwise a core that starts later would conclude that
    /// votes were lost (E5).
    fn raise_floor(&mut self, run: &BlockRange, origin: u64) {
        let Some(last) = run.headers.last() else { return };
        // A finalization from before a rollback serves only to prove old blocks. Do not store it as a
        // `Record::Certificate`, because a core must never send it.
        let finalization = run.certificate.as_ref().filter(|_| last.height > origin);
        let new = (last.epoch, finalization.map_or(last.view, Certificate::view));
        let store = &mut self.disk.store;
        if matches!(store.record(RecordKey::Floor), Some(Record::Floor { epoch, view }) if (epoch, view) >= new)
        {
            return;
        }
        store.put(Record::Floor { epoch: new.0, view: new.1 });
        if let Some(finalization) = finalization {
            store.put(Record::Certificate(finalization.clone()));
        }
    }

    /// Marks the vote store as trusted (E5). The READY that this process sent has been committed, so the coming epoch
    /// had not begun when the process started. The node therefore cannot have voted in that epoch earlier.
    fn trust_store(&mut self, common: &mut Common) {
        let host = self.host(common);
        match begin(&mut self.disk.store, &host, Operator::Trusts) {
            Ok((start, _)) => self.disk.file = Some(start.current),
            Err(error) => common.oracle.violate(format!("{} cannot join: {error}", self.place)),
        }
        common.recorder.count("start: newcomer trusted");
    }
}
