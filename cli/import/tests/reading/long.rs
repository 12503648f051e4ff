//! Compares random sheets with the CSV files that LibreOffice makes of them, in which each cell is as it is shown.
//!
//! `DGT_SHEETS` sets the number of sheets (default 200). `DGT_SEED` reproduces a run's random choices.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

use import::{CsvOptions, DecimalSign, TimeOptions};
use rust_xlsxwriter::{Format, Worksheet};
use txfamilies::container::timestamp;

use crate::dice::{Dice, variable};
use crate::workbooks::saved;
use crate::{created, read};
use samples::SampleSheet;

mod samples;
mod saved_files;

/// Starting LibreOffice takes far longer than converting a file.
const FILES_PER_CALL: usize = 200;
/// LibreOffice's number for this encoding.
const UTF_8: u16 = 76;

#[test]
#[ignore = "needs LibreOffice"]
fn a_sheet_and_what_it_shows_import_alike() {
    let mut dice = Dice::seeded();
    let samples: Vec<_> =
        (0..variable("DGT_SHEETS").unwrap_or(200)).map(|_| SampleSheet::new(&mut dice)).collect();
    let manual = include_str!("../../../../docs/reference/files.md");
    let folder = tempfile::tempdir().unwrap();
    let (mut outcomes, mut faults) = (BTreeMap::new(), Vec::new());
    for samples in samples.chunks(FILES_PER_CALL) {
        let workbooks: Vec<_> = samples.iter().map(workbook).collect();
        for ((sample, workbook), csv) in
            samples.iter().zip(&workbooks).zip(as_shown(&workbooks, folder.path()))
        {
            match compare(sample, workbook, &csv) {
                Ok(outcome) => *outcomes.entry(outcome).or_insert(0) += 1,
                Err(fault) => faults.push(format!("{fault}\n  {:?}\n  {csv:?}", sample.cells)),
            }
            assert!(sample.reason.is_none_or(|it| manual.contains(it)), "files.md lacks {:?}", sample.reason);
        }
    }
    println!("{outcomes:#?}");
    assert!(faults.is_empty(), "{} sheets differ:\n{}", faults.len(), faults.join("\n"));
    assert!(outcomes.get(AGREE).is_some_and(|count| count * 3 > samples.len()), "too few were compared");
}

fn workbook(sample: &SampleSheet) -> Vec<u8> {
    let mut sheet = Worksheet::new();
    sheet.set_column_width(1, 60).unwrap().write_row(0, 0, ["id", "the_value"]).unwrap();
    for (row, (number, format)) in (1..).zip(&sample.cells) {
        let format = match format.strip_prefix("built-in ") {
            Some(id) => Format::new().set_num_format_index(id.parse().unwrap()),
            None => Format::new().set_num_format(format),
        };
        sheet.write(row, 0, row).unwrap().write_number_with_format(row, 1, *number, &format).unwrap();
    }
    saved([sheet])
}

fn as_shown(workbooks: &[Vec<u8>], folder: &Path) -> Vec<String> {
    let files = converted(workbooks, "xlsx", &csv_filter(b',', UTF_8), folder);
    files.into_iter().map(|file| String::from_utf8(file).unwrap()).collect()
}

/// CSV with quotes, in American English, and with the cells as shown.
fn csv_filter(separator: u8, encoding: u16) -> String {
    format!("csv:Text - txt - csv (StarCalc):{separator},34,{encoding},1,,1033,false,true,true")
}

/// Has LibreOffice open the files, which are of the type `extension`, and save them with the filter.
fn converted(files: &[Vec<u8>], extension: &str, filter: &str, folder: &Path) -> Vec<Vec<u8>> {
    let [inputs, outputs] = [(); 2].map(|()| tempfile::tempdir_in(folder).unwrap());
    let mut office = Command::new("soffice");
    office.env("LC_ALL", "C.UTF-8").arg(format!("-env:UserInstallation=file://{}/profile", folder.display()));
    office.args(["--headless", "--convert-to", filter, "--outdir"]).arg(outputs.path());
    for (index, file) in files.iter().enumerate() {
        let path = inputs.path().join(format!("{index}.{extension}"));
        fs::write(&path, file).unwrap();
        office.arg(path);
    }
    let output = office.output().expect("cannot run soffice; `.ci/setup long` installs it");
    assert!(output.status.success(), "{output:?}");
    let new_extension = filter.split(':').next().unwrap();
    let read_output =
        |index: usize| fs::read(outputs.path().join(format!("{index}.{new_extension}"))).unwrap();
    (0..files.len()).map(read_output).collect()
}

