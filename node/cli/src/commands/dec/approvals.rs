//! `dgt dec approvals`: shows signers what they are asked to approve.

use std::io::Write;

use anyhow::Result;
use clap::Args;
use ledger_types::TransactionId;
use serde_json::{Value, json};
use txfamilies::dec::{AccountId, Coin, DecRecord, Label, Payer, RecordGroup, RecordName};

use super::lookup::Lookup;
use super::payers::{approvals_in, begun};
use crate::client::Connection;
use crate::output::{DocumentStyle, print_document};
use crate::pages::Window;
use dgt::clock::utc;

#[derive(Debug, Args)]
pub(crate) struct ShowApprovals {
    /// Show only commands with this transfer id. Different payers may use the same id.
    tid: Option<Label>,
    /// Show only this account's commands [default: the commands of all accounts and of the coin's pools].
    #[arg(long, visible_alias = "from", value_name = "ACCOUNT")]
    by: Option<String>,
    #[command(flatten)]
    connection: Connection,
    #[command(flatten)]
    style: DocumentStyle,
}

impl ShowApprovals {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let node = Lookup(&self.connection);
        let (coin, now_ms) = (node.coin()?, node.0.now_ms()?);
        let prefixes = match node.optional_account(self.by.as_deref())? {
            Some(account) => vec![RecordName::Account(account).address().into()],
            None => vec![RecordGroup::Emissions.prefix(), RecordGroup::Accounts.prefix()],
        };
        let mut commands = Vec::new();
        for prefix in prefixes {
            node.scan(prefix, &Window::default(), |records| {
                records.iter().try_for_each(|record| self.collect(record, &coin, now_ms, &mut commands))
            })?;
        }
        print_document(out, self.style.format, &commands.into())
    }

    fn collect(&self, record: &DecRecord, coin: &Coin, now_ms: u64, commands: &mut Vec<Value>) -> Result<()> {
        let Some((payer, signers, approvals)) = approvals_in(record, coin) else { return Ok(()) };
        let mut approvals = approvals.clone();
        approvals.prune(&signers, now_ms);
        approvals.pending.retain(|tid, _| self.tid.as_ref().is_none_or(|wanted| wanted == tid));
        for (tid, pending) in &approvals.pending {
            let first = TransactionId(pending.transaction);
            let request = begun(Lookup(&self.connection), payer, tid, pending)?;
            commands.push(json!({
                "approved_by": Value::from_iter(pending.approved_by.keys().map(AccountId::to_string)),
                "command": request.map_or_else(|why| why.to_string(), |it| it.instruction.to_string()),
                "lapses": utc(pending.lapses_ms),
                "needed": signers.needed,
                "payer": if payer == Payer::Pools { "pools".to_owned() } else { payer.to_string() },
                "tid": tid.as_str(),
                "transaction": first.to_string(),
            }));
        }
        Ok(())
    }
}
