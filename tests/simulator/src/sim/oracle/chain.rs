//! Checks that honest nodes all commit the same history, have valid certificates for it, and never lose a committed
//! block.

use ledger_types::certificate::Certificate;
use ledger_types::{BlockHeader, BlockId};

use super::Oracle;

use crate::sim::disk::Disk;
use crate::sim::execution;

impl Oracle {
    /// Checks a node's files when it starts: committed blocks must still be there, unless an old copy was restored.
    pub(in crate::sim) fn on_start(&mut self, node: usize, disk: &Disk, is_old: bool) {
        let tip = disk.chain.len() - 1;
        if is_old {
            self.tallies.iter_mut().for_each(|tally| tally.on_restored(node));
        }
        self.check(disk.epoch(), |tally| tally.on_start(node, disk));
        let before = std::mem::replace(&mut self.heads[node], tip);
        let lost = (tip + 1..=before).find(|height| {
            let Some(block) = self.chain.get(*height) else { return false };
            !self.fetched[node].contains(height) && disk.store.get(&body_key(block)).is_none()
        });
        if let Some(height) = lost.filter(|_| !is_old && !self.is_beyond) {
            self.violate(format!("{} lost the committed block {height} in a crash", self.name(node)));
        }
    }

    /// Checks a commit and its certificate.
    pub(in crate::sim) fn on_commit(
        &mut self,
        node: usize,
        id: BlockId,
        header: &BlockHeader,
        certificate: Option<&Certificate>,
        disk: &Disk,
    ) {
        let name = self.name(node);
        let height = self.heads[node] + 1;
        if header.height != height as u64 || header.parent != disk.head().id || header.id() != id {
            return self.violate(format!("{name} commits height {} after {}", header.height, height - 1));
        }
        self.heads[node] = height;
        if disk.store.get(&body_key(&id)).is_none() {
            self.fetched[node].insert(height);
        }
        let parent = &disk.head().header;
        let committee =
            parent.next_cfg_hash.map_or((parent.epoch, parent.cfg_hash), |next| (parent.epoch + 1, next));
        if (header.epoch, header.cfg_hash) != committee {
            self.violate(format!("E2: {name} commits block {height}, which names the wrong committee"));
        }
        // Blocks up to the origin are final by the members' agreement. They need no proof, but must match the chain.
        if header.height > self.origin {
            self.check_proof(&name, id, header, certificate, disk);
        }
        match self.chain.get(height) {
            Some(first) if *first == id => {}
            Some(_) if self.is_beyond => self.forks += 1,
            Some(_) => self.violate(format!("fork: {name} commits a conflicting block at height {height}")),
            // After a fork a node may be ahead on its own branch.
            None if self.is_beyond && self.chain.last() != Some(&header.parent) => self.forks += 1,
            None => self.chain.push(id),
        }
    }

    fn check_proof(
        &mut self,
        name: &str,
        id: BlockId,
        header: &BlockHeader,
        certificate: Option<&Certificate>,
        disk: &Disk,
    ) {
        let height = header.height;
        let Some(certificate) = certificate else {
            return self.violate(format!("{name} commits a block that has no certificate"));
        };
        let archived = [&[0x20][..], &height.to_be_bytes()].concat();
        if disk.store.get(&archived).is_none() {
            self.violate(format!("{name} commits block {height} before its finalization is durable"));
        }
        self.check(header.epoch, |tally| {
            tally.headers.entry(id).or_insert_with(|| header.into());
            if let Err(reason) = tally.check_certificate(id, height, &certificate.to_bytes()) {
                tally.violate(format!("{name} commits block {height}: {reason}"));
            }
        });
    }

    /// Checks that the roots of a committed block match the result of executing its entries.
    pub(in crate::sim) fn check_execution(
        &mut self,
        node: usize,
        parent: &BlockHeader,
        header: &BlockHeader,
        body: &[u8],
    ) {
        if !execution::is_body_of(header, body) || !execution::is_executed_right(header, parent, body) {
            self.violate(format!("{} committed block {} with invalid roots", self.name(node), header.height));
        }
        let mut records = execution::entries(body).unwrap_or_default().into_iter().map(execution::record_of);
        if !self.is_beyond && records.any(|record| record == Some(execution::FORGED)) {
            self.violate(format!(
                "{} committed block {} with a forged record",
                self.name(node),
                header.height
            ));
        }
    }
}

fn body_key(block: &BlockId) -> Vec<u8> {
    [&[0x05][..], &block.0].concat()
}
