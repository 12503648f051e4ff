//! Searches the ledger for everything that is tied to some keys, and words each tie as the end of "the key still ...".
//! The node's index finds a key's accounts, holds and tokens. Other records are all read, up to a limit.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use dgt_client::api::{Container, Offer};
use ledger_types::identity::{POLICY_PREFIX, allowed_keys};
use ledger_types::proto::families::PolicyList;
use ledger_types::proto::families::policy::EntryType;
use ledger_types::proto::families::setting_vote::Vote;
use ledger_types::transfer::SIDE_NAMESPACE_BYTES;
use ledger_types::{PublicKey, Rule, identity, setting};
use prost::Message as _;
use txfamilies::dec::{
    self, AccountId, DecRecord, Instruction, Label, Owners, Payer, PendingClaim, PendingCommand, RecordName,
    SideRecord, Signers,
};

use crate::connection::client::Connection;
use crate::connection::pages::{Window, read_list, read_values};
use crate::connection::settings::read_setting;
use crate::parties::record_lists::{self, LOOKED_UP};
use crate::parties::users::COUNTED;
use crate::reading::open_proposals;
use dgt::clock::utc;

/// For how many pending orders the run and the rejections are looked up. Each takes a request.
const DETAILED: usize = 100;
/// The settings that give rights to the keys that they list.
pub(super) const LISTS_OF_KEYS: [&str; 2] = [identity::ALLOWED_KEYS, setting::CONTAINER_ADMINS];

/// Texts by the account that they concern.
#[derive(Default)]
struct Ties(BTreeMap<AccountId, Vec<String>>);

impl Ties {
    fn add(&mut self, account: AccountId, text: String) {
        self.0.entry(account).or_default().push(text);
    }

    fn add_for_each(&mut self, signers: &Signers, text: &str) {
        signers.members.iter().for_each(|member| self.add(*member, text.to_owned()));
    }

    /// For a record that has the key as text. Other texts, such as groups, are skipped.
    fn add_for_key(&mut self, key: &str, text: String) {
        if let Ok(key) = key.parse() {
            self.add(AccountId::of_key(&key), text);
        }
    }

    fn of(&self, account: AccountId) -> Vec<String> {
        self.0.get(&account).cloned().unwrap_or_default()
    }
}

#[derive(Default)]
pub(super) struct Inventory {
    /// The accounts of the keys that are searched for.
    wanted: BTreeSet<AccountId>,
    now_ms: u64,
    possessions: Ties,
    /// Offers and holds. Any owner of their account may have had a part in them.
    orders: Ties,
    approvals: Ties,
    /// The pending orders that wanted accounts have approved, with those accounts.
    approved: Vec<(Payer, Label, Vec<AccountId>)>,
    votes: Ties,
    /// For each wanted account, the accounts that have it among their owners.
    shared: BTreeMap<AccountId, BTreeSet<AccountId>>,
    /// The lists that were not read to their end.
    pub(super) gaps: Vec<String>,
}

impl Inventory {
    /// An inventory for these keys, to which nothing was added yet.
    pub(super) fn empty(keys: impl IntoIterator<Item = PublicKey>, now_ms: u64) -> Self {
        let wanted = keys.into_iter().map(|key| AccountId::of_key(&key)).collect();
        Self { wanted, now_ms, ..Self::default() }
    }

    pub(super) fn read(node: &Connection, keys: BTreeSet<PublicKey>) -> Result<Self> {
        let mut inventory = Self::empty(keys, node.now_ms()?);
        let window = Window::first(COUNTED);
        // Whose offers are read; `None` stands for everybody.
        let sellers = if inventory.wanted.len() <= LOOKED_UP {
            Vec::from_iter(inventory.look_up_records(node)?.into_iter().map(Some))
        } else {
            inventory.read_all_records(node)?;
            vec![None]
        };
        let end = read_list(node, "/containers", &[], &window, |containers| {
            containers.into_iter().for_each(|container| inventory.add_container(container));
            inventory.forget_others();
            Ok(())
        })?;
        inventory.gaps.extend(end.gap("containers"));
        let protocol = node.protocol()?;
        if protocol.has(Rule::Trades) {
            sellers.into_iter().try_for_each(|seller| inventory.read_offers(node, seller))?;
        }
        if protocol.has(Rule::Claims) {
            inventory.read_claims(node)?;
        }
        inventory.describe_approvals(node)?;
        inventory.read_rights(node)?;
        for proposal in open_proposals::read(node)? {
            for voter in proposal.voters(Vote::Accept) {
                let text = format!("votes for the proposal {:.16} on {}", proposal.id(), proposal.key());
                inventory.votes.add_for_key(voter, text);
            }
        }
        Ok(inventory)
    }

