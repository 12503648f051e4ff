//! `dgt dec account claim`: a member regains its own account or a role's, with the votes of other members.

use std::collections::BTreeSet;
use std::io::Write;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use dgt_client::api::{self as shape, KeyKind};
use ledger_types::acting::role_key;
use ledger_types::transfer::SIDE_NAMESPACE_BYTES;
use ledger_types::user::Group;
use ledger_types::{PublicKey, Rule};
use txfamilies::dec::{AccountId, ClaimPayload, ClaimVerb, PendingClaim, SideRecord, Signers, Tally};

use super::lookup::Lookup;
use super::standing::awaiting;
use crate::ask::{NoDoubt, confirm_at_terminal, tell, warn};
use crate::connection::pages::{Window, read_values};
use crate::connection::settings::require_rule;
use crate::outcome::{Outcome, Report};
use crate::output::printable;
use crate::parties::belongings;
use crate::parties::names::{self, with_names};
use crate::parties::sole_control::SoleApproval;
use crate::parties::users;
use crate::writing::commit::{Sent, commit};
use crate::writing::governance;
use crate::writing::signing::Signing;
use dgt::clock::utc;

#[derive(Debug, Args)]
#[command(mut_arg("acting", |acting| acting.hide(true)))]
#[command(mut_arg("key", |key| key.help("The admin key of the account's member, or of a member that votes")))]
pub(crate) struct Claim {
    /// The account of a member or of one of its roles, such as member:alpha:treasury.
    account: String,
    /// The number of new owners who must sign, followed by the list of them all [default: the role or member itself].
    #[arg(long, num_args = 2.., value_names = ["M", "ACCOUNT"])]
    owners: Vec<String>,
    /// Withdraw your own member's claim, or your vote for another member's claim.
    #[arg(long, conflicts_with = "owners")]
    withdraw: bool,
    #[command(flatten)]
    sole_approval: SoleApproval,
    #[command(flatten)]
    signing: Signing,
}

/// An account that a member can claim.
struct Claimable {
    member: PublicKey,
    role: Option<String>,
}

impl Claim {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let node = Lookup(&self.signing.connection);
        // A claim with enough votes takes the account, so its withdrawal cannot wait for an upgrade.
        let signer = if self.withdraw {
            require_rule(node.0, Rule::Claims, "a claim needs")?;
            self.signing.signer_for_any_protocol()?
        } else {
            self.signing.signer()?
        };
        ensure!(
            users::members(node.0)?.0.contains(&signer.seen),
            "nothing was sent: only a member's admin key can make a claim or vote for one; check --key"
        );
        let claimable = Claimable::named(node, &self.account)?;
        let before = node.0.ask(|node| node.account(&claimable.account()))?;
        let is_claimant = signer.seen == claimable.member;
        let verb = match self.withdraw {
            true => ClaimVerb::Withdraw,
            false => {
                let owners = node.signers(&self.owners)?;
                let wanted = owners.clone().unwrap_or_else(|| Signers::only(claimable.account()));
                if before.claim.is_none() && are_same(&wanted, &typed(&before.owners)?) {
                    writeln!(out, "the account {} already has these owners", claimable.account())?;
                    return Ok(Report::default());
                }
                // A voter only confirms the owners that the account's member has chosen.
                if is_claimant {
                    self.sole_approval.check_signers(node.0, &[("owners", owners.as_ref())])?;
                }
                ClaimVerb::Claim(claimable.review(node, &before, owners, is_claimant)?)
            }
        };
        let payload = claimable.payload(verb);
        let batch = governance::sign(node.0, &signer.key, [payload.transaction()])?;
        let (id, wait) = (batch.header_signature.clone(), Duration::from_secs(self.signing.wait));
        if commit(out, node.0, &batch, &[], wait)? == Sent::Pending {
            return Ok(Report::default().and("nothing is changed until the batch is committed"));
        }
        let after = node.0.data(&format!("/dec/accounts/{}", claimable.account()), &[("after", &id)]);
        let after = after.map_err(|error| {
            let error =
                error.context("the batch is committed, but dgt cannot tell whether more votes are needed");
            Report::of(Outcome::Unknown).failing(error)
        })?;
        let report = claimable.report(out, node, &before, &after)?;
        // A withdrawal, and a vote for another member's claim, name only that step.
        Ok(if self.withdraw || !is_claimant { report.step_only() } else { report })
    }
}

