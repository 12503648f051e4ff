//! A month of a consortium: four companies do business through all kinds of clients, while things go wrong.
//!
//! | file | job |
//! |---|---|
//! | `request`, `model` | What a person can ask for, and the books that predict each outcome |
//! | `site`, `founding`, `clock`, `shop` | The processes, their first state, their moved clock, and the contract |
//! | `clients` | The command, the gateways and the libraries, behind one interface |
//! | `player` | Gives a request to the model and to a client, and compares the outcomes |
//! | `calendar`, `business`, `retries`, `incidents`, `runaway` | What happens on which day |
//! | `audit` | Compares statements, the mirror, private rows and the usage report with the books |
//! | `coverage` | The events without which the month has not tested enough |
//!
//! Requests follow each other, so the model predicts exactly one outcome for each. Only the runaway job, the feed and
//! the kills run beside them.

mod audit;
mod business;
mod calendar;
mod clients;
mod clock;
mod coverage;
mod founding;
mod incidents;
mod model;
mod player;
mod request;
mod retries;
mod runaway;
mod shop;
mod site;

/// With `DGT_SEED`, the three tests play that seed and the next two.
mod long {
    use tests::measure::number_from_env;

    fn play(place: u64) {
        let seed = number_from_env("DGT_SEED", 1_u64).wrapping_add(place);
        eprintln!("DGT_SEED={seed}");
        super::calendar::play(seed);
    }

    #[test]
    #[ignore = "needs PostgreSQL, faketime, OpenSSL and the libraries' tools"]
    fn the_books_agree_with_the_first_seed() {
        play(0);
    }

    #[test]
    #[ignore = "needs PostgreSQL, faketime, OpenSSL and the libraries' tools"]
    fn the_books_agree_with_the_second_seed() {
        play(1);
    }

    #[test]
    #[ignore = "needs PostgreSQL, faketime, OpenSSL and the libraries' tools"]
    fn the_books_agree_with_the_third_seed() {
        play(2);
    }
}