    /// What the key owns, and the rights that name it.
    pub(super) fn possessions(&self, key: &PublicKey) -> Vec<String> {
        self.possessions.of(AccountId::of_key(key))
    }

    /// What can still move coins or tokens without another signature of the key.
    pub(super) fn open_orders(&self, key: &PublicKey) -> Vec<String> {
        let own = AccountId::of_key(key);
        let mut open = [self.orders.of(own), self.approvals.of(own)].concat();
        for account in self.shared_accounts(key).filter(|account| *account != own) {
            open.extend(self.orders.of(account).iter().map(|order| format!("through {account} {order}")));
        }
        open
    }

    pub(super) fn votes(&self, key: &PublicKey) -> Vec<String> {
        self.votes.of(AccountId::of_key(key))
    }

    pub(super) fn shared_accounts(&self, key: &PublicKey) -> impl Iterator<Item = AccountId> {
        self.shared.get(&AccountId::of_key(key)).into_iter().flatten().copied()
    }

    fn read_all_records(&mut self, node: &Connection) -> Result<()> {
        let end = read_values(node, dec::NAMESPACE, &Window::first(COUNTED), |values| {
            for value in values {
                self.add_record(DecRecord::decode(&value.data.0)?);
            }
            self.forget_others();
            Ok(())
        })?;
        self.gaps.extend(end.gap("accounts, holds and tokens"));
        Ok(())
    }

    /// Reads the records of the wanted accounts, and of the accounts that those own. Returns all these accounts.
    fn look_up_records(&mut self, node: &Connection) -> Result<BTreeSet<AccountId>> {
        for address in [RecordName::Coin.address(), RecordName::CoinVotes.address()] {
            if let Some(value) = node.state(&address)? {
                self.add_record(DecRecord::decode(&value)?);
            }
        }
        let (mut accounts, mut seen) = (self.wanted.clone(), BTreeSet::new());
        for account in &accounts {
            self.look_up_account(node, *account, &mut seen)?;
        }
        let shared = BTreeSet::from_iter(self.shared.values().flatten().copied());
        let shared = Vec::from_iter(shared.difference(&accounts).copied());
        if shared.len() > LOOKED_UP {
            self.gaps.push(format!(
                "only {LOOKED_UP} of the {} accounts that these keys own were searched for holds and offers",
                shared.len()
            ));
        }
        for account in shared.into_iter().take(LOOKED_UP) {
            self.look_up_account(node, account, &mut seen)?;
            accounts.insert(account);
        }
        Ok(accounts)
    }

    /// A record can name several of the accounts, so `seen` has those that are already added.
    fn look_up_account(
        &mut self,
        node: &Connection,
        account: AccountId,
        seen: &mut BTreeSet<RecordName>,
    ) -> Result<()> {
        let end = record_lists::naming(
            node,
            (account, dec::NAMESPACE.parse()?),
            &Window::first(COUNTED),
            |records| {
                for record in records.into_iter().filter(|record| seen.insert(record.name())) {
                    self.add_record(record);
                }
                self.forget_others();
                Ok(())
            },
        )?;
        self.gaps.extend(end.gap(&format!("accounts, holds and tokens of {account}")));
        Ok(())
    }

    /// Keeps the memory small. Orders stay, because the owners of their account may not be known yet.
    fn forget_others(&mut self) {
        for ties in [&mut self.possessions, &mut self.votes] {
            ties.0.retain(|account, _| self.wanted.contains(account));
        }
    }

    /// Like [`Self::forget_others`], for a caller that lists no open orders.
    pub(super) fn keep_only_possessions(&mut self) {
        self.forget_others();
        self.orders.0.clear();
        self.approved.clear();
    }