const MIXED: &str = "different currencies";
const AGREE: &str = "both import, and agree";

/// Imports both files as `--create` would. Returns the outcome, or the fault.
fn compare(sample: &SampleSheet, workbook: &[u8], csv: &str) -> Result<&'static str, String> {
    let times = TimeOptions { order: sample.order, ..TimeOptions::default() };
    let csv_options = CsvOptions { decimal: Some(DecimalSign::Point), times, ..CsvOptions::default() };
    let (ours, theirs) = (values(workbook, &CsvOptions::default()), values(csv.as_bytes(), &csv_options));
    let fault = format!("the workbook gives {ours:?}, and CSV {theirs:?}");
    let is_same = |(ours, theirs): (&String, &String)| match (measure(ours), measure(theirs)) {
        (Some(ours), Some(theirs)) => (ours - theirs).abs() <= sample.hidden + ours.abs() * 1e-14,
        _ => ours.trim() == theirs.trim(),
    };
    match (&ours, &theirs, sample.reason) {
        (Err(ours), Err(theirs), _) if [ours, theirs].iter().all(|it| it.contains(MIXED)) => Ok(MIXED),
        (Err(ours), Err(theirs), _) if ours == theirs => Ok("both are refused alike"),
        (Ok((true, ours)), Ok((true, theirs)), _) if sample.hidden == 0.0 => {
            let is_same = ours.iter().map(|it| it.trim()).eq(theirs.iter().map(|it| it.trim()));
            is_same.then_some(AGREE).ok_or(fault)
        }
        (Ok((is_text, ours)), Ok((is_also_text, theirs)), _)
            if is_text == is_also_text
                && ours.len() == theirs.len()
                && ours.iter().zip(theirs).all(is_same) =>
        {
            Ok(AGREE)
        }
        (Err(error), _, Some(reason @ samples::WRONG_SIGN)) if error.contains("but shows") => Ok(reason),
        // The value must then be the one that the cell holds.
        (Ok((_, ours)), _, Some(reason)) if reason != samples::WRONG_SIGN => {
            let is_held = |(text, (number, _)): (&String, &(f64, String))| {
                measure(text).is_some_and(|it| (it - number).abs() < 1e-8)
            };
            (ours.len() == sample.cells.len() && ours.iter().zip(&sample.cells).all(is_held))
                .then_some(reason)
                .ok_or(fault)
        }
        _ => Err(fault),
    }
}

/// Whether the column of values becomes a STRING, and the values; or the first error.
fn values(file: &[u8], options: &CsvOptions) -> Result<(bool, Vec<String>), String> {
    let columns = created(file, options)?;
    let kind = columns.rsplit(' ').next().unwrap();
    let rows = read(kind.parse().unwrap(), file, options);
    let value = |row: &str| match row.split_once('|').unwrap_or((row, "")) {
        (id, value) if id.parse::<u32>().is_ok() => Ok(value.to_owned()),
        _ => Err(row.to_owned()),
    };
    Ok((kind == "STRING", rows.lines().map(value).collect::<Result<_, _>>()?))
}

/// A number, or a time as a spreadsheet's count of days.
fn measure(text: &str) -> Option<f64> {
    const DAY: f64 = 86_400.0;
    let clock = || {
        let (clock, half) = text.split_once(' ').unwrap_or((text, ""));
        let parts = clock.split(':').map(str::parse).collect::<Result<Vec<f64>, _>>().ok()?;
        let seconds = parts.iter().zip([3_600.0, 60.0, 1.0]).map(|(part, unit)| part * unit).sum::<f64>();
        let noon = if half == "PM" { DAY / 2.0 } else { 0.0 };
        (parts.len() > 1)
            .then_some(if half.is_empty() { seconds } else { seconds % (DAY / 2.0) + noon } / DAY)
    };
    let instant = || Some(timestamp::parse(text)? as f64 / 1_000.0 / DAY + 25_569.0);
    text.parse().ok().or_else(clock).or_else(instant)
}
