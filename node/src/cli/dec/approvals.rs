//! `dgt dec approvals`: shows signers what they are asked to approve.

use std::io::Write;

use anyhow::Result;
use clap::Args;
use ledger_types::TransactionId;
use serde_json::{Value, json};
use txfamilies::dec::{AccountId, Coin, DecRecord, Label, Payload, PendingCommand, RecordGroup, RecordName};

use super::lookup::Lookup;
use crate::cli::client::Connection;
use crate::cli::item::bytes_at;
use crate::cli::output::{DocumentStyle, print_document};
use crate::cli::pages::Window;
use crate::clock::{utc, wall_ms};

#[derive(Debug, Args)]
pub(in crate::cli) struct ShowApprovals {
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
        let coin = node.coin()?;
        let prefixes = match node.optional_account(self.by.as_deref())? {
            Some(account) => vec![RecordName::Account(account).address().into()],
            None => vec![RecordGroup::Emissions.prefix(), RecordGroup::Accounts.prefix()],
        };
        let mut commands = Vec::new();
        for prefix in prefixes {
            node.scan(prefix, &Window::default(), |records| {
                records.iter().try_for_each(|record| self.collect(record, &coin, &mut commands))
            })?;
        }
        print_document(out, self.style.format, &commands.into())
    }

    fn collect(&self, record: &DecRecord, coin: &Coin, commands: &mut Vec<Value>) -> Result<()> {
        let (payer, signers, mut approvals) = match record {
            DecRecord::Account(account) => (
                account.id.to_string(),
                account.signers(|| anyhow::Ok(coin.clone()))?,
                account.approvals.clone(),
            ),
            DecRecord::PayoutApprovals(payout) => {
                ("pools".to_owned(), coin.issuers.clone(), payout.approvals.clone())
            }
            _ => return Ok(()),
        };
        approvals.prune(&signers, wall_ms());
        approvals.pending.retain(|tid, _| self.tid.as_ref().is_none_or(|wanted| wanted == tid));
        for (tid, pending) in &approvals.pending {
            commands.push(json!({
                "approved_by": Value::from_iter(pending.approved_by.keys().map(AccountId::to_string)),
                "command": self.command(pending)?,
                "lapses": utc(pending.lapses_ms),
                "needed": signers.needed,
                "payer": payer,
                "tid": tid.as_str(),
            }));
        }
        Ok(())
    }

    fn command(&self, pending: &PendingCommand) -> Result<String> {
        let first =
            self.connection.get(&format!("/transactions/{}", TransactionId(pending.transaction)), &[])?;
        Ok(Payload::decode(&bytes_at(&first, "/data/payload")?)?.command.to_string())
    }
}
