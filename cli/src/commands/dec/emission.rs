//! `dgt dec emission`: votes to issue the coin, on the terms in a file or from a name and a total alone.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use clap::{Args, value_parser};
use ledger_types::TransactionId;
use ledger_types::proto::client as proto;
use txfamilies::BatchSigner as _;
use txfamilies::dec::{Charter, Coin, CoinPool, CoinVotes, Command, Decimal, Label, RecordName, Ticket};

use super::charter;
use super::lookup::Lookup;
use super::outcome::SignedCommand;
use super::wallet::{AsKey, Wallet};
use crate::ask::{NoDoubt, confirm_or_refuse, tell, warn};
use crate::outcome::{Outcome, Report};
use crate::output::shell_word;
use crate::parties::acting::Signer;
use crate::parties::admin_key::AdminKey;
use crate::parties::sole_control::SoleApproval;
use crate::reading::voters::Voters;
use crate::writing::commit::{BatchRejected, Sent};

#[derive(Debug, Args)]
#[command(
    override_usage = "dgt dec emission [OPTIONS] <FILE>\n       dgt dec emission [OPTIONS] --name <NAME> --total <TOTAL>"
)]
pub(crate) struct Emission {
    /// The coin's terms, in TOML.
    #[arg(required_unless_present_any = ["name", "total"], conflicts_with_all = ["name", "total", "decimals", "yes"])]
    file: Option<PathBuf>,
    /// Issue a coin with this name, without a file. Your key becomes the coin's admin, only issuer and only signer. If
    /// the network has one member, your account also receives the total. If your key is not a member's admin key, the
    /// admin key in the node's folder signs the vote.
    #[arg(long, requires = "total", conflicts_with = "acting", value_parser = coin_name)]
    name: Option<Label>,
    /// With --name: the number of coins, such as 1000000. It can never be changed.
    #[arg(long, requires = "name", value_parser = whole_coins)]
    total: Option<u64>,
    /// With --name: the number of digits after the decimal point, from 0 to 9.
    #[arg(long, default_value_t = 2, value_parser = value_parser!(u8).range(..=9))]
    decimals: u8,
    /// With --name: do not prompt if the network has several members. A script needs this flag there.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    sole_approval: SoleApproval,
    #[command(flatten)]
    key: AsKey,
}

