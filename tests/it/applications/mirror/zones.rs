//! The node and the mirror read a day or an instant in a time zone in the same way, or both refuse it.

use std::collections::BTreeSet;

use api::moment::Moment;
use jiff::civil::date;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};
use tests::node::Home;
use tests::postgres::{Postgres, SUPERUSER};

/// Texts that are easy to misread. They lie within the chain of the module `past`, which compares their blocks.
pub(super) const CASES: &str = "
    2025-10-20T10:30[CET] 2025-10-20T11:30[CET] 2025-10-20T11:30[EET] 2025-10-20T09:30[WET] 2025-10-20T10:30[MET]
    2025-12-31[EST] 2025-12-31[MST] 2025-12-31[HST] 2025-12-31[UTC] 2025-12-31[GMT] 2025-12-31[Zulu]

    2025-12-31[IST] 2025-12-31[CEST] 2025-12-31[PST] 2025-12-31[Z] 2025-12-31T18:00Z[IST] 2025-12-31T18:00+02:00[IST]

    2025-12-31[UTC+3] 2025-12-31[GMT-1] 2025-12-31[ABC5] 2025-12-31[CET-1CEST] 2025-12-31[CET-1CEST,M3.5.0,M10.5.0/3]
    2025-12-31[Europe/Berlin+1] 2025-12-31[Etc/GMT+15] 2025-12-31[Etc/GMT-1] 2025-12-31[EST5EDT] 2025-12-31[GMT+0]
    2025-12-31[+01:00] 2025-12-31[-0030] 2025-12-31[+01] 2025-12-31[+26] 2025-12-31[1] 2025-12-31[:CET]

    2025-12-31[europe/berlin] 2025-12-31[EUROPE/BERLIN] 2025-10-20T10:30[cet] 2025-12-31[utc] 2025-12-31[!Europe/Berlin]
    2025-12-31[posix/Europe/Berlin] 2025-12-31[right/UTC] 2025-12-31[localtime] 2025-12-31[Etc/Unknown]
    2025-12-31[Europe] 2025-12-31[Europe/] 2025-12-31[Europe//Berlin] 2025-12-31[Europe/Berlim] 2025-12-31[]

    2025-11-01[America/Havana] 2026-03-07[America/Havana] 2025-10-25[Atlantic/Azores] 2026-03-28[Atlantic/Azores]
    2025-10-26T02:30[Europe/Berlin] 2025-10-26T02:30+01:00[Europe/Berlin] 2025-10-26T02:30+03:00[Europe/Berlin]
    2026-03-29T02:30[CET] 2025-10-26T01:30[Antarctica/Troll] 2026-04-05T01:45[Australia/Lord_Howe]

    2025-12-31T23 2025-12-31t23:45z 2025-12-31T23:45Z[Asia/Tokyo] 2025-12-31T23:45-00:30 2025-12-31T23:45+2359
    2025-12-31T23:29:59.9999999 2025-12-31T23:29:59,5 2025-12-31T23:59:60 2025-12-31T24:01 2026-02-03 2026-02-30
";

/// Settings that change how PostgreSQL reads and writes times.
pub(super) const SESSIONS: [&str; 3] = [
    "SET timezone = 'Pacific/Apia'; SET timezone_abbreviations = 'Australia'; SET DateStyle = 'SQL, DMY';",
    "SET timezone = 'America/Havana'; SET timezone_abbreviations = 'India'; SET IntervalStyle = 'sql_standard';",
    "SET timezone = 'CET'; SET DateStyle = 'Postgres, YMD';",
];

/// Asserts that `ledger.height_at` returns the expected number for each text, or refuses the text if there is none.
pub(super) fn assert_mirror_finds(
    postgres: &Postgres,
    database: &str,
    session: &str,
    expected: &[(&str, Option<i64>)],
) {
    let texts = Vec::from_iter(expected.iter().map(|(text, _)| *text)).join(" ");
    let script = format!(
        "CREATE FUNCTION pg_temp.height_or_refusal(moment text) RETURNS text LANGUAGE plpgsql AS $$ BEGIN
            RETURN ledger.height_at(moment);
        EXCEPTION WHEN data_exception THEN
            RETURN 'refused';
        END $$;
        {session} SELECT pg_temp.height_or_refusal(moment) FROM unnest(string_to_array('{texts}', ' ')) moment"
    );
    let found = postgres.psql(database, &script);
    assert_eq!(found.lines().count(), expected.len());
    let differences =
        expected.iter().zip(found.lines()).filter(|((_, node), mirror)| *node != mirror.parse().ok());
    let differences = Vec::from_iter(
        differences.map(|((text, node), mirror)| format!("{text}: node {node:?}, mirror {mirror}")),
    );
    assert!(
        differences.is_empty(),
        "{session}\n{} of {} differ, such as\n{}",
        differences.len(),
        expected.len(),
        differences[..differences.len().min(40)].join("\n")
    );
}

/// The month ends of 2026 in a zone, and the days and times around each change of its clocks in that year.
fn year_in(name: &str) -> Vec<String> {
    let mut texts =
        BTreeSet::from_iter((1..=12).map(|month| date(2026, month, 1).last_of_month().to_string()));
    let zone = TimeZone::get(name).unwrap_or(TimeZone::UTC);
    let [start, end] =
        ["2026-01-01T00:00Z", "2027-01-01T00:00Z"].map(|text| text.parse::<Timestamp>().unwrap());
    for change in zone.following(start).take_while(|change| change.timestamp() < end) {
        let instants = [change.timestamp() - SignedDuration::from_millis(1), change.timestamp()];
        for offset in instants.map(|instant| zone.to_offset(instant)) {
            for wall in instants.map(|instant| offset.to_datetime(instant)) {
                texts.extend([wall.to_string(), format!("{wall}{offset}")]);
                texts.extend([wall.date(), wall.date().yesterday().unwrap()].map(|day| day.to_string()));
            }
        }
    }
    let spellings = [name.to_lowercase(), name.to_uppercase()].map(|name| format!("2026-06-30[{name}]"));
    texts.into_iter().map(|text| format!("{text}[{name}]")).chain(spellings).collect()
}

/// Whether the machine's zone files, which PostgreSQL reads, agree with the built-in database about 2026. One of the two
/// is usually older.
fn has_same_rules(name: &str) -> bool {
    let [start, end] =
        ["2026-01-01T00:00Z", "2027-01-02T00:00Z"].map(|text| text.parse::<Timestamp>().unwrap());
    let offsets = |zone: TimeZone| {
        let changes = zone.following(start).take_while(|change| change.timestamp() < end);
        let changes: Vec<_> = changes.map(|change| (change.timestamp(), change.offset())).collect();
        (zone.to_offset(start), changes)
    };
    let file = std::fs::read(format!("/usr/share/zoneinfo/{name}")).ok();
    let on_machine = file.map(|bytes| TimeZone::tzif(name, &bytes).unwrap());
    TimeZone::get(name).ok().map(offsets) == on_machine.map(offsets)
}

fn with_instant_at_node(text: &str) -> (&str, Option<i64>) {
    match text.parse() {
        Ok(Moment::Time(span)) => (text, Some(*span.end())),
        _ => (text, None),
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn every_zone_gives_the_same_instants_at_month_ends_and_clock_changes() {
    let postgres = Postgres::start();
    postgres.psql(SUPERUSER, &Home::new().user().ok("dgt feed --sql"));
    // This stands for a chain with a block at each millisecond, on which any difference in the instant shows.
    postgres.psql(
        SUPERUSER,
        "CREATE OR REPLACE FUNCTION ledger.height_at(moment timestamptz) RETURNS bigint LANGUAGE sql
        AS 'SELECT floor(extract(epoch FROM moment) * 1000)::bigint'",
    );

    let known_to_postgres = "SELECT name FROM pg_timezone_names WHERE name NOT LIKE 'posix/%' UNION SELECT abbrev FROM pg_timezone_abbrevs";
    let mut names = BTreeSet::from_iter(jiff::tz::db().available().map(|name| name.to_string()));
    names.extend(postgres.psql(SUPERUSER, known_to_postgres).lines().map(str::to_owned));
    names.retain(|name| has_same_rules(name));
    let year = Vec::from_iter(names.iter().flat_map(|name| year_in(name)));
    let year = Vec::from_iter(year.iter().map(|text| with_instant_at_node(text)));
    assert!(year.iter().filter(|(_, instant)| instant.is_some()).count() > 5_000);
    assert_mirror_finds(&postgres, SUPERUSER, "", &year);

    let cases = Vec::from_iter(CASES.split_whitespace().map(with_instant_at_node));
    for session in SESSIONS {
        assert_mirror_finds(&postgres, SUPERUSER, session, &cases);
    }
    // Only the mirror takes this spelling of midnight.
    let (_, midnight) = with_instant_at_node("2026-07-01T00:00:00.000[CET]");
    assert_mirror_finds(&postgres, SUPERUSER, "", &[("2026-06-30T24:00[CET]", midnight)]);
}
