//! Checks what goes wrong merely because time passes: backups that have stopped, and users and tokens that expire.

use std::collections::BTreeMap;

use api::{EXPIRY_NOTICE_MS, expires_soon};

use super::report::{Finding, Report};
use crate::connection::client::Connection;
use crate::parties::names::Names;
use crate::parties::users;
use dgt::backup::last_backup::LastBackup;
use dgt::clock::{utc, wall_ms};
use dgt::home::Home;
use dgt::login::{ClientFile, ListedClient};

/// A night's backup may be late, or take long, but not be missing.
const BACKUP_AGE_MS: u64 = 36 * 3_600_000;
/// More than a clock is set back by an ordinary correction.
const CLOCK_TOLERANCE_MS: u64 = 600_000;

pub(super) fn backup(report: &mut Report, home: &Home) {
    let Some(time_ms) = LastBackup::Arrived.read(home) else {
        let age = home.network_file().metadata().ok().and_then(|it| it.modified().ok()?.elapsed().ok());
        let is_due = age.is_some_and(|age| age.as_millis() > BACKUP_AGE_MS.into());
        let finding = is_due.then(|| Finding::warning("none so far", "see docs/operate/backup.md"));
        return report.add(
            "backup",
            "none so far; see docs/operate/backup.md",
            finding.into_iter().collect(),
        );
    };
    let what = format!("the last backup was made at {}", utc(time_ms));
    let fix = "find out why `dgt backup create` no longer runs or succeeds; failed backups appear in the node's log";
    let now_ms = wall_ms();
    let finding = if time_ms.saturating_sub(now_ms) > CLOCK_TOLERANCE_MS {
        Some(Finding::warning(
            format!("{what}, which is in the future, so the backup's age is unknown"),
            "check this machine's clock, and make a new backup",
        ))
    } else {
        (now_ms.saturating_sub(time_ms) > BACKUP_AGE_MS).then(|| Finding::warning(what.clone(), fix))
    };
    report.add("backup", what, finding.into_iter().collect());
}

pub(super) fn tokens(report: &mut Report, home: &Home) {
    // The check of the settings reports a file that cannot be read.
    let clients = ClientFile::of(home).read().ok().flatten().unwrap_or_default();
    if clients.iter().all(|client| client.expires.is_none()) {
        return;
    }
    let now_ms = wall_ms();
    let finding = |ListedClient { name, expires, .. }: &ListedClient| {
        let expiry = expires.filter(|expiry| expiry.is_reached_at(now_ms + EXPIRY_NOTICE_MS))?;
        let verb = if expiry.is_reached_at(now_ms) { "expired" } else { "expires" };
        Some(Finding::warning(
            format!("the token of the client {name} {verb} at {expiry}"),
            format!(
                "run `dgt client remove {name}`; if the client still needs access, first add a client with another name"
            ),
        ))
    };
    let subject = format!("no token expires within {} days", EXPIRY_NOTICE_MS / 86_400_000);
    report.add("clients", subject, clients.iter().filter_map(finding).collect());
}

pub(super) fn users(report: &mut Report, node: &Connection) {
    let now_ms = wall_ms();
    let mut ends = BTreeMap::<String, Vec<u64>>::new();
    let mut count = 0_u64;
    let scanned = users::scan_until(node, users::COUNTED, |user| {
        count += 1;
        if expires_soon(&user, now_ms) {
            ends.entry(user.member.to_string()).or_default().extend(user.expires_ms);
        }
    });
    let gap = match scanned {
        Ok(_) if count == 0 => return,
        Ok(end) => {
            end.gap("users").map(|gap| Finding::warning(gap, "watch the metric dgt_users_expiring instead"))
        }
        Err(error) => {
            return report.add("users", "not checked", vec![Finding::unchecked("the users", &error)]);
        }
    };
    let (names, days) = (Names::of(node, ends.keys()), EXPIRY_NOTICE_MS / 86_400_000);
    let finding = |(member, ends): (&String, &Vec<u64>)| {
        let (member, first) = (names.beside(member), utc(ends.iter().copied().min().unwrap_or(now_ms)));
        Finding::warning(
            format!(
                "some users of {member} expire within {days} days. Users affected: {}. The first one expires at \
                 {first}",
                ends.len()
            ),
            "that member lists them with `dgt member users`, and extends them with `dgt member change --expires`",
        )
    };
    report.add(
        "users",
        format!("none of {count} expires within {days} days"),
        ends.iter().map(finding).chain(gap).collect(),
    );
}
