//! The clock and the rules of time zones, on a real node.

use std::ffi::OsString;
use std::fs;

use jiff::Timestamp;
use jiff::tz::{Offset, TimeZone};
use tests::node::{Home, Start};
use tests::user::User;

const CREATE: &str = "dgt container create readings 'ts TIMESTAMP, logger STRING, PRIMARY KEY (ts, logger)'";

/// The lines of a query's result, without its heading.
fn rows(user: &User, sql: &str) -> Vec<String> {
    let printed = user.clone().with("SQL", sql).ok(r#"dgt query -F csv "$SQL""#);
    printed.lines().skip(1).map(str::to_owned).collect()
}

/// A file in the format TZif, for a zone that has always followed one rule. That is written as in the variable `TZ`.
fn zone_file(rule: &str) -> Vec<u8> {
    let counts = [0_u32, 0, 0, 0, 1, 4].map(u32::to_be_bytes).concat();
    let block = [b"TZif2".as_slice(), &[0; 15], &counts, &[0; 6], b"LMT\0"].concat();
    [block.as_slice(), &block, b"\n", rule.as_bytes(), b"\n"].concat()
}

#[test]
fn a_silent_logger_is_found_on_an_idle_network() {
    let home = Home::new();
    let node = super::start(&home, &[]);
    let user = node.user();
    user.ok(CREATE);
    user.ok("dgt container put readings ts=now logger=TL-A");
    let block_time = rows(&user, "SELECT block_time()");

    let silent = "SELECT logger FROM readings GROUP BY logger
        HAVING max(ts) < NOW() - INTERVAL '1 second' AND block_time() < TIMESTAMP_ADD(SECOND, NOW(), -1)";
    user.clone().with("SQL", silent).wait_for(r#"dgt query "$SQL""#, "TL-A");
    assert_eq!(rows(&user, "SELECT block_time()"), block_time, "no block was made meanwhile");
    node.stop();
}

/// Almaty moved from UTC+6 to UTC+5 in 2024, and Vancouver has kept UTC-7 since 2026.
#[test]
fn stale_zone_files_change_no_query_import_or_read_at_a_date() {
    let home = Home::new();
    let folder = home.scratch("zoneinfo");
    let new_year: Timestamp = "2027-01-01T00:00Z".parse().unwrap();
    for (name, rule, stale_hours) in
        [("Asia/Almaty", "<+06>-6", 6), ("America/Vancouver", "PST8PDT,M3.2.0,M11.1.0", -8)]
    {
        let (path, bytes) = (folder.join(name), zone_file(rule));
        assert_eq!(TimeZone::tzif(name, &bytes).unwrap().to_offset(new_year), Offset::constant(stale_hours));
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, bytes).unwrap();
    }
    let wrapper = ["env".to_owned(), format!("TZDIR={}", folder.display())].map(OsString::from);
    let node = Start::under(&home, &wrapper).set(&["query.wait_ms=60000"]).serve();
    let user = node.user().with("TZDIR", &folder);

    user.ok(CREATE);
    user.save("readings.csv", "ts,logger\n2027-01-01 00:00,TL-A\n");
    user.ok("dgt container import readings readings.csv --timezone America/Vancouver");
    let new_years =
        "SELECT TO_EPOCH_MS(ts), TO_EPOCH_MS(TIMESTAMP('2027-01-01', 'America/Vancouver')) FROM readings";
    let expected = new_year.as_millisecond() + 7 * 3_600_000;
    assert_eq!(rows(&user, new_years), [format!("{expected},{expected}")]);

    // By the stale file, this time was an hour before the chain began.
    let imported = rows(&user, "SELECT strftime('%Y-%m-%dT%H:%M:%f', block_time(), '+05:00')").concat();
    user.ok("dgt container put readings ts=2027-01-02 logger=TL-B");
    let then = user.ok(&format!("dgt container rows readings --at '{imported}[Asia/Almaty]'"));
    assert!(then.contains("TL-A") && !then.contains("TL-B"), "{then}");
    node.stop();
}
