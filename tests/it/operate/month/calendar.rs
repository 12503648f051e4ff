//! The month, day by day. It is March 2031, in which Berlin's clocks go forward.

use jiff::Timestamp;
use jiff::civil::{Date, date};
use jiff::tz::TimeZone;
use tests::random::Random;

use super::business::{self, Business};
use super::clients::Via;
use super::model::Model;
use super::player::Player;
use super::request::{COMPANIES, Company, SURVIVORS};
use super::runaway::{Job, WILD};
use super::{audit, incidents, retries};

const FOUNDING: Date = date(2031, 2, 28);
/// By the end of this day, the survivors have done each kind of business once.
const FIRST_ROUND: i64 = 3;
const VANISHING: i64 = 23;
const RELAUNCH: i64 = 25;
/// The first of April, when the month's books are closed.
const CLOSING: i64 = 32;

/// The days and the victims that the seed chooses. Two outages are at least two days apart, so that the restarted node
/// votes again.
struct Plan {
    kills: [(i64, Company); 2],
    backup: i64,
    lost_disk: (i64, Company),
    runaway: [i64; 3],
    leaver: (i64, Company),
    killed_gateway: i64,
    failing_service: i64,
}

impl Plan {
    fn draw(random: &mut Random) -> Self {
        let mut companies = [(); 4].map(|()| COMPANIES[random.index(4)]).into_iter();
        let mut company = || companies.next().unwrap();
        let mut day = |first: u64, last: u64| random.below(first..last + 1).cast_signed();
        let wild = day(9, 10);
        Self {
            kills: [(day(4, 7), company()), (day(19, 21), company())],
            backup: day(5, 12),
            lost_disk: (day(16, 17), company()),
            runaway: [wild, wild + 1, day(28, 30)],
            leaver: (day(13, 14), company()),
            killed_gateway: day(2, 8),
            failing_service: day(2, 22),
        }
    }

    fn down_on(&self, day: i64) -> Option<Company> {
        let mut outages = self.kills.into_iter().chain([self.lost_disk]);
        outages.find(|(when, _)| *when == day).map(|(_, company)| company)
    }
}

pub(super) fn play(seed: u64) {
    let mut player = Player::start(seed, instant(0, 9, 0));
    let player = &mut player;
    let plan = Plan::draw(&mut player.random);
    let mut deck = Vec::new();
    let mut left_open = None;
    for day in (1..=VANISHING).chain(RELAUNCH..=CLOSING) {
        // In Berlin, a late evening in UTC belongs to the next day.
        let (hour, minute) = if player.random.once_in(3) { (23, 5) } else { (9, 0) };
        player.begin_day(instant(day, hour, minute));
        match day {
            1 => business::fund(player),
            RELAUNCH => incidents::relaunch(player, left_open.take().unwrap()),
            _ => {}
        }
        // The day's first block ends the night for statements and budgets.
        let company = active(player, day);
        business::payment(player, company);
        if plan.runaway.contains(&day) {
            with_runaway_job(player, |player| everyday(player, day, &mut deck));
        } else {
            with_outage(player, &plan, day, |player| everyday(player, day, &mut deck));
        }
        special(player, &plan, day);
        if day == VANISHING {
            left_open = Some(incidents::vanish(player));
        }
    }
    audit::check_usage(player, date_of(1), date_of(CLOSING - 1));
    player.coverage.check();
    let Model { movements, traffic, runaway_rows, .. } = &player.model;
    eprintln!(
        "{} attempts, {} movements, {} rows of the runaway job",
        traffic.values().map(|day| day.attempts).sum::<u64>(),
        movements.len(),
        runaway_rows.values().sum::<u64>()
    );
}

fn date_of(day: i64) -> Date {
    FOUNDING + jiff::Span::new().days(day)
}

fn instant(day: i64, hour: i8, minute: i8) -> Timestamp {
    date_of(day).at(hour, minute, 0, 0).to_zoned_datetime(TimeZone::UTC).unwrap().timestamp()
}

/// A company that can do any business today. The first round is the survivors', who can retry it after the relaunch.
fn active(player: &mut Player, day: i64) -> Company {
    let companies = if day <= FIRST_ROUND || day >= RELAUNCH { &SURVIVORS[..] } else { &COMPANIES[..] };
    player.pick(&Vec::from_iter(companies.iter().copied().filter(|company| player.wild != Some(*company))))
}

/// `deck` has the kinds of business that the present round has yet to play. The month has four rounds.
fn everyday(player: &mut Player, day: i64, deck: &mut Vec<Business>) {
    for _ in 0..if day <= FIRST_ROUND { business::ALL.len() / FIRST_ROUND as usize } else { 2 } {
        if deck.is_empty() {
            deck.extend(business::ALL);
        }
        let play = deck.swap_remove(player.random.index(deck.len()));
        let company = active(player, day);
        play(player, company);
    }
    retries::one_at_random(player);
}

fn with_outage(player: &mut Player, plan: &Plan, day: i64, meanwhile: impl FnOnce(&mut Player)) {
    let Some(company) = plan.down_on(day) else { return meanwhile(player) };
    if day == plan.lost_disk.0 {
        incidents::lose_disk(player, company);
    } else {
        incidents::kill_node(player, company);
    }
    meanwhile(player);
    player.site.start_nodes(&[company]);
}

/// The job stops neither the others' business nor its own member's payments. A row of that member has to wait.
fn with_runaway_job(player: &mut Player, meanwhile: impl FnOnce(&mut Player)) {
    let job = Job {
        key_file: player.site.user(Company::Alpha).file("meter.priv"),
        nodes: player.site.running().into_iter().map(|company| player.site.client(company).clone()).collect(),
        random: player.random.fork(),
        first_id: player.model.runaway_rows.values().sum(),
    };
    player.wild = Some(WILD);
    let rows = std::thread::scope(|scope| {
        let job = scope.spawn(|| job.run());
        meanwhile(player);
        job.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    });
    player.site.wait_level();
    player.model.exhaust(WILD, rows);
    let row = business::new_price(player, WILD);
    player.ask_via(Via::Command, &row);
    player.keep("row over budget", &row);
    business::payment(player, WILD);
    player.coverage.note(if player.site.is_relaunched {
        "a job is stopped after the relaunch"
    } else {
        "a job is stopped"
    });
    player.wild = None;
}

/// What happens on single days, when all nodes are up again.
fn special(player: &mut Player, plan: &Plan, day: i64) {
    if day == plan.backup {
        player.site.back_up(plan.lost_disk.1);
    }
    if day == plan.killed_gateway {
        let company = active(player, day);
        incidents::kill_gateway(player, company);
    }
    if day == plan.failing_service {
        incidents::fail_key_service(player);
    }
    if day == plan.runaway[1] {
        incidents::suspend(player);
    }
    if day == plan.leaver.0 {
        incidents::replace_checker(player, plan.leaver.1);
    }
    match day {
        4 | 27 => retries::with_other_content(player),
        5 => retries::each_topic(player, false),
        12 | 26 => retries::each_topic(player, true),
        8 | 15 | 22 => audit::check_books(player, date_of(day - 7), date_of(day - 1)),
        CLOSING => audit::check_books(player, date_of(1), date_of(CLOSING - 1)),
        _ => {}
    }
}
