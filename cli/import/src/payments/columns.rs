//! Finds the header of a list of payments, and the columns with the payee, the amount and the transfer id.

use txfamilies::container::Identifier;

use crate::file::TableFile;
use crate::header::{CsvHeader, first_records};
use crate::heading::{Heading, folded};
use crate::layout::FileLayout;
use crate::limits::FileLimits;
use crate::names::{CellUse, check_named, words};
use crate::number::{currency_in, is_currency, is_number};
use crate::options::CsvOptions;
use crate::records::{CsvCell, CsvRecord, is_value};
use crate::source::ImportError;
use crate::totals::is_among;
use crate::unread::UnreadColumns;

/// How many records at the start of the file are searched for the header.
const SEARCHED: usize = 50;
/// How many headings a message lists.
const LISTED: usize = 20;
/// How many commands a refusal offers. Beyond that, it leaves the heading for the user to fill in.
const MOST_CHOICES: usize = 4;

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
const UNREAD_ADVICE: &str = "a run pays every line at once and in coins, whatever its other columns contain. Delete the \
    lines that must not be paid like that, and then skip each of these columns with --ignore HEADING";

/// Where the parts of a payment are in each record.
pub(super) struct PaymentColumns {
    pub(super) layout: FileLayout,
    /// The positions of the payee, the amount and the transfer id.
    pub(super) positions: [usize; 3],
    currency: Option<usize>,
    /// The currency in the heading of the amounts, as in `Betrag (EUR)`.
    pub(super) heading_currency: Option<&'static str>,
    /// Names the three columns.
    pub(super) description: String,
}

impl PaymentColumns {
    pub(super) fn find(
        file: &mut TableFile<'_>,
        options: &CsvOptions,
        most_payments: usize,
    ) -> Result<Self, ImportError> {
        let is_role = |name: &Identifier| ROLES.iter().any(|role| name.matches(role.name));
        if let Some((_, name)) = options.mapped.iter().find(|(_, name)| !is_role(name)) {
            return Err(format!("--map: there is no column {name}; expected to, amount or id").into());
        }
        let header = if options.headings.is_empty() {
            find_header(file, options)?
        } else {
            CsvHeader::find(file, None, options)?
        };
        header.check()?;
        check_named(&header.headings, options.mapped.iter().map(|(heading, _)| heading))?;
        // The user has written the names in --columns, and so knows of each column.
        let first_use = |heading: &Heading| {
            if heading.is_ignored(options) || header.record.is_none() {
                CellUse::Ignored
            } else if heading.is_empty() {
                CellUse::Unnamed
            } else {
                CellUse::Unread
            }
        };
        let mut uses: Vec<_> = header.headings.iter().map(first_use).collect();
        let is_currency_column = |heading: &Heading| {
            is_among(&gist(&heading.text), CURRENCY_HEADINGS)
                && !heading.is_hidden
                && !heading.is_ignored(options)
        };
        let currency = header.headings.iter().position(is_currency_column);
        let candidates = ROLES.each_ref().map(|role| role.candidates(&header.headings, options));
        let chosen =
            candidates.each_ref().map(|found| if let [only] = found[..] { Some(only.at) } else { None });
        for (role, at) in chosen.into_iter().chain([currency]).enumerate() {
            if let Some(at) = at {
                uses[at] = CellUse::Column(role);
            }
        }
        check_length(file, &header, &chosen, most_payments)?;
        let unread = UnreadColumns::find(file, &header, &uses, |_| true)?;
        let [Some(payee), Some(amount), Some(id)] = chosen else {
            return Err(refuse_roles(&header, &candidates, &unread));
        };
        let positions = [payee, amount, id];
        let description = describe_roles(&candidates);
        unread.refuse(&format!("{description}\n{UNREAD_ADVICE}"))?;
        let heading_currency = currency_in(&header.headings[amount].text);
        let names: Vec<Identifier> = ROLES.iter().filter_map(|role| role.name.parse().ok()).collect();
        Ok(Self {
            layout: FileLayout::new(file, header, uses, &names, options)?,
            positions,
            currency,
            heading_currency,
            description,
        })
    }

    /// The cells of the payee, the amount and the transfer id. A record that is too short has empty ones.
    pub(super) fn cells(&self, record: &CsvRecord) -> [CsvCell; 3] {
        self.positions.map(|at| record.cells.get(at).cloned().unwrap_or_default())
    }

    pub(super) fn has_currencies(&self) -> bool {
        self.currency.is_some()
    }

    /// The text in the record's column of currencies, if it has one.
    pub(super) fn currency<'r>(&self, record: &'r CsvRecord) -> Option<&'r str> {
        Some(record.cells.get(self.currency?)?.text.trim()).filter(|text| !text.is_empty())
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

impl Role {
    /// The columns that may have this role. `--map` replaces the usual headings, and is the only way to read a hidden
    /// column. It also wins over `--ignore`, so that a printed command can ignore all columns that the user may choose.
    fn candidates<'h>(&self, headings: &'h [Heading], options: &CsvOptions) -> Vec<&'h Heading> {
        let is_mapped = options.mapped.iter().any(|(_, name)| name.matches(self.name));
        let fits = |heading: &&Heading| match heading.mapped(options) {
            Some(name) => name.matches(self.name),
            None if is_mapped || heading.is_hidden || heading.is_empty() => false,
            None => is_among(&gist(&heading.text), self.headings) && !heading.is_ignored(options),
        };
        let mut found: Vec<_> = headings.iter().filter(fits).collect();
        let is_lettered =
            |heading: &&Heading| options.mapped.iter().any(|(argument, _)| heading.has_letters(argument));
        if found.iter().any(is_lettered) {
            found.retain(is_lettered);
        }
        found
    }

    /// Why the role has no column, unless it has exactly one candidate.
    fn problem(&self, candidates: &[&Heading]) -> Option<String> {
        let Self { name, noun, .. } = self;
        match candidates {
            [_] => None,
            [] => Some(format!("found no column with the {noun}; add --map HEADING={name}")),
            [first, second, ..] if folded(&first.text) == folded(&second.text) => Some(format!(
                "two columns have the heading {}; choose by the letters, as in --map {}={name}",
                first.describe(),
                first.letters()
            )),
            _ => {
                let listed: Vec<_> =
                    candidates.iter().take(LISTED).map(|heading| heading.describe()).collect();
                Some(format!(
                    "the {noun} may be in the column {}; choose with --map HEADING={name}",
                    listed.join(" or ")
                ))
            }
        }
    }
}

