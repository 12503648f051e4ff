//! Kills nodes during an import. `DGT_IMPORT_ROWS` sets the number of rows.

use std::process::Stdio;

use tests::binary::Ran;
use tests::measure::number_from_env;
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::wait;
use txfamilies::container::timestamp;

use crate::applications::containers::common::{first_row, four_nodes};

#[test]
#[ignore = "slow"]
fn an_import_survives_kills_and_a_second_one_changes_nothing() {
    let rows: i64 = number_from_env("DGT_IMPORT_ROWS", 50_000);
    let mut network = four_nodes();
    let user = network.user_of(0);
    user.ok(
        "dgt container create readings 'ts TIMESTAMP, meter STRING, value LONG, PRIMARY KEY (ts, meter)'",
    );
    let lines: String = (0..rows).map(|row| format!("{},m{},{row}\n", time_of(row), row % 10)).collect();
    user.save("readings.csv", format!("ts,meter,value\n{lines}"));
    let mut command = user.command(&format!(
        "exec dgt container import readings readings.csv --fallback {}",
        network.client(1).url()
    ));
    let import = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();

    // Kill all nodes, so that the pending batches are lost. Leave node 0 down, so that the import must switch to its
    // fallback node.
    wait_for_row(&network, 0);
    network.kill_all();
    (1..4).for_each(|node| network.start_node(node));
    wait_for_row(&network, rows / 2);
    network.kill(1);
    network.start_all();
    wait_for_row(&network, rows * 3 / 4);
    network.kill(network.leader(3));
    network.start_all();
    let ran = Ran::from(import.wait_with_output().unwrap());
    assert_says(&ran.stderr, "trying again");
    assert_eq!(ran.ok(), format!("readings: {rows} rows written\n"));

    let head = network.wait_same_head();
    for node in 0..4 {
        let answer = first_row(&network.user_of(node), "SELECT count(*), sum(value) FROM readings");
        assert_eq!(answer, format!("{rows},{}", rows * (rows - 1) / 2));
    }
    assert_eq!(
        user.ok("dgt container import readings readings.csv"),
        format!("readings: 0 rows written, {rows} unchanged\n")
    );
    assert_eq!(network.wait_same_head(), head);
    network.stop_all();
    let digests = [0, 1, 2, 3].map(|node| {
        let all = tests::lmdb::FILES.into_iter().zip(network.home(node).digests());
        all.filter(|(file, _)| *file != tests::lmdb::CONSENSUS).collect::<Vec<_>>()
    });
    assert!(digests.iter().all(|of_node| *of_node == digests[0]), "{digests:?}");
}

fn time_of(row: i64) -> String {
    timestamp::format(1_700_000_000_000 + row / 10 * 1_000)
}

fn wait_for_row(network: &Testnet, row: i64) {
    wait(&format!("the import reaches row {row}"), || {
        let answer = network
            .client(3)
            .try_get(&format!("/containers/readings/rows?limit=1&from={}", time_of(row)))
            .unwrap();
        answer.json()["data"].get(0).map(drop).ok_or(answer.text)
    });
}
