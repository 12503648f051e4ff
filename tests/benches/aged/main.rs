//! Generates aged ledgers.
#![allow(clippy::print_stdout, reason = "a benchmark prints")]
use tests::aged::{Age, AgedNetwork};
fn main() -> anyhow::Result<()> {
    let words: Vec<String> = tests::measure::words().collect();
    let age = Age { blocks: words[2].parse()?, rows: words[3].parse()?, validators: words[4].parse()? };
    let began = std::time::Instant::now();
    AgedNetwork::at(words[1].as_ref(), age).generate(&mut |done| {
        if done % 16_000 == 32 {
            println!("{done} {:?}", began.elapsed());
        }
    })?;
    println!("done {:?}", began.elapsed());
    Ok(())
}
