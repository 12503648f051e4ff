//! The functions of `dgt1` for a contract's own tables, from protocol 4 on.
//!
//! A table is set up by the call that opens it, because a vote neither reads the module nor declares containers'
//! addresses. `container::Declaration` decides what that takes, for the node and for `dgt contract deploy`.

use std::rc::Rc;

use ledger_types::Rule;
use ledger_types::contract::{ContractError, Invocation};
use ledger_types::family::{ApplyError, Context};
use txfamilies::container::{ContainerFamily, OpenTable, Opener, Payload};

use super::Returns::{I32, Nothing};
use super::dgt::{Outcome, fill, length, slices};
use super::{Host, HostFunction, bad, function};
use crate::prices;

pub(super) static FUNCTIONS: [HostFunction; 4] = [
    function("open_table", 2, I32, open_table).needs(Rule::ContractTables),
    function("get_row", 3, I32, get_row).needs(Rule::ContractTables),
    function("put_row", 3, Nothing, |host, memory, arguments| write(host, memory, arguments, OpenTable::put))
        .needs(Rule::ContractTables),
    function("delete_row", 3, Nothing, |host, memory, arguments| {
        write(host, memory, arguments, OpenTable::delete)
    })
    .needs(Rule::ContractTables),
];

fn open_table(host: &mut Host<'_>, memory: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::OPEN_TABLE.of(length(arguments)))?;
    let [declaration] = slices(memory, arguments)?;
    let (Invocation { name, transaction, .. }, tables, known) = (host.invocation, host.tables, host.known);
    let by =
        Opener { contract: name, tables, transaction: transaction.id, now_ms: host.context.block_time_ms() };
    let mut open = std::mem::take(&mut host.open);
    let ((table, command), effects) = host.as_callee(&ContainerFamily, |context| {
        OpenTable::open_with(known, context, declaration, by, |name| open.iter().any(|it| it.name() == name))
    })?;
    if let Some(command) = command {
        host.record(command.encode().into(), &effects)?;
    }
    open.push(table.into());
    host.open = open;
    Ok(host.open.len() as i64 - 1)
}

fn get_row(host: &mut Host<'_>, memory: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::GET_ROW.of(length(&arguments[1..])))?;
    let (table, [key]) = (host.table(arguments[0])?, slices(memory, &arguments[1..])?);
    let (row, _) = host.as_callee(&ContainerFamily, |context| table.get(context, key))?;
    fill(host, row.map(Into::into))
}

fn write(
    host: &mut Host<'_>,
    memory: &[u8],
    arguments: &[u32],
    change: fn(&OpenTable, &mut dyn Context, &[u8]) -> Result<Payload, ApplyError>,
) -> Outcome {
    host.charge(prices::WRITE.of(length(&arguments[1..])))?;
    let (table, [values]) = (host.table(arguments[0])?, slices(memory, &arguments[1..])?);
    let (command, effects) = host.as_callee(&ContainerFamily, |context| change(&table, context, values))?;
    host.record(command.encode().into(), &effects).map(|()| 0)
}

impl Host<'_> {
    fn table(&self, number: u32) -> Result<Rc<OpenTable>, ContractError> {
        self.open.get(number as usize).cloned().ok_or_else(|| bad("no table with this number is open"))
    }
}
