//! `dgt proposal list` and `show`.

use std::io::Write;

use anyhow::Result;
use ledger_types::proto::families::setting_vote::Vote;

use crate::ask::{NoDoubt, warn};
use crate::connection::client::Connection;
use crate::families::print_facts;
use crate::membership::words;
use crate::output::{Cell, Column, Format, List, ListStyle, Row, printable, terminal_width};
use crate::parties::names::Names;
use crate::proposals::{budget, print_notes, review_of};
use crate::reading::open_proposals::change_in;
use crate::reading::open_proposals::{self, OpenProposal};
use crate::reading::voters::Voters;

const COLUMNS: &[Column] = &[
    Column { key: "proposal_id", heading: "PROPOSAL_ID" },
    Column { key: "key", heading: "KEY" },
    Column { key: "value", heading: "VALUE" },
    Column { key: "accept", heading: "ACCEPT" },
    Column { key: "reject", heading: "REJECT" },
    Column { key: "needed", heading: "NEEDED" },
    Column { key: "proposer", heading: "PROPOSER" },
    Column { key: "accepted_by", heading: "ACCEPTED_BY" },
    Column { key: "rejected_by", heading: "REJECTED_BY" },
    Column { key: "names", heading: "NAMES" },
];
/// How many columns a table or CSV has. Scripts read them by position, so only JSON and YAML have the names.
const FLAT: usize = 9;
/// How many columns a terminal shows. Public keys are too wide for them, and follow below the table.
const NARROW: usize = 6;

pub(super) fn run(
    out: &mut dyn Write,
    connection: &Connection,
    filter: &str,
    style: ListStyle,
) -> Result<()> {
    let voters = Voters::read(connection)?;
    let mut open = open_proposals::read(connection)?;
    open.retain(|proposal| proposal.key().starts_with(filter));
    open.iter().for_each(check_id);
    let is_narrow = style.format == Format::Default && terminal_width().is_some();
    let width = match style.format {
        _ if is_narrow => NARROW,
        Format::Default | Format::Csv => FLAT,
        Format::Json | Format::Yaml => COLUMNS.len(),
    };
    let names = Names::of(connection, open.iter().flat_map(keys_of));
    let mut rows: Vec<Row> = open
        .iter()
        .map(|proposal| row(connection, proposal, &names, voters.needed_for(proposal.key()), style.format))
        .collect();
    rows.iter_mut().for_each(|row| row.truncate(width));
    List::new(out, style.format, &COLUMNS[..width]).print_all(&rows)?;
    for proposal in open.iter().filter(|_| style.format == Format::Default) {
        let review = review_of(connection, proposal.key(), proposal.value())?;
        if is_narrow {
            print_voters(out, proposal, &names)?;
            review.print(out)?;
        } else if !review.facts.is_empty()
            || !review.warnings.is_empty()
            || keys_of(proposal).any(|key| names.get(key).is_some())
        {
            // Scripts expect one line for each proposal.
            out.flush()?;
            print_voters(&mut std::io::stderr(), proposal, &names)?;
            review.print(&mut std::io::stderr())?;
        }
    }
    Ok(())
}

pub(super) fn show(out: &mut dyn Write, connection: &Connection, id: &str) -> Result<()> {
    let proposal = open_proposals::find(connection, id)?;
    check_id(&proposal);
    let (key, value) = (proposal.key(), proposal.value());
    let mut facts = vec![
        ("proposal", proposal.id().to_owned()),
        ("setting", format!("{key} = {value}")),
        ("votes", proposal.tally(Voters::read(connection)?.needed_for(key))),
    ];
    let names = Names::of(connection, keys_of(&proposal));
    for (vote, label) in [(Vote::Accept, "accepted"), (Vote::Reject, "rejected")] {
        facts.extend(proposal.voters(vote).iter().map(|key| (label, format!("by {}", names.beside(key)))));
    }
    facts.extend(change_in(key, value).map(|change| ("change", words::summary(&change))));
    print_facts(out, &facts)?;
    print_notes(out, connection, key, value)
}

fn check_id(proposal: &OpenProposal) {
    if let Some(mismatch) = proposal.id_mismatch() {
        warn(NoDoubt::Certain, mismatch);
    }
}

fn row(connection: &Connection, proposal: &OpenProposal, names: &Names, needed: u64, format: Format) -> Row {
    let (key, value) = (proposal.key(), proposal.value());
    let in_words = || {
        change_in(key, value).as_ref().map(words::summary).or_else(|| budget::summary(connection, key, value))
    };
    let [accepted, rejected] = [Vote::Accept, Vote::Reject].map(|vote| proposal.voters(vote));
    let keys = |keys: &[&str]| match format {
        Format::Json | Format::Yaml => Cell::Json(keys.into()),
        Format::Default | Format::Csv => Cell::Text(keys.join(",")),
    };
    vec![
        Cell::Id(proposal.id().to_owned()),
        Cell::Text(proposal.key().to_owned()),
        Cell::Text((format == Format::Default).then(in_words).flatten().unwrap_or_else(|| value.to_owned())),
        Cell::Number(accepted.len() as u64),
        Cell::Number(rejected.len() as u64),
        Cell::Number(needed),
        Cell::Id(proposal.proposer().to_owned()),
        keys(&accepted),
        keys(&rejected),
        Cell::Json(keys_of(proposal).filter_map(|key| Some((key, names.get(key)?))).collect()),
    ]
}

/// The keys that made a proposal or voted on it.
fn keys_of(proposal: &OpenProposal) -> impl Iterator<Item = &str> {
    let voters = [Vote::Accept, Vote::Reject].into_iter().flat_map(|vote| proposal.voters(vote));
    voters.chain([proposal.proposer()])
}

fn print_voters(out: &mut dyn Write, proposal: &OpenProposal, names: &Names) -> Result<()> {
    writeln!(out, "\n{}", printable(proposal.id()))?;
    for (vote, verb) in [(Vote::Accept, "accepted"), (Vote::Reject, "rejected")] {
        for key in proposal.voters(vote) {
            let verb = if vote == Vote::Accept && key == proposal.proposer() { "proposed" } else { verb };
            writeln!(out, "  {verb} by {}", names.get(key).unwrap_or_else(|| printable(key)))?;
        }
    }
    Ok(())
}
