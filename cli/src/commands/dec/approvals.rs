//! `dgt dec approvals`: shows signers what they are asked to approve.

use std::io::Write;

use anyhow::{Context as _, Result};
use clap::Args;
use dgt_client::api::{self as shape, PendingOrder, U64};
use dgt_client::{typed_rejections, typed_signers};
use ledger_types::TransactionId;
use serde_json::{Value, json};
use txfamilies::dec::{
    Account, AccountId, Coin, DecRecord, Hold, Label, Order, OrderRejection, Payer, RecordName, Reuse,
};

use super::cautions::unpaid_price;
use super::claim;
use super::delivery::{call_document, call_shape};
use super::lookup::Lookup;
use super::outcome::{Hidden, SignedCommand};
use super::payers::{approvals_in, begun};
use super::reports::Whose;
use super::standing::can_reject;
use super::status_fields;
use crate::ask::tell;
use crate::connection::pages::{Outliving, Window};
use crate::output::{DocumentStyle, print_document, printable};
use crate::parties::names;
use crate::reading::readable::{order_document, order_shape};
use dgt::clock::utc;

const OWNER_HELP: &str = "Show only the orders that this owner can still approve";

#[derive(Debug, Args)]
#[command(mut_arg("account", |account| account.long("owner").value_name("ACCOUNT").help(OWNER_HELP)))]
#[command(mut_arg("key", |key| key.help("Like --mine, for the private key in this file")))]
#[command(mut_arg("acting", |acting| acting.help("Like --mine, for this role of the key's member")))]
pub(crate) struct ShowApprovals {
    /// Show only orders with this transfer id. Different payers may use the same id.
    tid: Option<Label>,
    /// Show only this account's orders [default: the orders of all accounts and of the coin's pools].
    #[arg(long, visible_alias = "from", value_name = "ACCOUNT")]
    by: Option<String>,
    /// Show only the orders that your key can still approve.
    #[arg(long, conflicts_with = "account")]
    mine: bool,
    #[command(flatten)]
    owner: Whose,
    #[command(flatten)]
    outliving: Outliving,
    #[command(flatten)]
    style: DocumentStyle,
}

/// Which pending commands are wanted.
struct Search<'a> {
    node: Lookup<'a>,
    coin: Coin,
    now_ms: u64,
    tid: Option<Label>,
    account: Option<AccountId>,
    owner: Option<AccountId>,
    outliving: Outliving,
}

impl ShowApprovals {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let node = Lookup(&self.owner.connection);
        let search = Search {
            node,
            coin: node.coin()?,
            now_ms: node.0.now_ms()?,
            tid: self.tid,
            account: node.optional_account(self.by.as_deref())?,
            owner: (self.mine || self.owner.is_given()).then(|| self.owner.id()).transpose()?,
            outliving: self.outliving,
        };
        let mut documents: Vec<Value> =
            search.commands()?.iter().map(|pending| document(node, pending)).collect::<Result<_>>()?;
        names::in_fields(node.0, self.style.format, &["approved_by", "command", "payer"], &mut documents);
        print_document(out, self.style.format, &documents.into())?;
        // Scripts take each item of the list for something to approve, so claims are not among them.
        search.warn_of_claims()
    }
}

