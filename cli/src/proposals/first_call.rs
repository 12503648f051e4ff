//! The empty call with which a contract sets up its tables. The vote cannot do that, because it never reads the module.

use std::io::{Write, sink};

use crate::ask::{NoDoubt, warn};
use anyhow::{Result, bail, ensure};
use dgt::home::signing_key::SigningKey;
use dgt::reason::reason;
use dgt_client::api::SimulationRequest;
use ledger_types::contract::{self, CALL_EVENT, ContractSetting};
use txfamilies::UnsignedTransaction;
use txfamilies::container::Identifier;

use crate::connection::client::{Connection, PATIENCE};
use crate::output::printable;
use crate::writing::commit::commit;
use crate::writing::governance;

/// Call it once a setting has this value. A failure is only a warning, since the vote stands.
pub(crate) fn set_up_tables(
    out: &mut dyn Write,
    connection: &Connection,
    signer: &SigningKey,
    (key, value): (&str, &str),
) -> Result<()> {
    let Some((name, contract)) = contract::name_in(key).zip(ContractSetting::parse(value).ok()) else {
        return Ok(());
    };
    if contract.tables.names.is_empty() || contract.paused {
        return Ok(());
    }
    match call(connection, signer, name, &contract) {
        Ok(true) => writeln!(out, "set up the tables of {name}")?,
        Ok(false) => {}
        Err(error) => warn(
            NoDoubt::TooLate,
            format_args!(
                "the tables of {name} were not set up: {}. The first call that uses one of the tables tries again",
                printable(reason(&error).trim_end_matches('.'))
            ),
        ),
    }
    Ok(())
}

/// Returns whether anything had to change.
fn call(
    connection: &Connection,
    signer: &SigningKey,
    name: &str,
    contract: &ContractSetting,
) -> Result<bool> {
    let version = contract.versions.last().map_or("", String::as_str);
    let request = SimulationRequest::new(name, version, Vec::new(), &signer.public_key());
    let simulation = connection.ask(|node| node.simulate(&request))?;
    if let Some(rejection) = simulation.rejection {
        bail!(rejection.message);
    }
    if simulation.writes.is_empty() {
        return Ok(false);
    }
    // A contract may trust a voter's key. Whatever the node says, with these addresses the call changes nothing else.
    let tables = contract.tables.names.iter().filter_map(|name| name.parse().ok());
    let definitions = Vec::from_iter(tables.map(|name: Identifier| name.address()));
    ensure!(
        simulation.writes.iter().all(|address| definitions.contains(address))
            && simulation.events.iter().all(|event| event.event_type == CALL_EVENT),
        "calling the contract with an empty payload would do more than create them"
    );
    let transaction = UnsignedTransaction::new(name, version, &definitions, Vec::new());
    let batch = governance::sign(connection, signer, [transaction])?;
    commit(&mut sink(), connection, &batch, &[], PATIENCE)?;
    Ok(true)
}
