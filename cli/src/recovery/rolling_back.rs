//! The steps that `dgt rollback` and `dgt relaunch` share.

use std::io::Write;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use genesis::NetworkFile;
use ledger::backup::{Rollbacks, Undone};
use ledger_types::{Lineage, NetworkId, Rollback, Topology};

use crate::ask::{confirm_or_refuse, tell};
use crate::output::progress::Progress;
use dgt::home::Home;
use dgt::home::names;
use dgt::home::network_file::write_whole;
use dgt::home::vote_keys::VoteKeys;
use dgt::text_file::read_text_file;

/// Locks and checks the files of a stopped node. `told` is the lineage in its network file.
pub(crate) fn open_files(home: &Home, map_bytes: usize, told: &Lineage) -> Result<Rollbacks> {
    // What is undone may be what has filled the disk.
    ledger::store::release_reserve(&home.data())?;
    Ok(Progress::of(|progress| Rollbacks::open_with_progress(&home.data(), map_bytes, told, progress))?)
}

/// Reports a rollback that undoes a relaunch, and refuses it unless it `is_meant`. Whoever repeats both commands of a
/// relaunch would otherwise undo it, and on this node alone. `network` is the present id.
pub(crate) fn check_undone_relaunch(undone: &Undone, network: NetworkId, is_meant: bool) -> Result<()> {
    let Some(height) = undone.relaunch else { return Ok(()) };
    let effect = format!(
        "this undoes the relaunch at height {height}, so the removed validators and members return, and the network \
         needs them again"
    );
    let flag = format!("To undo the relaunch on all nodes, add --from-network {network}");
    ensure!(
        is_meant,
        "{effect}; nothing was changed. If you are only repeating the steps of that relaunch, this node is done. {flag}"
    );
    tell(format_args!("note: {effect}"));
    Ok(())
}

/// Requires consent to a rollback on a node that has yet to fetch a relaunch block, as after the restore of an older backup. No
/// stored block is undone there, so the report alone would look harmless. Two plain rollbacks can leave the same records,
/// so the operator can overrule this.
pub(crate) fn confirm_unfetched_relaunch(lineage: &Lineage, head: u64, is_meant: bool) -> Result<()> {
    let is_unfetched =
        |record: &Rollback| record.height > head && lineage.agreed(record.height) == Some(record.block);
    let Some(record) = lineage.possible_relaunches().map(|(record, _)| record).find(is_unfetched) else {
        return Ok(());
    };
    tell(format_args!(
        "note: the network file records what looks like a relaunch at height {}, and this node has blocks only up to \
         height {head}. This rollback abandons all later blocks, and brings back any validators and members that the \
         relaunch removed. If another node stores those blocks, start this node instead, and it will fetch them",
        record.height
    ));
    if is_meant {
        return Ok(());
    }
    confirm_or_refuse(
        "Abandon those blocks?",
        format_args!(
            "this rollback may undo a relaunch; nothing was changed. To abandon those blocks, add --from-network {}",
            lineage.current()
        ),
    )
}

/// Appends the rollback to the network file.
pub(crate) fn append_to_network_file(path: &Path, rollback: &Rollback) -> Result<()> {
    let text = read_text_file(path)?;
    let text = format!("{}\n{}", text.trim_end(), NetworkFile::rollback_toml(rollback));
    NetworkFile::parse(&text).with_context(|| format!("adding the rollback to {}", path.display()))?;
    write_whole(path, &text)
}

/// Prints the validators that vote after the rollback, and whether this node is one of them (SPEC 3.16 E11).
pub(crate) fn report_committee(out: &mut dyn Write, committee: &Topology, home: &Home) -> Result<()> {
    let validators: Vec<String> = committee.validators().map(|(id, _)| names::both(committee, id)).collect();
    writeln!(out, "committee       {}", validators.join(", "))?;
    // A rollback needs no keys, so unreadable keys are reported instead of causing an error.
    let seat = match VoteKeys::read(home).as_ref().map(|keys| keys.seat_in(committee)) {
        Ok(Some((id, key))) => format!("votes as {} with keys/{}.priv", names::both(committee, id), key.name),
        Ok(None) => "has no vote key in this committee".to_owned(),
        Err(error) => format!("has no readable vote keys: {error:#}"),
    };
    Ok(writeln!(out, "this node       {seat}")?)
}