impl Claimable {
    fn named(node: Lookup<'_>, text: &str) -> Result<Self> {
        if let Some(Group { member, role }) = names::group(node.0, text)? {
            return Ok(Self {
                member: member.context(
                    "a claim is for the account of one member, but this group names \
                 no member. Write the account as member:NAME or member:NAME:ROLE",
                )?,
                role,
            });
        }
        let account = node.account(text)?;
        Self::find(node, account)?.with_context(|| {
            format!(
                "nothing was sent: {account} is not known as the account of a member or a role, and only such \
                 accounts can be claimed. If the account belongs to a role that has no users, write the account as \
                 member:NAME:ROLE"
            )
        })
    }

    /// An account's id is a hash, so only the node's names lead back to a role.
    fn find(node: Lookup<'_>, account: AccountId) -> Result<Option<Self>> {
        let members = users::members(node.0)?.0.into_iter().map(|member| Self { member, role: None });
        let named = names::of_accounts(node.0, &[account])?.into_iter().filter(|it| it.kind == KeyKind::Role);
        let roles = named.filter_map(|it| {
            Some(Self {
                member: it.member?.parse().ok()?,
                role: Some(it.name.rsplit_once(':')?.1.to_owned()),
            })
        });
        Ok(members.chain(roles).find(|it| it.account() == account))
    }

    fn payload(&self, verb: ClaimVerb) -> ClaimPayload {
        ClaimPayload { member: self.member, role: self.role.clone(), verb }
    }

    fn account(&self) -> AccountId {
        self.payload(ClaimVerb::Withdraw).account()
    }

    /// Shows the signer what it is about to decide, and returns the owners to sign.
    fn review(
        &self,
        node: Lookup<'_>,
        present: &shape::Account,
        owners: Option<Signers>,
        is_claimant: bool,
    ) -> Result<Option<Signers>> {
        let itself = Signers::only(self.account());
        let mut owners = owners.unwrap_or_else(|| itself.clone());
        ensure!(
            !are_same(&owners, &typed(&present.owners)?),
            "nothing was sent: the account already has these owners"
        );
        match &present.claim {
            // The ledger takes another order of the same owners for another claim.
            Some(claim) if are_same(&owners, &typed(&claim.owners)?) => owners = typed(&claim.owners)?,
            Some(_) if is_claimant => {
                tell("note: this replaces the pending claim, with its votes and its waiting time");
            }
            Some(claim) => bail!(
                "nothing was sent: the pending claim is for other owners, {}. To vote for those owners, run:\n  {}",
                with_names(node.0, &words(&claim.owners)),
                self.line(&claim.owners)
            ),
            None => ensure!(
                is_claimant,
                "nothing was sent: no claim to this account is pending, and only the account's own member \
                 can make one"
            ),
        }
        let new = shape::Signers {
            members: owners.members.iter().map(AccountId::to_string).collect(),
            needed: owners.needed,
        };
        let summary = format!(
            "the account {} has {} coins\npresent owners: {}\nnew owners:     {}",
            self.account(),
            printable(&present.balance),
            words(&present.owners),
            words(&new)
        );
        tell(with_names(node.0, &summary));
        confirm_at_terminal(if is_claimant {
            "Claim it?"
        } else {
            "The new owners get the account's coins and tokens, without the consent of the present owners. Confirm \
             the claim with the account's member in person, or by a channel that you trust.\nVote for this claim?"
        })?;
        Ok(Some(owners).filter(|owners| *owners != itself))
    }