impl Emission {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        match (&self.file, self.name.clone().zip(self.total)) {
            (Some(file), _) => self.vote_for_file(out, file),
            (None, Some((name, total))) => self.issue_named(out, name, total.into()),
            (None, None) => bail!("give a file with the coin's terms, or --name and --total"),
        }
    }

    fn vote_for_file(&self, out: &mut dyn Write, file: &Path) -> Result<Report> {
        let charter = charter::read(self.key.node(), file)?;
        let mut wallet = self.key.wallet()?;
        let roles =
            [&[charter.admin, charter.consortium], &charter.issuers.members[..], &charter.signers.members]
                .concat();
        roles.into_iter().try_for_each(|id| wallet.node.check_owned(id))?;
        if let Some(coin) = wallet.node.record::<Coin>(&RecordName::Coin)?
            && coin.charter == charter
        {
            return self.already_issued(out, &coin, &charter);
        }
        let groups = [("issuers", Some(&charter.issuers)), ("signers", Some(&charter.signers))];
        self.sole_approval.check_signers(wallet.node.0, &groups)?;
        let report = wallet.send(out, Command::Emission(Box::new(charter.clone())))?;
        Ok(with_state_of_vote(report, wallet.node, &charter))
    }

    fn issue_named(&self, out: &mut dyn Write, name: Label, total: Decimal) -> Result<Report> {
        let decimals = self.decimals;
        let most = Decimal::of(i64::MAX.unsigned_abs(), decimals);
        ensure!(
            total.units(decimals).is_ok(),
            "--total is too large: with {decimals} decimals, it can be at most {most}"
        );

        let caller = self.key.wallet()?;
        let charter = charter::controlled_by(caller.account(), name, total, decimals);
        if let Some(coin) = caller.node.record::<Coin>(&RecordName::Coin)? {
            return self.already_issued(out, &coin, &charter);
        }
        let voters = Voters::read(caller.node.0)?;
        let voter = self.voter(&voters)?;
        let is_alone = voters.keys.len() == 1 && voters.threshold == 1;
        if !is_alone {
            self.confirm_for_members(&charter, &voters)?;
        }

        // Sign only now, because a person may have taken longer than a signed command is valid.
        let vote = voter.ticket(Command::Emission(Box::new(charter.clone())))?;
        // Among several members the coins stay in the pool, where a vote can still give them other issuers.
        let result = if is_alone {
            issue_and_pay_out(out, &caller, &voter, &vote, &charter)
        } else {
            voter.vote(out, &vote)
        };
        let report = match result {
            Ok(report) => report,
            Err(error) if error.is::<BatchRejected>() => {
                // The batch of an interrupted run may have been committed since the check above.
                return match caller.node.record::<Coin>(&RecordName::Coin) {
                    Ok(Some(coin)) if coin.charter == charter => self.already_issued(out, &coin, &charter),
                    _ => Err(error),
                };
            }
            Err(error) => return Err(error),
        };
        if is_alone {
            return Ok(report);
        }
        Ok(self.with_next_steps(with_state_of_vote(report, caller.node, &charter), &charter, &voters))
    }

    /// The caller's wallet if its key may vote, and otherwise a wallet with the admin key of the node's folder.
    fn voter(&self, voters: &Voters) -> Result<Wallet<'_>> {
        let caller = self.key.wallet()?;
        if voters.keys.contains(&caller.key.seen.to_string()) {
            return Ok(caller);
        }
        let admin = AdminKey::of_own_node();
        // The usual advice, to pass that key with --key, would give the coins to the admin key's account.
        ensure!(
            admin.path()?.exists(),
            "only a member's admin key can vote to issue the coin, and {} does not exist: pass the node's folder with \
             --home DIR",
            admin.path()?.display()
        );
        let key = admin.among(caller.node.0, &voters.keys, "issue the coin");
        let key = key.context("only a member's admin key can vote to issue the coin")?;
        tell(format_args!("voting with the admin key {}", admin.path()?.display()));
        Ok(Wallet { key: Signer::new(caller.node.0, key, None)?, ..caller })
    }

    fn confirm_for_members(&self, charter: &Charter, voters: &Voters) -> Result<()> {
        if self.yes {
            return Ok(());
        }
        let terms = format!(
            "this network has {} members, and can issue a coin only once. The coin's name, total and decimals can \
             never be changed afterwards. With these terms, the account {} alone can pay out all {} coins and freeze \
             any account. To share that control, use a terms file: see `dgt dec emission --help`",
            voters.keys.len(),
            charter.admin,
            charter.total
        );
        confirm_or_refuse(
            &format!("{terms}.\nVote to issue this coin for ever?"),
            format_args!("nothing was sent: {terms}. To vote for these terms, add --yes"),
        )
    }

    /// A retry succeeds without posting anything, but only if the network's coin has exactly the requested terms.
    fn already_issued(&self, out: &mut dyn Write, coin: &Coin, requested: &Charter) -> Result<Report> {
        let Charter { name, total, decimals, admin, .. } = &coin.charter;
        let is_same_coin =
            (name, total, decimals) == (&requested.name, &requested.total, &requested.decimals);
        ensure!(
            !is_same_coin || *admin == requested.admin,
            "this network already has the coin {name}, but another key controls it: the coin's admin is {admin}, and your \
             account is {}. To retry an emission, pass the original key with --key",
            requested.admin
        );
        ensure!(
            coin.charter == *requested,
            "this network already has a coin with other terms: {}. A network can issue only one coin; for further assets, \
             see `dgt dec token --help`",
            summary(&coin.charter)
        );
        writeln!(out, "already issued: {total} {name}. Nothing was changed")?;
        let report = Report::of(Outcome::AlreadyDone);
        Ok(if self.file.is_none() && coin.pool(CoinPool::Minting) == coin.total {
            report.and(self.payout_advice(requested))
        } else {
            report
        })
    }

    /// Adds what the caller, and any other member, must do before the coins can be spent.
    fn with_next_steps(&self, mut report: Report, charter: &Charter, voters: &Voters) -> Report {
        if voters.threshold > 1 {
            let terms = charter::to_toml(charter);
            report = report.with("terms", &terms).and(format!(
                "the coin needs {} votes for the same terms within 7 days. Each other member saves the terms below \
                 as coin.toml, and runs `dgt dec emission coin.toml` with its admin key as --key. The other members \
                 must not use --name: that flag would put their own accounts into the terms, so they would vote for \
                 different terms. The terms are:\n\n{terms}",
                voters.threshold
            ));
        }
        report.and(self.payout_advice(charter))
    }

    fn payout_advice(&self, charter: &Charter) -> String {
        let key = self.key.file().map(|file| format!(" --key {}", shell_word(&file.display().to_string())));
        format!(
            "once issued, the coins are in the minting pool. To pay them to your account, run:\n  dgt dec payout minting {} \
             --to {} --tid issue{}",
            charter.total,
            charter.admin,
            key.unwrap_or_default()
        )
    }
}

