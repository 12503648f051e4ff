//! A query gives the result of a real PostgreSQL, or an error.

use tests::measure::number_from_env;
use tests::page::Page;
use tests::random::Random;

use super::differential::{fixed, generator, tpch, verdict};
use super::engines::{Servers, WithoutWorkers};

#[test]
#[ignore = "needs PostgreSQL"]
fn the_queries_of_tpc_h_give_the_results_of_postgresql() {
    tpch::check(&Servers::with(&tpch::tables()));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn the_queries_of_the_manual_and_of_griddb_give_the_results_of_postgresql() {
    let texts: Vec<_> = fixed::MANUAL.iter().map(|path| Page::read(path).text).collect();
    fixed::check_manual(&Servers::with(&fixed::tables()), &texts);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn known_pitfalls_are_answered_or_refused_as_in_postgresql() {
    fixed::check_pitfalls(&Servers::with(&fixed::tables()));
}

/// `DGT_SQL_QUERIES` sets the number of queries.
fn compare_generated_queries(mut random: Random, default_count: usize) {
    let engines = WithoutWorkers(Servers::with(&generator::tables(&mut random)));
    verdict::check_generated(&engines, random, number_from_env("DGT_SQL_QUERIES", default_count));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_sample_of_generated_queries_uses_every_function_and_shows_no_difference() {
    // The gate finds what a change breaks, and the long test searches with new seeds.
    compare_generated_queries(Random::new(1), 1_800);
}

mod long {
    #[test]
    #[ignore = "needs PostgreSQL"]
    fn twenty_thousand_generated_queries_show_no_difference() {
        super::compare_generated_queries(super::Random::from_env(), 20_000);
    }
}