/// The candidates of each of [`ROLES`].
type Candidates<'h> = [Vec<&'h Heading>; 3];

/// Names the column of each role that has one.
fn describe_roles(candidates: &Candidates<'_>) -> String {
    let known = ROLES.iter().zip(candidates).filter(|(_, found)| found.len() == 1);
    let parts: Vec<_> = known
        .map(|(role, found)| format!("the {} is in the column {}", role.noun, found[0].describe()))
        .collect();
    parts.join(", ")
}

/// Reports all missing and ambiguous columns at once, with the unread ones, so that one further command is enough.
fn refuse_roles(header: &CsvHeader, candidates: &Candidates<'_>, unread: &UnreadColumns<'_>) -> ImportError {
    let mut lines = Vec::new();
    // Each choice has the flags so far, and the columns that they name.
    let mut choices: Vec<(Vec<String>, Vec<&Heading>)> = vec![Default::default()];
    for (role, found) in ROLES.iter().zip(candidates) {
        let Some(problem) = role.problem(found) else { continue };
        lines.push(problem);
        let fits = |text: &str| role.name != "amount" || is_number(text);
        let possible = if found.is_empty() { unread.beginning_with(fits) } else { found.clone() };
        let mut longer = Vec::new();
        for (flags, read) in &choices {
            for heading in possible.iter().filter(|heading| read.iter().all(|other| other.at != heading.at)) {
                let mapping =
                    ["--map".to_owned(), format!("{}={}", heading.argument(&header.headings), role.name)];
                longer.push(([flags, &mapping[..]].concat(), [read, &[*heading][..]].concat()));
            }
        }
        if (1..=MOST_CHOICES).contains(&longer.len()) {
            choices = longer;
        } else {
            let placeholder = ["--map".to_owned(), format!("HEADING={}", role.name)];
            choices.iter_mut().for_each(|(flags, _)| flags.extend(placeholder.clone()));
        }
    }
    lines.extend(Some(describe_roles(candidates)).filter(|understood| !understood.is_empty()));
    if !unread.is_empty() {
        lines.extend([unread.describe(), UNREAD_ADVICE.to_owned()]);
    }
    let choices = choices.into_iter().map(|(flags, read)| [flags, unread.flags(&read)].concat());
    ImportError::needs(lines.join("\n"), choices)
}

/// Only counts the lines, so that a list that is too long is refused at once.
fn check_length(
    file: &mut TableFile<'_>,
    header: &CsvHeader,
    positions: &[Option<usize>],
    most_payments: usize,
) -> Result<(), ImportError> {
    let (mut rows, mut payments) = (0, 0);
    for record in header.records(file)? {
        let record = record?;
        let is_filled = |at: &usize| record.cells.get(*at).is_some_and(|cell| !cell.text.is_empty());
        if positions.iter().flatten().all(is_filled) {
            payments += 1;
        }
        if payments > most_payments {
            return Err(format!("the file has more than {most_payments} payments; split it").into());
        }
        rows += u64::from(!record.cells.iter().all(CsvCell::is_null));
        FileLimits::PAYMENTS.check_rows(rows)?;
    }
    Ok(())
}

/// Chooses the first record that names the most columns. These names also prove the separator.
fn find_header(file: &mut TableFile<'_>, options: &CsvOptions) -> Result<CsvHeader, ImportError> {
    let searched = if file.has_keys() || options.header_line.is_some() { 1 } else { SEARCHED };
    let (mut best, mut most_named, mut failure) = (None, 0, None);
    for separator in file.separators() {
        let (records, error) = first_records(file, separator, options, searched)?;
        failure = failure.or(error);
        let named = |record: &CsvRecord| {
            let headings =
                file.headings(record.cells.iter().take(record.filled_width()).map(|cell| &cell.text));
            // Any line has the column that `--map` names by its letters.
            let is_heading = |heading: &&Heading| !heading.is_empty() && !is_value(&record.cells[heading.at]);
            ROLES.iter().filter(|role| role.candidates(&headings, options).iter().any(is_heading)).count()
        };
        let ranked = records.iter().map(named).enumerate().rev().max_by_key(|(_, named)| *named);
        if let Some((at, named)) = ranked.filter(|(_, named)| *named > most_named) {
            (best, most_named) = (Some(CsvHeader::among(file, separator, records, at)), named);
        }
    }
    let missing = "found no header that names the payee, the amount and the transfer id. Add a line such as \
        to,amount,id above the payments, or name the columns with --map HEADING=to, --map HEADING=amount and --map \
        HEADING=id. For a file without a header, add --columns to,amount,id in the file's order";
    match (best, failure) {
        (Some(header), _) => Ok(header),
        (None, Some(failure)) => Err(failure),
        // The refusal can then list the headings.
        (None, None) => CsvHeader::find(file, None, options).map_err(|_| missing.to_owned().into()),
    }
}