    pub(super) fn add_record(&mut self, record: DecRecord) {
        match record {
            DecRecord::Account(account) => {
                let id = account.id;
                if account.balance > 0 {
                    self.possessions.add(id, format!("has {} coins", account.amount(account.balance)));
                }
                if let Owners::Several(owners) = &account.owners {
                    self.possessions.add_for_each(owners, &format!("is an owner of the account {id}"));
                    self.add_owners(id, owners);
                }
                for (tid, pending) in &account.approvals.pending {
                    self.add_approvals(pending, id.into(), tid);
                }
            }
            DecRecord::Coin(coin) => {
                let charter = &coin.charter;
                self.possessions.add(charter.admin, "is the coin's admin".to_owned());
                self.possessions.add_for_each(&charter.issuers, "is an issuer of the coin");
                self.possessions.add_for_each(&charter.signers, "is a signer of the consortium's account");
                self.add_owners(charter.consortium, &charter.signers);
            }
            DecRecord::CoinVotes(votes) => {
                for (voter, _) in votes.0.iter().filter(|(_, vote)| self.now_ms < vote.lapses_ms) {
                    self.votes.add(*voter, "votes on the coin's emission or an appointment".to_owned());
                }
            }
            DecRecord::PayoutApprovals(payout) => {
                for (tid, pending) in &payout.approvals.pending {
                    self.add_approvals(pending, Payer::Pools, tid);
                }
            }
            DecRecord::Hold(hold) => {
                let name = &hold.name;
                self.orders.add(
                    hold.payer,
                    format!("gets the coins of the hold {name} back if the hold is refunded"),
                );
                self.possessions.add(hold.payee, format!("is the payee of the hold {name}"));
                if let Some(arbiter) = hold.arbiter {
                    self.possessions.add(arbiter, format!("is the arbiter of the hold {name}"));
                }
            }
            DecRecord::Holding(holding) => {
                self.possessions.add(holding.account, format!("has tokens of {}", holding.token));
            }
            DecRecord::Token(token) => {
                self.possessions.add(token.issuer, format!("issues the token {}", token.id));
            }
            DecRecord::Target(target) => {
                self.possessions.add(target.owner, format!("owns the target {}", target.id));
                if let Some(invoice) = &target.invoice
                    && invoice.until_ms.is_none_or(|until_ms| self.now_ms <= until_ms)
                {
                    let text = format!("sells the target {} for {} coins", target.id, invoice.price);
                    self.orders.add(target.owner, text);
                }
            }
            // An item is counted in its holder's holding, and an alias gives no right.
            DecRecord::TokenItem(_) | DecRecord::Alias(_) => {}
        }
    }

    fn add_owners(&mut self, account: AccountId, owners: &Signers) {
        for owner in owners.members.iter().filter(|owner| self.wanted.contains(owner)) {
            self.shared.entry(*owner).or_default().insert(account);
        }
    }

    fn add_approvals(&mut self, pending: &PendingCommand, payer: Payer, tid: &Label) {
        let approvers = pending.approved_by.keys().filter(|approver| self.wanted.contains(approver));
        let approvers = Vec::from_iter(approvers.copied());
        if self.now_ms < pending.lapses_ms && !approvers.is_empty() {
            self.approved.push((payer, tid.clone(), approvers));
        }
    }

    fn describe_approvals(&mut self, node: &Connection) -> Result<()> {
        let detailed = if node.protocol()?.has(Rule::RejectedTransferIds) { DETAILED } else { 0 };
        for (index, (payer, tid, approvers)) in std::mem::take(&mut self.approved).into_iter().enumerate() {
            let mut text = match payer {
                Payer::Pools => format!("approves the pending payout {tid}"),
                Payer::Account(account) => format!("approves the pending order {tid} of {account}"),
            };
            if index < detailed
                && let Some(pending) = node.ask(|node| node.known_transfer(payer, &tid))?.pending
            {
                let run = pending.instruction.as_ref().filter(|order| order.run().is_some());
                let rejections = pending.rejections.iter().map(|rejection| match &rejection.reason {
                    Some(reason) => format!("rejected by {}: {reason:?}", rejection.owner),
                    None => format!("rejected by {}", rejection.owner),
                });
                let details = run.map(Instruction::to_string).into_iter().chain(rejections);
                text.extend(details.map(|detail| format!(" ({detail})")));
            }
            approvers.into_iter().for_each(|approver| self.approvals.add(approver, text.clone()));
        }
        Ok(())
    }

