//! More than the links carry, and outages: the network keeps its rate, tells clients at once, and recovers.

use std::time::{Duration, Instant};

use tests::lab::{Lab, Links, Second, Steady, rows};
use tests::measure::Shape;
use tests::testnet::Testnet;

const FOUR: Shape = Shape { clusters: 1, nodes: 4 };

fn steady(mbit: f64, load: f64, seconds: usize) -> Steady {
    Steady {
        shape: FOUR,
        links: Links { mbit, ..Links::SLOW },
        load,
        batch_bytes: 2_000 * mbit as usize,
        seconds,
    }
}

/// The share of the capacity that was committed from a second on, and the most seconds in a row without a block.
fn rate_and_pause(seconds: &[Second], from: usize) -> (f64, usize) {
    let measured = &seconds[from..];
    let rate = (measured[measured.len() - 1].committed - measured[0].committed) / (measured.len() - 1) as f64;
    (rate, measured.chunk_by(|one, next| one.height == next.height).map(<[_]>::len).max().unwrap())
}

/// A running network with an empty container, and a file for it.
fn before_an_import(links: Links, megabytes: f64) -> (Testnet, Lab) {
    let mut network = Testnet::create(1, 4);
    let lab = Lab::house(&mut network, links, 0);
    network.start_all();
    network.wait_linked();
    network.user_of(0).save("rows.csv", rows(megabytes));
    network.user_of(0).ok("dgt container create big 'id LONG PRIMARY KEY, note STRING'");
    network.wait_same_head();
    (network, lab)
}

/// Imports at the first node. Returns the seconds until that has committed the file.
fn import(network: &Testnet) -> f64 {
    let began = Instant::now();
    network.user_of(0).ok("dgt container import big rows.csv");
    began.elapsed().as_secs_f64()
}

#[test]
#[ignore = "needs iproute2 and root"]
fn full_links_refuse_their_signer_at_once_while_others_write_and_commands_wait() {
    let mut network = Testnet::create(1, 4);
    let lab = Lab::house(&mut network, Links { mbit: 4.0, ..Links::SLOW }, 0);
    network.home(0).configure("network.backlog_ms", "1000");
    network.start_all();
    network.wait_linked();
    let (client, user) = (network.client(0), network.user_of(0));
    user.ok("dgt keygen light --key-dir .");
    let heavy = tests::load::key(ledger_types::signature::Curve::Ed25519, "heavy");
    user.save("heavy.priv", ledger_types::Hash(*heavy.secret_bytes()).to_string());
    let list = |round: usize| {
        Vec::from_iter((0..20).map(|at| tests::lab::padded(&heavy, &format!("h{round}-{at}"), 50_000)))
    };
    let first = list(0);
    client.submit(&first);

    let mut small = (0..)
        .map(|number| client.try_submit(&[tests::lab::padded(&heavy, &format!("s{number}"), 0)]).unwrap());
    let refusal =
        tests::wait::until("the signer is refused", || small.next().unwrap(), |answer| answer.status != 202);
    assert_eq!((refusal.status, &refusal.json()["error"]["code"]), (429, &31.into()), "{refusal:?}");
    assert_eq!(client.try_submit(&first).unwrap().status, 202, "a repeated post adds nothing to the backlog");
    let light = user.run("dgt bgt set light 1 --key light.priv");
    assert_eq!((light.code, light.stderr.contains("waiting")), (Some(0), false), "{light:?}");
    let last = [first[19].header_signature.clone()];
    assert_eq!(
        client.try_outcomes(&last, 0).unwrap(),
        [tests::client::Outcome::Pending],
        "the write should overtake"
    );
    // On a busy machine, the first list has almost drained by now.
    let second = list(1);
    let post = || client.try_submit(&second).unwrap();
    tests::wait::until("the links are full again", post, |answer| answer.status == 202);
    let waiting = user.run("dgt bgt set heavy 1 --key heavy.priv");
    assert_eq!(waiting.code, Some(0), "{waiting:?}");
    tests::user::assert_says(
        &waiting.stderr,
        "note: waiting, because the node's links to the other validators are full",
    );
    drop(lab);
}

mod long {
    use super::*;

