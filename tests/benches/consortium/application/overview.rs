//! The benchmark's first table: what calls cost as most applications make them. Each load runs with a library's
//! defaults, through the gateway, and with the library's tuned options.

use tests::lab::Links;
use tests::measure::{Output, Shape, Stand, Summary};

use super::{Application, Library, Options, Work};

const RATES: [u32; 2] = [20, 150];
const CALLERS: usize = 64;
/// Enough threads that an arrival finds a free one at the highest rate, too.
const MANY_CALLERS: usize = 256;
/// With 64 callers, this gives about as many calls as the higher of the rates.
const PAUSE_MS: u32 = 400;
/// A rate is sustained if 99 % of its calls end within this time after they were due.
const SUSTAINED_P99_MS: f64 = 500.0;
/// The search for the highest rate halves its range this often, which leaves an eighth.
const BISECTIONS: usize = 3;

/// `application` chooses the library. The loads, the work and the options are the table's own.
pub(crate) fn measure(application: &Application, shape: Shape, links: Option<Links>, output: &mut Output) {
    let plain = Application {
        callers: CALLERS,
        arrivals: None,
        pause_ms: 0,
        work: Work::Call,
        ..application.clone()
    };
    let ways = [
        ("defaults", Application { options: Options::Defaults, ..plain.clone() }),
        ("gateway", Application { options: Options::Defaults, library: Library::Gateway, ..plain.clone() }),
        ("tuned", Application { options: Options::Tuned, ..plain.clone() }),
    ];
    let mut stand = plain.prepare(shape, links);
    let mut rows: Vec<(String, &str, Summary)> = Vec::new();
    for rate in RATES {
        for (name, way) in &ways {
            let summary = way.arriving(rate).show(shape, &mut stand, output);
            rows.push((format!("independent, {rate} a second"), name, summary));
        }
    }
    for (name, way) in &ways {
        let way = Application { callers: MANY_CALLERS, ..way.clone() };
        match highest_rate(&way, &mut stand) {
            Some(rate) => {
                let summary = way.arriving(rate).show(shape, &mut stand, output);
                rows.push(("independent, highest rate".to_owned(), name, summary));
            }
            None => println!("  {name}: not even {} calls a second are sustained", RATES[0]),
        }
    }
    for (load, pause_ms) in [("64 callers that pause", PAUSE_MS), ("64 callers without pauses", 0)] {
        for (name, way) in &ways {
            let summary = Application { pause_ms, ..way.clone() }.show(shape, &mut stand, output);
            rows.push((load.to_owned(), name, summary));
        }
    }
    print_table(&rows);
}

impl Application {
    fn arriving(&self, rate: u32) -> Self {
        Self { arrivals: Some(rate), ..self.clone() }
    }
}

/// Doubles the rate until it is too high, and then bisects. Each rate gets one run.
fn highest_rate(application: &Application, stand: &mut Stand) -> Option<u32> {
    let mut is_sustained = |rate: u32| {
        let figures = application.arriving(rate).run_once(stand);
        let p99_ms = figures.get("latency_p99_ms").expect("invariant: every run reports this figure");
        println!("    {rate} a second: p99 {p99_ms:.0} ms");
        p99_ms <= SUSTAINED_P99_MS
    };
    let (mut sustained, mut too_high) = (None, RATES[1]);
    while is_sustained(too_high) {
        (sustained, too_high) = (Some(too_high), 2 * too_high);
    }
    let mut sustained = sustained.or_else(|| is_sustained(RATES[0]).then_some(RATES[0]))?;
    for _ in 0..BISECTIONS {
        let rate = sustained.midpoint(too_high);
        if is_sustained(rate) {
            sustained = rate;
        } else {
            too_high = rate;
        }
    }
    Some(sustained)
}

fn print_table(rows: &[(String, &str, Summary)]) {
    let columns = [
        ("per s", "committed_per_second", 0),
        ("CPU µs", "cpu_us_per_tx", 0),
        ("used B", "used_bytes_per_tx", 0),
        ("p50 ms", "latency_p50_ms", 0),
        ("p99 ms", "latency_p99_ms", 0),
        ("per block", "calls_per_block", 1),
    ];
    let headings = String::from_iter(columns.map(|(heading, ..)| format!("{heading:>10}")));
    println!("  {:40}{headings}", "medians");
    for (load, way, summary) in rows {
        let cells = columns.map(|(_, figure, digits)| format!("{:10.digits$}", summary.median(figure)));
        println!("  {load:30}{way:10}{}", String::from_iter(cells));
    }
    println!();
}