impl Search<'_> {
    fn commands(&self) -> Result<Vec<PendingOrder>> {
        let mut found = Vec::new();
        if self.account.is_none() {
            let collect = |records: &[DecRecord]| {
                records.iter().try_for_each(|record| self.collect(record, &mut found))
            };
            self.node
                .payouts((&self.coin, self.owner), &Window::whole(self.outliving), collect)?
                .whole("records")?;
        }
        let pages = self.node.0.client()?.pending_orders(self.account.as_ref(), self.owner.as_ref());
        let end = self.outliving.read_pages(self.node.0, pages, |orders| {
            found.extend(
                orders
                    .into_iter()
                    .filter(|it| self.wants(&it.id, &it.approved_by, it.needed) && !self.has_rejected(it)),
            );
            Ok(())
        })?;
        end.whole("pending orders")?;
        Ok(found)
    }

    fn wants(&self, tid: &str, approved_by: &[String], needed: usize) -> bool {
        // After an appointment has lowered the threshold, a repeated approval executes the command.
        let can_approve =
            |owner: AccountId| approved_by.len() >= needed || !approved_by.contains(&owner.to_string());
        self.tid.as_ref().is_none_or(|wanted| wanted.as_str() == tid) && self.owner.is_none_or(can_approve)
    }

    fn has_rejected(&self, order: &PendingOrder) -> bool {
        let owner = self.owner.map(|owner| owner.to_string());
        order.rejections.iter().any(|rejection| Some(&rejection.owner) == owner.as_ref())
    }

    fn collect(&self, record: &DecRecord, found: &mut Vec<PendingOrder>) -> Result<()> {
        let Some((payer, signers, approvals)) = approvals_in(record, &self.coin) else { return Ok(()) };
        if self.owner.is_some_and(|owner| !signers.terms.contains_key(&owner)) {
            return Ok(());
        }
        let mut approvals = approvals.clone();
        approvals.prune(&signers, self.now_ms);
        for (tid, pending) in &approvals.pending {
            let approved_by = Vec::from_iter(pending.approved_by.keys().map(AccountId::to_string));
            if !self.wants(tid.as_str(), &approved_by, signers.needed) {
                continue;
            }
            let request = begun(self.node, payer, tid, pending)?.ok();
            let mut order = request.as_ref().map(|it| order_shape(&it.instruction));
            let asked = request.as_ref().and_then(|it| it.instruction.order());
            if let Some((order, Order::Settle { name, payer, made_by, .. })) = order.as_mut().zip(asked) {
                let hold = self.node.record::<Hold>(&RecordName::Hold(*payer, name.clone()))?;
                let hold = hold.filter(|hold| made_by.is_none_or(|id| id == hold.made_by));
                order.amount = hold.map(|hold| self.coin.amount(hold.units).to_string());
            }
            let mut reuse = request.as_ref().map_or(Reuse::AfterAWeek, |request| request.reuse);
            let mut rejections = Vec::new();
            if can_reject(self.node)
                && let Some(details) = self.node.transfer(payer, tid)?.pending
            {
                (reuse, rejections) = (details.reuse, details.rejections);
            }
            let pending = PendingOrder {
                account: if payer == Payer::Pools { "pools".to_owned() } else { payer.to_string() },
                approved_by,
                call: request.as_ref().and_then(|it| it.call.as_ref()).map(call_shape),
                id: tid.as_str().to_owned(),
                lapses_ms: U64(pending.lapses_ms),
                needed: signers.needed,
                once: reuse == Reuse::Never,
                order,
                rejections: rejections.into_iter().map(rejection_shape).collect(),
                run: None,
                signers: Vec::new(),
                transaction_id: TransactionId(pending.transaction),
            };
            if !self.has_rejected(&pending) {
                found.push(pending);
            }
        }
        Ok(())
    }

    fn warn_of_claims(&self) -> Result<()> {
        let accounts = self.account.map_or_else(|| claim::claimed_accounts(self.node), |it| Ok(vec![it]))?;
        for account in accounts {
            if self.is_owned(account)? {
                claim::warn_of(self.node, account)?;
            }
        }
        Ok(())
    }

    /// Whether the wanted owner, if there is one, is among an account's.
    fn is_owned(&self, account: AccountId) -> Result<bool> {
        let Some(owner) = self.owner else { return Ok(true) };
        let Some(account) = self.node.record::<Account>(&RecordName::Account(account))? else {
            return Ok(false);
        };
        Ok(account.signers(|| self.node.coin())?.terms.contains_key(&owner))
    }
}

fn rejection_shape(
    OrderRejection { owner, transaction, time_ms, reason }: OrderRejection,
) -> shape::OrderRejection {
    shape::OrderRejection {
        owner: owner.to_string(),
        reason,
        time_ms: U64(time_ms),
        transaction_id: transaction,
    }
}

fn document(node: Lookup<'_>, pending: &PendingOrder) -> Result<Value> {
    let signers = typed_signers(&pending.signers).context("the node has returned an invalid signer")?;
    let command = match (&pending.order, &pending.run) {
        (Some(order), _) => order.text.clone(),
        (None, Some(run)) => run.text.clone(),
        (None, None) => {
            SignedCommand::fetch(node, pending.transaction_id)?.err().unwrap_or(Hidden::Pruned).to_string()
        }
    };
    let transfer = pending.order.as_ref().filter(|order| order.verb == "token_transfer");
    if let Some(price) = transfer.and_then(|order| order.price.as_ref()) {
        tell(printable(&format!("note: {} of {}: {}", pending.id, pending.account, unpaid_price(price))));
    }
    let mut document = json!({
        "approved_by": pending.approved_by,
        "command": command,
        "lapses": utc(pending.lapses_ms.0),
        "needed": pending.needed,
        "once": pending.once,
        "order": pending.order.as_ref().map(order_document),
        "payer": pending.account,
        "rejections": status_fields::rejections(&typed_rejections(&pending.rejections)?),
        "signers": status_fields::signers(&signers),
        "tid": pending.id,
        "transaction": pending.transaction_id,
    });
    if let Some(run) = &pending.run {
        let shape::RunSummary { count, digest, id, part, parts, total, .. } = run;
        // `dgt dec approve --digest` takes the digest of the whole run, which is another value.
        document["run"] = json!({
            "count": count,
            "id": id,
            "part": part,
            "part_digest": digest,
            "parts": parts,
            "total": total,
        });
    }
    if let Some(call) = &pending.call {
        document["call"] = call_document(call);
    }
    Ok(document)
}
