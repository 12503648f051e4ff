//! `dgt member usage --validators`: how each validator has served, as one node has observed it.

use std::collections::BTreeMap;
use std::io::Write;

use anyhow::Result;
use dgt_client::api::{Usage, ValidatorService};

use super::report::{column, duration, share};
use crate::ask::tell;
use crate::output::{Cell, Column, Format, List, Row, printable};

const TABLE: &[Column] = &[
    column("day", "DAY"),
    column("validator", "VALIDATOR"),
    column("observed", "OBSERVED"),
    column("unlinked", "UNLINKED"),
    column("led_views", "LED"),
    column("lost_views", "LOST"),
    column("missed_views", "MISSED"),
];
const EXACT: &[Column] = &[
    column("from", "FROM"),
    column("to", "TO"),
    column("validator", "VALIDATOR"),
    column("observed_ms", "OBSERVED_MS"),
    column("unlinked_ms", "UNLINKED_MS"),
    column("observed_views", "OBSERVED_VIEWS"),
    column("led_views", "LED_VIEWS"),
    column("lost_views", "LOST_VIEWS"),
    column("missed_views", "MISSED_VIEWS"),
];

pub(super) fn print(out: &mut dyn Write, usage: &Usage, is_daily: bool, format: Format) -> Result<()> {
    let period = printable(&format!("from {} to {} (UTC)", usage.from, usage.to));
    if usage.validators.is_empty() {
        tell(format_args!(
            "note: this node has no record of the validators {period}; only a running validator keeps one. Query another \
             node with --url"
        ));
    }
    let mut sums = BTreeMap::<([&str; 2], &str), ValidatorService>::new();
    for record in &usage.validators {
        let days = if is_daily { [&record.day, &record.day] } else { [&usage.from, &usage.to] };
        *sums.entry((days.map(String::as_str), &record.name)).or_default() += record.service;
    }
    let is_table = format == Format::Default;
    let skipped = usize::from(is_table && !is_daily);
    let row = |((days, name), service): (([&str; 2], &str), ValidatorService)| -> Row {
        let mut row = if is_table { rounded(days[0], name, &service) } else { exact(days, name, &service) };
        row.split_off(skipped)
    };
    if is_table {
        writeln!(out, "Validators {period}")?;
    }
    let columns = if is_table { &TABLE[skipped..] } else { EXACT };
    List::new(out, format, columns).print_all(&Vec::from_iter(sums.into_iter().map(row)))?;
    tell(
        "note: the counts cover only the observed time, in which this node was running and linked to the network",
    );
    Ok(())
}

fn rounded(day: &str, name: &str, service: &ValidatorService) -> Row {
    vec![
        Cell::shown(&day),
        Cell::shown(&name),
        Cell::Text(duration(service.observed_ms / 1_000)),
        Cell::Text(duration(service.unlinked_ms / 1_000)),
        Cell::Number(service.led_views),
        Cell::Number(service.lost_views),
        Cell::Text(format!(
            "{} ({})",
            service.missed_views,
            share(service.missed_views, service.observed_views)
        )),
    ]
}

fn exact([from, to]: [&str; 2], name: &str, service: &ValidatorService) -> Row {
    let ValidatorService { observed_ms, unlinked_ms, observed_views, led_views, lost_views, missed_views } =
        *service;
    let counts = [observed_ms, unlinked_ms, observed_views, led_views, lost_views, missed_views];
    [from, to, name].map(|text| Cell::shown(&text)).into_iter().chain(counts.map(Cell::Number)).collect()
}
