//! Finds the header of a list of payments, and the columns with the payee, the amount and the transfer id.

use txfamilies::container::Identifier;

use crate::file::TableFile;
use crate::header::CsvHeader;
use crate::layout::FileLayout;
use crate::names::{is_heading, mapped, words};
use crate::number::{currency_in, is_currency};
use crate::options::CsvOptions;
use crate::records::{CsvCell, CsvRecord};
use crate::source::{ImportError, quoted};
use crate::totals::is_among;

/// How many records at the start of the file are searched for the header.
const SEARCHED: usize = 50;
/// How many headings a message lists.
const LISTED: usize = 20;

/// A column that every list needs.
struct Role {
    /// Its name in `--map` and `--columns`.
    name: &'static str,
    noun: &'static str,
    /// The headings that mean nothing else, as [`gist`] spells them.
    headings: &'static str,
}

/// `Name` is no heading for the payee, because anybody can register a person's name as an alias. `Net` and `Gross` are
/// none for the amount, because a salary is paid net and an invoice gross.
const ROLES: [Role; 3] = [
    Role {
        name: "to",
        noun: "payee",
        headings: "to payto payee recipient beneficiary account accountid accountno accountnumber payeeaccount \
            recipientaccount alias empfaenger zahlungsempfaenger beguenstigter konto kontonr kontonummer \
            empfaengerkonto",
    },
    Role {
        name: "amount",
        noun: "amount",
        headings: "amount paymentamount amountdue payout netpay betrag zahlbetrag zahlungsbetrag auszahlung \
            auszahlungsbetrag ueberweisungsbetrag",
    },
    Role {
        name: "id",
        noun: "transfer id",
        headings: "id tid transferid paymentid reference ref paymentreference invoice invoiceid invoiceno \
            invoicenumber referenz zahlungsreferenz rechnung rechnungsnr rechnungsnummer beleg belegnr belegnummer",
    },
];
const CURRENCY_HEADINGS: &str = "currency ccy waehrung whg";
/// Columns that give a line another asset, direction, payer or date than a run has.
const CONTRARY_HEADINGS: &str = "token tokenid asset assetid debitcredit creditdebit drcr crdr dc cd direction sollhaben \
    sh payer payeraccount from fromaccount sender senderaccount sourceaccount debitaccount debtor debtoraccount \
    auftraggeber auftraggeberkonto belastungskonto executiondate requestedexecutiondate ausfuehrungsdatum";

/// Where the parts of a payment are in each record.
pub(super) struct PaymentColumns {
    pub(super) layout: FileLayout,
    /// The positions of the payee, the amount and the transfer id.
    pub(super) positions: [usize; 3],
    currency: Option<usize>,
}

impl PaymentColumns {
    pub(super) fn find(file: &mut TableFile<'_>, options: &CsvOptions) -> Result<Self, ImportError> {
        let is_role = |name: &Identifier| ROLES.iter().any(|role| name.matches(role.name));
        if let Some((_, name)) = options.mapped.iter().find(|(_, name)| !is_role(name)) {
            return Err(format!("--map: there is no column {name}; expected to, amount or id").into());
        }
        let header = if options.headings.is_empty() {
            find_header(file, options)?
        } else {
            CsvHeader::find(file, None, options)?
        };
        if let Some(doubt) = file.separator_choice().and_then(|choice| choice.doubt.clone()) {
            return Err(doubt.into());
        }
        let positions = positions(&header.headings, options)?;
        let is_contrary = |(at, heading): &(usize, &String)| {
            !positions.contains(at)
                && is_among(&gist(heading), CONTRARY_HEADINGS)
                && !is_ignored(heading, options)
        };
        if let Some((_, heading)) = header.headings.iter().enumerate().find(is_contrary) {
            let heading = quoted(heading.trim());
            return Err(format!(
                "a run does not read the column {heading}: every line pays coins from the run's account to the payee, \
                 at once. If that is right for all lines, add --ignore {heading}"
            )
            .into());
        }
        let currency = header
            .headings
            .iter()
            .position(|heading| is_among(&gist(heading), CURRENCY_HEADINGS) && !is_ignored(heading, options));
        let layout = layout(file, header, positions, options)?;
        Ok(Self { layout, positions, currency })
    }

    /// The cells of the payee, the amount and the transfer id. A record that is too short has empty ones.
    pub(super) fn cells(&self, record: &CsvRecord) -> [CsvCell; 3] {
        self.positions.map(|at| record.cells.get(at).cloned().unwrap_or_default())
    }

    /// The text in the record's column of currencies, if it has one.
    pub(super) fn currency<'r>(&self, record: &'r CsvRecord) -> Option<&'r str> {
        Some(record.cells.get(self.currency?)?.text.trim()).filter(|text| !text.is_empty())
    }

    /// The currency in the heading of the amounts, as in `Betrag (EUR)`.
    pub(super) fn heading_currency(&self) -> Option<&'static str> {
        currency_in(&self.layout.header.headings[self.positions[1]])
    }

    pub(super) fn describe(&self) -> String {
        let [payee, amount, id] = self.positions.map(|at| quoted(self.layout.header.headings[at].trim()));
        format!("the payee is in the column {payee}, the amount in {amount}, and the transfer id in {id}")
    }
}

