//! What the companies' staff can ask for, and what they can learn. The model and the clients share only these types.

use jiff::Timestamp;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Company {
    Alpha,
    Beta,
    Gamma,
    Delta,
}

pub(super) const COMPANIES: [Company; 4] = [Company::Alpha, Company::Beta, Company::Gamma, Company::Delta];
/// The companies that relaunch the network.
pub(super) const SURVIVORS: [Company; 2] = [Company::Alpha, Company::Beta];
/// The companies that store the private values of `deals`.
pub(super) const HOLDERS: [Company; 3] = [Company::Alpha, Company::Beta, Company::Gamma];
pub(super) const EMPLOYEES: u8 = 12;

impl Company {
    pub(super) fn name(self) -> &'static str {
        ["alpha", "beta", "gamma", "delta"][self as usize]
    }

    /// The name of the company's node, and of the node's folder.
    pub(super) fn node(self) -> &'static str {
        ["a1", "b1", "g1", "d1"][self as usize]
    }
}

/// Whatever gives or gets coins and bonds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Account {
    /// Needs the approvals of a maker and a checker.
    Treasury(Company),
    /// A clerk pays from it alone.
    PettyCash(Company),
    Employee(u8),
    /// The contract's account.
    Shop,
    /// The coins that have not been paid out.
    Pool,
    /// The coins in all open holds.
    Holds,
    /// The source of minted bonds.
    Supply,
}

impl Account {
    /// Whether the ledger has an account for it.
    pub(super) fn is_real(self) -> bool {
        !matches!(self, Self::Pool | Self::Holds | Self::Supply)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Job {
    Maker,
    Checker,
    /// Takes over the role of a checker who leaves.
    Successor,
    Clerk,
    /// Pays coins out of the pool, with the company's admin key.
    Issuer,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Person {
    pub(super) company: Company,
    pub(super) job: Job,
}

impl Person {
    /// The person's label on the ledger, and the name of the key files.
    pub(super) fn name(self) -> String {
        format!("{}-{:?}", self.company.name(), self.job).to_lowercase()
    }

    /// The role for which the person signs.
    pub(super) fn role(self) -> &'static str {
        match self.job {
            Job::Maker => "maker",
            Job::Checker | Job::Successor => "checker",
            Job::Clerk => "clerk",
            Job::Issuer => "issuer",
        }
    }

    /// The account for which the person gives orders.
    pub(super) fn account(self) -> Account {
        match self.job {
            Job::Maker | Job::Checker | Job::Successor => Account::Treasury(self.company),
            Job::Clerk => Account::PettyCash(self.company),
            Job::Issuer => Account::Pool,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Line {
    pub(super) to: Account,
    pub(super) cents: i64,
    pub(super) id: String,
}

/// When a hold ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    AfterDays(i64),
    At(Timestamp),
}

/// All orders except a `Send` without `once` use their transfer id for ever.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Order {
    Send {
        to: Account,
        cents: i64,
        once: bool,
    },
    Run(Vec<Line>),
    Offer {
        buyer: Account,
        bonds: i64,
        cents: i64,
    },
    Accept {
        seller: Account,
        offer: String,
        bonds: i64,
        cents: i64,
    },
    /// The hold's name is the transfer id.
    Hold {
        to: Account,
        cents: i64,
        end: End,
    },
    Release {
        hold: String,
        to: Account,
    },
    /// A hold for the shop, with the call that takes the coins.
    Purchase {
        item: u64,
        cents: i64,
        days: i64,
    },
}

/// A request with an idempotency key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Write {
    /// Replaces a row of the public container `prices`.
    Price { item: u64, cents: i64 },
    /// Adds a row to `deals`, whose id is the key and whose price is private.
    Deal { cents: i64 },
    /// Calls the shop, with or without coins.
    Call { item: u64, cents: Option<i64> },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Action {
    /// Enters or approves the order, by the person's own records.
    Give(Order),
    /// Approves the order that the ledger lists as pending.
    Approve,
    Reject,
    /// Has the effect of a rejection.
    Cancel,
    /// Takes back the person's own approval.
    Withdraw,
    Write(Write),
    CancelKey,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Request {
    pub(super) by: Person,
    /// The transfer id or the idempotency key.
    pub(super) id: String,
    pub(super) action: Action,
}

impl Request {
    pub(super) fn kind(&self) -> &'static str {
        match &self.action {
            Action::Give(Order::Send { once, .. }) => match self.by.account() {
                Account::Pool => "payout",
                Account::Treasury(_) => "invoice",
                _ if *once => "payment",
                _ => "payment without once",
            },
            Action::Give(Order::Run(_)) => "payroll",
            Action::Give(Order::Offer { .. }) => "offer",
            Action::Give(Order::Accept { .. }) => "acceptance",
            Action::Give(Order::Hold { end: End::AfterDays(_), .. }) => "hold for days",
            Action::Give(Order::Hold { end: End::At(_), .. }) => "hold until a time",
            Action::Give(Order::Release { .. }) => "release",
            Action::Give(Order::Purchase { .. }) => "purchase",
            Action::Approve => "approval",
            Action::Reject => "rejection",
            Action::Cancel => "cancellation",
            Action::Withdraw => "withdrawal",
            Action::Write(Write::Price { .. }) => "public row",
            Action::Write(Write::Deal { .. }) => "private row",
            Action::Write(Write::Call { cents: None, .. }) => "call",
            Action::Write(Write::Call { cents: Some(_), .. }) => "paid call",
            Action::CancelKey => "cancellation of a key",
        }
    }

    pub(super) fn is_private(&self) -> bool {
        matches!(self.action, Action::Write(Write::Deal { .. }))
    }

    /// Whether it stops an order.
    pub(super) fn is_stop(&self) -> bool {
        matches!(self.action, Action::Reject | Action::Cancel | Action::Withdraw)
    }

    /// Whether a budget counts it as a payment.
    pub(super) fn is_payment(&self) -> bool {
        !matches!(self.action, Action::Write(_) | Action::CancelKey | Action::Give(Order::Purchase { .. }))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Outcome {
    /// This request took effect.
    Done,
    /// The same request took effect before.
    Repeat,
    Pending,
    /// The rejection or cancellation holds, whether by this request or by an earlier one.
    Closed,
    /// The rejection or cancellation came after the effect.
    TooLate,
    /// The id or key is closed, or was used for something else.
    Used,
    /// The id has paid the same order without `once`, over a week ago.
    Lapsed,
    NoFunds,
    /// The signer is no user of a member.
    Denied,
    OverBudget,
    /// The key service has failed.
    NotSigned,
    /// Only a retry can tell.
    Unknown,
}

/// An amount as the ledger prints it, without trailing zeros.
pub(super) fn decimal(hundredths: i64) -> String {
    let sign = if hundredths < 0 { "-" } else { "" };
    let text = format!("{sign}{}.{:02}", hundredths.abs() / 100, hundredths.abs() % 100);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}
