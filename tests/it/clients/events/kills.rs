//! A subscriber is killed again and again, behind nginx, while nodes are killed, too. `DGT_SUBSCRIBER_KILLS` sets how
//! often.

use std::net::TcpStream;
use std::process::Command;
use std::sync::atomic::AtomicBool;
use std::thread::{scope, sleep};
use std::time::Duration;

use dgt_client::api::EventBlock;
use tests::client::Client;
use tests::measure::number_from_env;
use tests::notes::{NOTES, deploy, module};
use tests::processors::Processor;
use tests::random::Random;
use tests::testnet::{Testnet, free_ports};
use tests::tools;
use tests::wait::{until, wait};

use super::common::{Stop, emit_until};

/// Starts nginx with its defaults for everything but its files, and returns its URL. It takes the nodes in turn.
fn nginx(network: &Testnet) -> (Processor, String) {
    tools::require("nginx");
    let (user, port) = (network.user(), free_ports(1));
    let server = |index| format!("server {};", network.client(index).url().trim_start_matches("http://"));
    let servers = String::from_iter((0..network.len()).map(server));
    let folders =
        ["client_body", "fastcgi", "proxy", "scgi", "uwsgi"].map(|it| format!("{it}_temp_path {it};"));
    user.save(
        "nginx.conf",
        format!(
            "daemon off; master_process off; pid nginx.pid; events {{}}
             http {{
               access_log off; {}
               upstream nodes {{ {servers} }}
               server {{ listen 127.0.0.1:{port}; location / {{ proxy_pass http://nodes; }} }}
             }}",
            folders.concat()
        ),
    );
    let mut command = Command::new(tools::find("nginx").unwrap());
    let nginx =
        Processor::start(command.arg("-p").arg(user.file("")).args(["-c", "nginx.conf", "-e", "nginx.log"]));
    wait("nginx listens", || TcpStream::connect(("127.0.0.1", port)).map_err(|error| error.to_string()));
    (nginx, format!("http://127.0.0.1:{port}"))
}

#[test]
#[ignore = "needs nginx"]
fn a_subscriber_that_is_killed_has_each_event_exactly_once() {
    let kills = number_from_env("DGT_SUBSCRIBER_KILLS", 8);
    let mut random = Random::from_env();
    let mut network = Testnet::create(1, 4);
    for node in 0..network.len() {
        // By default, nginx sends the name of its upstream as `Host`.
        network.home(node).configure("api.hosts", "\"nodes\"");
    }
    network.start_all();
    network.wait_linked();
    deploy(&network, "notes", &module(NOTES));
    let (_nginx, url) = nginx(&network);
    let (user, writer) = (network.user(), Client::new(network.client(0).url()));
    let subscribe = format!("dgt contract events notes --from 0 --append events.jsonl --url {url}");
    let stored_bytes = || user.file("events.jsonl").metadata().map_or(0, |it| it.len());
    let await_progress = || {
        let before = stored_bytes();
        until("the subscriber stores a block", stored_bytes, |bytes| *bytes > before);
    };

    let is_over = AtomicBool::new(false);
    let emitted = scope(|threads| {
        let load = threads.spawn(|| emit_until(&is_over, &writer));
        let stop = Stop(&is_over);
        for kill in 0..kills {
            let _killed_at_the_end = Processor::start(&mut user.command(&subscribe));
            // The others die while they start, recover the file, or catch up.
            if kill % 4 != 0 {
                await_progress();
            }
            if kill % 4 == 3 {
                let node = 1 + random.index(3);
                network.kill(node);
                await_progress();
                network.start_node(node);
                network.commit_until_all_vote(&format!("kill {kill}"));
            }
            sleep(Duration::from_millis(random.below(0..150)));
        }
        drop(stop);
        load.join().unwrap()
    });

    network.wait_same_head();
    user.ok(&format!("timeout 120 {subscribe} --once"));
    let journal = user.read("events.jsonl");
    let events = journal.lines().flat_map(|line| serde_json::from_str::<EventBlock>(line).unwrap().events);
    let text = |data: &[u8]| String::from_utf8(data.to_vec()).unwrap();
    let stored = Vec::from_iter(events.map(|it| (it.transaction_id.to_string(), text(&it.event.data.0))));
    println!("{kills} kills, {} events", emitted.len());
    assert!(emitted.len() >= kills);
    assert_eq!(stored, emitted);
}