/// Both share a batch, so that no interruption can leave the coin issued but not paid out.
fn issue_and_pay_out(
    out: &mut dyn Write,
    issuer: &Wallet<'_>,
    voter: &Wallet<'_>,
    vote: &Ticket,
    charter: &Charter,
) -> Result<Report> {
    let transactions =
        vec![voter.sign(vote, dgt_client::new_nonce()?)?, payout_of_total(issuer, voter, charter)?];
    if voter.commit(out, transactions, &[])? == Sent::Committed {
        let Charter { total, name, .. } = charter;
        writeln!(out, "issued {total} {name}, and paid all of it to {}", issuer.account())?;
    }
    Ok(Report::default())
}

/// The issuer's transaction that pays the whole minting pool to its own account, for a batch that `voter` signs.
fn payout_of_total(issuer: &Wallet<'_>, voter: &Wallet<'_>, charter: &Charter) -> Result<proto::Transaction> {
    let to = issuer.account();
    let ticket = issuer.ticket(Command::Payout { pool: CoinPool::Minting, to, amount: charter.total })?;
    let transaction = ticket.transaction(to).with_nonce(dgt_client::new_nonce()?);
    Ok(issuer.key.sign_transaction(&transaction, &voter.key.public_key())?)
}

/// Adds whether the vote has issued the coin, or else which votes for other terms do not count with it.
fn with_state_of_vote(report: Report, node: Lookup<'_>, charter: &Charter) -> Report {
    match state_of_vote(node, charter) {
        Ok(lines) => lines.into_iter().fold(report, Report::and),
        Err(cause) => {
            warn(NoDoubt::TooLate, format_args!("cannot read the votes on the coin: {cause:#}"));
            report
        }
    }
}

fn state_of_vote(node: Lookup<'_>, charter: &Charter) -> Result<Vec<String>> {
    if let Some(coin) = node.record::<Coin>(&RecordName::Coin)? {
        return Ok(vec![format!("issued: {} {}", coin.charter.total, coin.charter.name)]);
    }
    let CoinVotes(votes) = node.record(&RecordName::CoinVotes)?.unwrap_or_default();
    let mut lines = Vec::new();
    // The ledger has just dropped the lapsed votes, when it counted this one.
    for (voter, vote) in votes {
        if let Ok(signed) = SignedCommand::fetch(node, TransactionId(vote.transaction))?
            && let Some(Command::Emission(other)) = signed.ticket.instruction.command()
            && **other != *charter
        {
            lines.push(format!("{voter} has voted for other terms: {}", summary(other)));
        }
    }
    if !lines.is_empty() {
        lines.push(
            "only votes for identical terms count together: agree on one terms file, and vote again".into(),
        );
    }
    Ok(lines)
}

fn summary(Charter { name, total, decimals, admin, .. }: &Charter) -> String {
    format!("{total} {name} with {decimals} decimals and the admin {admin}")
}

/// The name is permanent, so it must not contain what a reader cannot see. The same holds for transfer ids.
fn coin_name(text: &str) -> Result<Label, &'static str> {
    dgt_client::check_transfer_id(text).map_err(
        |_| "expected 1 to 64 bytes of printable text in Unicode's form NFC, without a space at either end",
    )
}

/// Accepts only digits. `1.000` means 1 to some readers and 1000 to others, and a wrong total cannot be corrected.
fn whole_coins(text: &str) -> Result<u64, &'static str> {
    if !text.bytes().all(|byte| byte.is_ascii_digit()) || text.bytes().all(|byte| byte == b'0') {
        return Err("expected a whole number above 0 without dots or commas, such as 1000000");
    }
    text.parse().map_err(|_| "the number is too large")
}
