//! Words that people try as commands. They stay errors, but with a tip: clap would only suggest a similar spelling.

use clap::error::{ContextKind, ContextValue};

/// What may follow `dgt`, and the tip for it. A guess that is in several rows gets all their tips.
pub(super) const GUESSES: &[(&str, &str)] = &[
    ("run, serve, up, node", "to run a node, use `dgt start`; for several, `dgt testnet`"),
    ("stop, down", "Ctrl-C or SIGTERM stops a node; for a test network, use `dgt testnet down`"),
    ("dashboard, ui", "a node serves its dashboard at the address that `dgt start` prints"),
    ("info, health, check", "to see a node's status, use `dgt status`; to find problems, `dgt doctor`"),
    ("logs", "a node logs to standard error; to change how much, use `dgt log`"),
    (
        "peers, nodes, validators",
        "for a node's links, use `dgt peer list`; for all validators, `dgt topology show`",
    ),
    ("upgrade, update", "to upgrade a node, replace the program as in docs/operate/upgrading.md"),
    ("upgrade, update, deploy contract", "to deploy or upgrade a contract, use `dgt contract deploy`"),
    ("call, invoke", "to call a contract, use `dgt contract call`"),
    ("events, subscribe", "to follow a contract's events, use `dgt contract events`"),
    ("table, tables, create", "tables are called containers: see `dgt container`"),
    ("insert, put, update, container insert", "to write a row, use `dgt container put`"),
    ("import, csv, xlsx", "to read a file into a table, use `dgt container import`"),
    ("csv, xlsx", "to save a table as a file, use `dgt container export`"),
    ("sql, select, container query", "to run SQL, use `dgt query`"),
    ("postgres, postgresql, mirror", "to mirror the ledger into PostgreSQL, use `dgt feed`"),
    ("pay, send, transfer, dec pay", "to pay coins, use `dgt dec send`"),
    ("transfer, dec status, dec invoice", "to check whether a payment was made, use `dgt dec transfer`"),
    ("payroll, dec payroll, dec batch, dec bulk", "to pay a list from a file, use `dgt dec run`"),
    ("balance", "for an account's coins, use `dgt dec balance`"),
    ("wallet, account, money, coin", "for accounts and coins, see `dgt dec`; for demo wallets, `dgt bgt`"),
    ("token, tokens, mint", "for tokens that members issue and trade, see `dgt dec token`"),
    ("trade, dvp, dec offer, dec accept, dec dvp", "to sell tokens for coins, see `dgt dec trade`"),
    ("dec holders", "for the accounts that hold a token, use `dgt dec token holders`"),
    ("dec pending, dec inbox", "for orders that are waiting for approval, use `dgt dec approvals`"),
    (
        "reject, dec decline, dec refuse, dec void, dec seal",
        "to stop an order or close a transfer id, use `dgt dec reject`",
    ),
    ("claim, dec claim, dec recover", "to regain a company's account, use `dgt dec account claim`"),
    ("login, token, tokens", "to create a token for logging in, use `dgt client add` or `dgt operator add`"),
    ("login", "to let commands use your token, see docs/operate/login.md"),
    ("user, users, enrol, enroll", "for a member's users, use `dgt member enrol` and `dgt member users`"),
    ("usage, bill, billing", "for what each member costs the network, use `dgt member usage`"),
    ("budget, quota, suspend, member suspend", "to limit or suspend a member, see `dgt member budget`"),
    ("permission, permissions, policy, role", "to control which keys may write, see `dgt identity`"),
    ("key, keys create, keys generate", "to create a key, use `dgt keygen`"),
    ("propose, settings set", "to change a setting of the network, use `dgt proposal create`"),
    ("vote", "to vote on a proposal, use `dgt proposal vote`"),
    ("tx", "for transactions, see `dgt transaction`"),
    (
        "prove, proof",
        "to prove a transaction, use `dgt transaction proof`; a row, `dgt container rows --proof`",
    ),
    ("prove, proof", "to check a proof, use `dgt verify-proof`"),
    ("fork, hardfork, hard-fork", "to continue from an agreed block under a new id, use `dgt rollback`"),
    ("restore, recover", "to restore a node from a backup, use `dgt backup restore`"),
];

/// If `error` is about an unknown command that is a known guess, replaces clap's suggestions with the tips.
pub(crate) fn with_tips(mut error: clap::Error) -> clap::Error {
    let Some(ContextValue::String(unknown)) = error.get(ContextKind::InvalidSubcommand) else { return error };
    let arguments = std::env::args_os().skip(1).map(|it| it.to_string_lossy().into_owned());
    let parents = arguments.take_while(|it| it != unknown).filter(|it| it != "help");
    let typed = Vec::from_iter(parents.chain([unknown.clone()])).join(" ").to_lowercase();
    let rows = GUESSES.iter().filter(|(guesses, _)| guesses.split(", ").any(|guess| guess == typed));
    let tips = Vec::from_iter(rows.map(|&(_, tip)| tip.into()));
    if !tips.is_empty() {
        error.remove(ContextKind::SuggestedSubcommand);
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(tips));
    }
    error
}
