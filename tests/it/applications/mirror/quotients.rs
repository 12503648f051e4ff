//! Rounded quotients and averages of decimals have the cents of a real PostgreSQL.

use tests::feed::Mirrored;
use tests::random::Random;
use tests::tables::{create, put_texts};
use txfamilies::dec::Decimal;

const COLUMNS: &str = "k LONG, part LONG, net DECIMAL(12,2), rate DECIMAL(5,2), n LONG";

const OF_ROWS: [&str; 9] = [
    "round(net * rate / 100, 2)",
    "round(net * 19 / 100, 2)",
    "round(net / 2, 2)",
    "round(net / n, 2)",
    "round(net / (1 + rate / 100), 2)",
    "round(net / 8 - rate / 4, 3)",
    "round(-net / 10, 2) + round(net / 20)",
    "CAST(net / 4 AS DECIMAL(14,2))",
    "round(avg(net) OVER (ORDER BY k ROWS 1 PRECEDING), 2)",
];
const OF_GROUPS: [&str; 4] = [
    "round(avg(net), 2)",
    "round(sum(net) / count(*), 2)",
    "round(sum(net * rate / 100), 2)",
    "round(avg(net / 4), 2)",
];

/// Half of the amounts are multiples of 50 cents, whose shares often end in an exact half.
fn row(k: u64, random: &mut Random) -> String {
    let bound = 10_u64.pow(random.below(2..10) as u32);
    let cents = random.below(0..bound) * if random.once_in(2) { 50 } else { 1 };
    let sign = if random.once_in(3) && cents > 0 { "-" } else { "" };
    let rate = ["19", "7", "7.7", "2.5", "20", "0.01"][random.index(6)];
    format!("{k},{},{sign}{},{rate},{}", k / 2, Decimal::of(cents, 2), random.below(1..13))
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn rounded_quotients_and_averages_are_those_of_postgresql() {
        let mut random = Random::from_env();
        let site = Mirrored::start();
        site.commit(&[create("t", COLUMNS)]);
        for first in [0, 1_000, 2_000] {
            let rows = Vec::from_iter((first..first + 1_000).map(|k| row(k, &mut random)));
            site.commit(&[put_texts("t", COLUMNS, &Vec::from_iter(rows.iter().map(String::as_str)))]);
        }
        let halves = site.sql("SELECT count(*) FROM containers.t WHERE net < 0 AND net * rate % 1 = -0.5");
        assert!(halves.parse::<u64>().unwrap() > 20, "{halves}");

        let of_rows = OF_ROWS.map(|term| format!("SELECT {term} FROM t ORDER BY k"));
        let of_groups = OF_GROUPS.map(|term| format!("SELECT {term} FROM t GROUP BY part ORDER BY part"));
        for sql in of_rows.into_iter().chain(of_groups) {
            let expected = site.sql(&format!("SET search_path = containers; {sql}"));
            let found = site.user().ok(&format!("dgt query -F csv '{sql}' | tail -n +2"));
            assert_eq!(found.lines().count(), expected.lines().count(), "{sql}");
            for (at, (found, expected)) in found.lines().zip(expected.lines()).enumerate() {
                assert_eq!(found.parse::<f64>(), expected.parse(), "row {at} of {sql}");
            }
        }
    }
}