    fn report(
        &self,
        out: &mut dyn Write,
        node: Lookup<'_>,
        before: &shape::Account,
        after: &shape::Account,
    ) -> Result<Report> {
        let Some(claim) = &after.claim else {
            let state = match after.owners == before.owners {
                true => "no claim is pending, and the owners are still",
                false => "the claim has taken effect, and pending orders are dropped. The owners are now",
            };
            writeln!(out, "{state} {}", with_names(node.0, &words(&after.owners)))?;
            // What the earlier owners have offered can still be accepted, even with tokens that the account gets later.
            if after.owners != before.owners {
                let key = self.role.as_ref().map_or(self.member, |role| role_key(&self.member, role));
                belongings::warn_of_open(node.0, key, &self.account().to_string());
            }
            return Ok(Report::default());
        };
        tell(format_args!(
            "vote {} of {}, nothing changed yet. The claim lapses at {}. Before that time, another member must run \
             the following command, and pass its own admin key with --key:\n  {}",
            claim.votes.len(),
            claim.needed,
            utc(claim.lapses_ms.0),
            self.line(&claim.owners)
        ));
        if let Some(from_ms) = claim.alone_from_ms {
            tell(format_args!(
                "from {}, the member that the account belongs to can complete the claim alone, by running the same \
                 command again",
                utc(from_ms.0)
            ));
        }
        writeln!(out, "{} of {} have voted for the claim", claim.votes.len(), claim.needed)?;
        Ok(awaiting(Tally { approvals: claim.votes.len(), needed: claim.needed }))
    }

    /// The line that votes for these owners. It has the member's id, because names can change, and no node, because each member has its own.
    fn line(&self, owners: &shape::Signers) -> String {
        let group = Group { member: Some(self.member), role: self.role.clone() };
        let members = printable(&owners.members.join(" "));
        let owners = match members == self.account().to_string() {
            true => String::new(),
            false => format!(" --owners {} {members}", owners.needed),
        };
        format!("dgt dec account claim {group}{owners}")
    }
}

fn typed(owners: &shape::Signers) -> Result<Signers> {
    let members = owners.members.iter().map(|member| member.parse()).collect::<Result<_, _>>()?;
    Ok(Signers { needed: owners.needed, members })
}

pub(super) fn are_same(these: &Signers, those: &Signers) -> bool {
    these.needed == those.needed && BTreeSet::from_iter(&these.members) == BTreeSet::from_iter(&those.members)
}

fn words(owners: &shape::Signers) -> String {
    format!("{} of {}", owners.needed, printable(&owners.members.join(", ")))
}

/// Tells an account's owners of a claim to it. They can do nothing else about it than to speak to the members.
pub(super) fn warn_of(node: Lookup<'_>, account: AccountId) -> Result<()> {
    // The account's route would also read all its holds and tokens.
    if node.0.state(&PendingClaim::address(account))?.is_none() {
        return Ok(());
    }
    let Some(claim) = node.0.ask(|node| node.account(&account))?.claim else { return Ok(()) };
    let alone = claim.alone_from_ms.map(|from_ms| {
        format!(
            ". From {} on, the member can complete the claim without further \
             votes",
            utc(from_ms.0)
        )
    });
    let warning = format!(
        "the account {account} is claimed by its member, who wants to replace the owners with {}. The \
         claim has {} of {} votes{}. If the claim is not legitimate, warn the other members now",
        words(&claim.owners),
        claim.votes.len(),
        claim.needed,
        alone.unwrap_or_default()
    );
    warn(NoDoubt::Certain, with_names(node.0, &warning));
    Ok(())
}

/// The accounts that have been claimed. A claim that has lapsed may be among them.
pub(super) fn claimed_accounts(node: Lookup<'_>) -> Result<Vec<AccountId>> {
    // The addresses of all claims have the same namespace and kind.
    let prefix = PendingClaim::address(AccountId::of_text("")).prefix(SIDE_NAMESPACE_BYTES.len() + 1);
    let mut accounts = Vec::new();
    read_values(node.0, &prefix.to_string(), &Window::default(), |values| {
        for value in values {
            if let SideRecord::Claim(claim) = SideRecord::decode(&value.data.0)? {
                accounts.push(claim.account);
            }
        }
        Ok(())
    })?
    .whole("claims")?;
    Ok(accounts)
}