    fn keeps_its_rate(mbit: f64) {
        let seconds = steady(mbit, 1.5, 40).run(|_, _, _| ());
        let ((rate, pause), last) = (rate_and_pause(&seconds, 10), &seconds[40]);
        eprintln!(
            "{mbit} Mbit/s: {:.0} % of the capacity, a block within {pause} s; {last:.1?}",
            rate * 100.0
        );
        assert!(rate >= 0.7 && pause <= 5, "{seconds:.1?}");
        assert!(last.answers.contains_key(&429) && last.backlog < 15.0, "{last:.1?}");
    }

    #[test]
    #[ignore = "needs iproute2 and root; timed"]
    fn an_overload_of_slow_links_keeps_the_rate() {
        keeps_its_rate(2.0);
    }

    #[test]
    #[ignore = "needs iproute2 and root; timed"]
    fn an_overload_of_faster_links_keeps_the_rate() {
        keeps_its_rate(20.0);
    }

    /// Half of the nodes are cut off for 3 s.
    fn recovers(steady: Steady) {
        let seconds = steady.run(|second, lab, network| {
            for host in (0..network.len()).step_by(2) {
                match second {
                    5 => lab.unplug(host),
                    8 => lab.limit(host, steady.links.mbit),
                    _ => {}
                }
            }
        });
        let backlogs = Vec::from_iter(seconds.iter().map(|second| second.backlog / steady.load));
        eprintln!(
            "seconds of the load that wait: {backlogs:.1?}; answers: {:?}",
            seconds[steady.seconds].answers
        );
        // The backlog cannot show it, since nodes refuse posts once nothing has left for 2 s.
        assert_eq!(seconds[6].height, seconds[8].height, "the outage should stop the network");
        assert!(backlogs[8] > 2.0, "{seconds:.1?}");
        assert!(backlogs[steady.seconds - 5..].iter().all(|seconds| *seconds < 2.0));
    }

    #[test]
    #[ignore = "needs iproute2 and root; timed"]
    fn a_short_outage_under_load_ends() {
        recovers(steady(2.0, 0.6, 40));
    }

    #[test]
    #[ignore = "needs iproute2 and root; timed"]
    fn a_network_that_relays_recovers_from_an_outage_under_load() {
        recovers(Steady {
            shape: Shape { clusters: 2, nodes: 4 },
            batch_bytes: 20_000,
            ..steady(4.0, 0.5, 40)
        });
    }

    #[test]
    #[ignore = "needs iproute2 and root; timed"]
    fn a_slow_member_gets_one_copy_and_holds_nobody_up() {
        let links = Links { mbit: 100.0, ..Links::SLOW };
        let unlimited = import(&before_an_import(links, 5.0).0);
        let (network, lab) = before_an_import(links, 5.0);
        lab.limit(3, 2.0);
        let received = || network.client(3).metric("dgt_network_received_bytes_total");
        let (before, seconds) = (received(), import(&network));
        network.wait_same_head();
        // An answer that was asked for in vain comes before the next block's.
        network.commit_until_all_vote("after");
        let unsent = || (0..3).map(|node| network.status(node)["links"].to_string()).collect::<String>();
        tests::wait::until("nothing waits for the slow member", unsent, |links| {
            !links.contains("saturation")
        });
        let copies = (received() - before) / 5e6;
        eprintln!(
            "{seconds:.1} s, and {unlimited:.1} s without the limit; the slow member got {copies:.2} copies"
        );
        assert!(copies <= 1.5 && seconds <= 2.0 * unlimited);
    }

    #[test]
    #[ignore = "needs iproute2 and root; timed"]
    fn an_import_resumes_over_a_link_that_drops() {
        let (network, lab) = before_an_import(Links { mbit: 2.0, ..Links::SLOW }, 3.0);
        let (before, user) = (lab.sent(), network.user_of(0));
        let importing = std::thread::spawn(move || user.run("dgt container import big rows.csv"));
        // The link is out for the last 6 s of every 20.
        let mut second = 0;
        while !importing.is_finished() {
            std::thread::sleep(Duration::from_secs(1));
            second += 1;
            match second % 20 {
                14 => lab.unplug(0),
                0 => lab.limit(0, 2.0),
                _ => {}
            }
            assert!(second <= 120, "three copies take 40 s");
        }
        let ran = importing.join().unwrap();
        assert_eq!(ran.code, Some(0), "{ran:?}");
        tests::user::assert_says(&ran.stderr, "note: waiting, because the node's links");
        let copies = lab.sent_since(&before)[0] as f64 / 3e6;
        eprintln!("{second} s, {copies:.1} copies");
        assert!(copies <= 4.5);
    }
}