/// A heading without its spelling and its currency: `Betrag (in €)` gives `betrag`.
fn gist(heading: &str) -> String {
    let mut words = words(heading);
    if words.len() > 1 && words.pop_if(|last| is_currency(&last.to_uppercase())).is_some() {
        words.pop_if(|last| last == "in");
    }
    words.concat()
}

fn is_ignored(heading: &str, options: &CsvOptions) -> bool {
    options.ignored.iter().any(|ignored| is_heading(ignored, heading))
}

impl Role {
    /// The positions of the headings that may be this column. `--map` replaces the usual headings.
    fn candidates(&self, headings: &[String], options: &CsvOptions) -> Vec<usize> {
        let is_mapped = options.mapped.iter().any(|(_, name)| name.matches(self.name));
        let fits = |heading: &str| match mapped(heading, options) {
            Some(name) => name.matches(self.name),
            None => !is_mapped && !is_ignored(heading, options) && is_among(&gist(heading), self.headings),
        };
        (0..headings.len()).filter(|at| fits(&headings[*at])).collect()
    }

    fn position(&self, headings: &[String], options: &CsvOptions) -> Result<usize, String> {
        let Self { name, noun, .. } = self;
        let found = self.candidates(headings, options);
        let names = Vec::from_iter(found.iter().map(|at| headings[*at].trim()));
        match (&found[..], &names[..]) {
            ([only], _) => Ok(*only),
            ([], _) => Err(format!("found no column with the {noun}; add --map HEADING={name}")),
            (_, [first, second, ..]) if is_heading(first, second) => {
                Err(format!("two columns have the heading {}; rename one of them", quoted(first)))
            }
            _ => Err(format!(
                "the {noun} may be in the column {}; choose with --map HEADING={name}",
                Vec::from_iter(names.into_iter().take(LISTED).map(quoted)).join(" or ")
            )),
        }
    }
}

/// Chooses the first record that names the most columns. These names also prove the separator.
fn find_header(file: &mut TableFile<'_>, options: &CsvOptions) -> Result<CsvHeader, ImportError> {
    let searched = if file.has_keys() || options.header_line.is_some() { 1 } else { SEARCHED };
    let texts = |record: &CsvRecord| Vec::from_iter(record.cells.iter().map(|cell| cell.text.clone()));
    let (mut best, mut most_named, mut failure) = (None, 0, None);
    for separator in file.separators() {
        let is_above = |record: &CsvRecord| options.header_line.is_some_and(|line| record.line < line);
        let records = file.records(separator)?.skip_while(|record| record.as_ref().is_ok_and(is_above));
        // An error may be due to a wrong separator, so it matters only if there is no header.
        let records =
            records.take(searched).map_while(|record| record.map_err(|error| failure = Some(error)).ok());
        let mut above = Vec::from_iter(records);
        let named = |record: &CsvRecord| {
            let headings = texts(record);
            ROLES.iter().filter(|role| !role.candidates(&headings, options).is_empty()).count()
        };
        let ranked = above.iter().map(named).enumerate().rev().max_by_key(|(_, named)| *named);
        if let Some((at, named)) = ranked.filter(|(_, named)| *named > most_named) {
            let (headings, record) = (texts(&above[at]), above.drain(at..).next());
            (best, most_named) = (Some(CsvHeader { separator, record, headings, above }), named);
        }
    }
    let missing = "found no header that names the payee, the amount and the transfer id. Add a line such as \
        to,amount,id above the payments, or name the columns with --map HEADING=to, --map HEADING=amount and --map \
        HEADING=id. For a file without a header, add --columns to,amount,id in the file's order";
    best.ok_or_else(|| failure.unwrap_or_else(|| missing.to_owned().into()))
}

/// Reports all missing and ambiguous columns at once.
fn positions(headings: &[String], options: &CsvOptions) -> Result<[usize; 3], String> {
    match ROLES.each_ref().map(|role| role.position(headings, options)) {
        [Ok(payee), Ok(amount), Ok(id)] => Ok([payee, amount, id]),
        found => {
            let problems = Vec::from_iter(found.into_iter().filter_map(Result::err)).join("\n");
            let named = headings.iter().map(|heading| heading.trim()).filter(|heading| !heading.is_empty());
            Err(format!(
                "{problems}\nthe headings are {}",
                Vec::from_iter(named.take(LISTED).map(quoted)).join(", ")
            ))
        }
    }
}

fn layout(
    file: &mut TableFile<'_>,
    header: CsvHeader,
    positions: [usize; 3],
    options: &CsvOptions,
) -> Result<FileLayout, ImportError> {
    let names = Vec::from_iter(ROLES.iter().filter_map(|role| role.name.parse::<Identifier>().ok()));
    // In CSV, a value without a heading may show that a separator has shifted the cells. In a sheet, it is a remark.
    let is_other = |at: &usize| {
        !positions.contains(at) && (header.separator == 0 || !header.headings[*at].trim().is_empty())
    };
    let others = (0..header.headings.len()).filter(is_other).map(|at| header.headings[at].clone());
    let chosen = CsvOptions {
        mapped: positions.iter().map(|at| header.headings[*at].clone()).zip(names.clone()).collect(),
        ignored: others.chain(options.ignored.iter().cloned()).collect(),
        ignores_others: true,
        ..options.clone()
    };
    FileLayout::new(file, header, &names, &chosen)
}
