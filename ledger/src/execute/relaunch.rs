//! Executes the block of a relaunch, on which nobody votes (SPEC 3.21).
//!
//! Building and checking a proposal never come here, so there the block's transaction has an unknown family. A replay
//! comes here only if the lineage names the block, and only an operator supplies a lineage.

use std::sync::Arc;

use ledger_types::{Batch, NetworkId, ValidatorId};

use super::Executed;
use super::answers::Answers;
use super::builder::BlockBuilder;
use super::executor::{BlockTemplate, CheckError, Executor};
use super::view::{ParentView, Past};

impl Executor {
    /// Executes the block whose only entry is `batch`.
    pub(crate) fn relaunch(
        &self,
        parent: &ParentView,
        network_id: NetworkId,
        proposer: ValidatorId,
        batch: &Arc<Batch>,
    ) -> Result<Executed, CheckError> {
        Ok(self.run_relaunch(&parent.open()?, network_id, proposer, batch)?.finish()?)
    }

    /// The rest of the header follows from the parent. No voter has checked the block's time, and a later one would
    /// let holds and rows expire.
    pub(super) fn run_relaunch<'a>(
        &'a self,
        past: &'a Past<'a>,
        network_id: NetworkId,
        proposer: ValidatorId,
        batch: &Arc<Batch>,
    ) -> Result<BlockBuilder<'a>, CheckError> {
        let Some(parent) = past.header()? else {
            return Err(CheckError::Differs { height: 0, what: "block 0 cannot be a relaunch".to_owned() });
        };
        let template = BlockTemplate {
            network_id,
            cfg_hash: parent.next_cfg_hash.unwrap_or(parent.cfg_hash),
            epoch: parent.next_epoch(),
            view: parent.view.saturating_add(1),
            proposer,
            time_ms: parent.time_ms.saturating_add(1),
        };
        let mut run = BlockBuilder::new(self, past, template)?.for_relaunch();
        let result = run.execute(batch, &mut Answers::Recorded(&[]))?;
        if let Err(rejection) = &result.verdict {
            let what = format!("execution rejects the relaunch ({})", rejection.message);
            return Err(CheckError::Differs { height: parent.height + 1, what });
        }
        run.push(batch.clone(), result);
        Ok(run)
    }
}
