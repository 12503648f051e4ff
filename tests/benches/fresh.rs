//! Measures fresh reads on 1x4: their latency beside that of a lone write, and their rate beside that of plain reads.
#![allow(clippy::unwrap_used, clippy::print_stdout, reason = "a benchmark prints, and fails by panicking")]

use std::time::{Duration, Instant};

use dgt_client::Client;
use tests::load::batch;
use tests::measure::per_second;
use tests::testnet::Testnet;
use tests::wait::PATIENCE;
use txfamilies::intkey;

const SAMPLES: usize = 200;
const CLIENTS: usize = 64;
const SPAN: Duration = Duration::from_secs(5);
/// Each sample finds the network idle.
const PAUSE: Duration = Duration::from_millis(30);

fn median_ms(mut work: impl FnMut(usize)) -> f64 {
    let sample = |number| {
        std::thread::sleep(PAUSE);
        let began = Instant::now();
        work(number);
        began.elapsed()
    };
    let mut times = Vec::from_iter((0..SAMPLES).map(sample));
    times.sort();
    times[SAMPLES / 2].as_secs_f64() * 1e3
}

fn main() {
    let network = Testnet::start(1, 4);
    let client =
        |number: usize| Client::builder(network.client(number % 4).url()).no_proxy().build().unwrap();
    let read = |client: &Client| drop(client.state(&intkey::address("0")).unwrap());
    let (lone, batches) = (client(0), Vec::from_iter((0..SAMPLES).map(|it| batch(&it.to_string()))));
    let write_ms = median_ms(|number| _ = lone.commit(&batches[number], PATIENCE).unwrap());
    let fresh_ms = median_ms(|_| read(&lone.fresh()));
    println!("a lone write {write_ms:.2} ms, a fresh read {fresh_ms:.2} ms: {:.2}", fresh_ms / write_ms);
    let [plain, fresh] = [Client::clone, Client::fresh].map(|view| {
        std::thread::scope(|scope| {
            let spawn = |client: Client| scope.spawn(move || per_second(SPAN, || read(&client)));
            let threads = Vec::from_iter((0..CLIENTS).map(|it| spawn(view(&client(it)))));
            threads.into_iter().map(|it| it.join().unwrap()).sum::<f64>()
        })
    });
    println!("{CLIENTS} clients: {plain:.0} plain reads/s, {fresh:.0} fresh ones: {:.2}", fresh / plain);
}