    fn add_container(&mut self, Container { name, owner, writers, private, .. }: Container) {
        self.add_table(&name, &owner, private.map(|private| private.holders).unwrap_or_default(), writers);
    }

    pub(super) fn add_table(&mut self, name: &str, owner: &str, holders: Vec<String>, writers: Vec<String>) {
        for holder in holders.into_iter().filter(|key| key != owner) {
            self.possessions.add_for_key(&holder, format!("holds the private values of {name}"));
        }
        for writer in writers {
            self.possessions.add_for_key(&writer, format!("writes the container {name}"));
        }
        self.possessions.add_for_key(owner, format!("owns the container {name}"));
    }

    fn read_offers(&mut self, node: &Connection, seller: Option<AccountId>) -> Result<()> {
        let seller = seller.map(|seller| seller.to_string());
        let query = seller.as_deref().map(|seller| ("account", seller));
        let end = read_list(
            node,
            "/dec/offers",
            query.as_slice(),
            &Window::first(COUNTED),
            |mut offers: Vec<Offer>| {
                offers.retain(|offer| seller.as_ref().is_none_or(|seller| offer.seller == *seller));
                for Offer { seller, id, buyer, amount, item, token, price, until_ms, .. } in offers {
                    let (quantity, until) = (amount.or(item).unwrap_or_default(), utc(until_ms.0));
                    let text = format!(
                        "offers {quantity} of {token} for {price} coins to {buyer} until {until}, under the id {id}"
                    );
                    self.orders.add(seller.parse()?, text);
                }
                Ok(())
            },
        )?;
        self.gaps.extend(end.gap("offers"));
        Ok(())
    }

    fn read_claims(&mut self, node: &Connection) -> Result<()> {
        // The addresses of all claims have the same namespace and kind.
        let prefix = PendingClaim::address(AccountId::of_text("")).prefix(SIDE_NAMESPACE_BYTES.len() + 1);
        let end = read_values(node, &prefix.to_string(), &Window::first(COUNTED), |values| {
            for value in values {
                let SideRecord::Claim(claim) = SideRecord::decode(&value.data.0)? else { continue };
                if self.now_ms >= claim.lapses_ms() {
                    continue;
                }
                for voter in &claim.votes {
                    self.votes.add(*voter, format!("votes for the claim on {}", claim.account));
                }
                if let Some(owners) = &claim.owners {
                    let text = format!("becomes an owner of {} if its claim succeeds", claim.account);
                    self.possessions.add_for_each(owners, &text);
                }
            }
            Ok(())
        })?;
        self.gaps.extend(end.gap("claims"));
        Ok(())
    }

    /// The policies and settings that name a key itself. Unlike those that name a group, they outlast its removal.
    fn read_rights(&mut self, node: &Connection) -> Result<()> {
        let end = read_values(node, POLICY_PREFIX, &Window::first(COUNTED), |values| {
            values.iter().try_for_each(|value| self.add_policies(&value.data.0))
        })?;
        self.gaps.extend(end.gap("policies"));
        for name in LISTS_OF_KEYS {
            self.add_list(name, &read_setting(node, name)?.unwrap_or_default());
        }
        Ok(())
    }

    /// Adds the policies that are stored at one address.
    pub(super) fn add_policies(&mut self, value: &[u8]) -> Result<()> {
        for policy in PolicyList::decode(value)?.policies {
            for entry in policy.entries.iter().filter(|entry| entry.r#type() == EntryType::PermitKey) {
                self.possessions
                    .add_for_key(&entry.key, format!("is permitted by the policy {}", policy.name));
            }
        }
        self.forget_others();
        Ok(())
    }

    pub(super) fn add_list(&mut self, setting: &str, list: &str) {
        for key in allowed_keys(list) {
            self.possessions.add_for_key(key, format!("is listed in the setting {setting}"));
        }
    }
}
