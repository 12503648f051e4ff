//! Finds the rows that a sweep may remove. The state can be read locally or over REST.

use anyhow::{Result, anyhow};
use ledger_types::{Address, AddressPrefix};
use txfamilies::container::{DefinitionSlot, StoredRow, is_definition_address};

/// After a container has been dropped and recreated this many times, its rows reuse the addresses of the first
/// container with that name.
const PARTS: u64 = 255;

/// Returns the addresses of the container's expired rows, and of the rows left by dropped containers of the same name.
/// `scan` returns the values under a prefix in address order. It should be lazy, because the search usually ends at the
/// first live row.
pub fn sweepable<V: AsRef<[u8]>, I: Iterator<Item = Result<(Address, V)>>>(
    slot: &DefinitionSlot,
    block_time_ms: u64,
    scan: impl FnOnce(AddressPrefix) -> I,
) -> impl Iterator<Item = Result<Address>> {
    let live_rows_are_last = matches!(slot, DefinitionSlot::Live(definition) if definition.drops < PARTS);
    let unless_live = move |found: Result<(Address, V)>| {
        let (address, value) = found?;
        let row = StoredRow::decode(value.as_ref())
            .map_err(|reason| anyhow!("invalid row at {address}: {reason}"))?;
        Ok((!slot.holds(&row, block_time_ms)).then_some(address))
    };
    scan(slot.name().prefix())
        .filter(|found| !matches!(found, Ok((address, _)) if is_definition_address(address)))
        .map(unless_live)
        .take_while(move |found| !(live_rows_are_last && matches!(found, Ok(None))))
        .filter_map(Result::transpose)
}
