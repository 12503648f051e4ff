//! A firewall forgets the connections on which the library and the commands wait. It drops their packets, and tells
//! neither end.

mod long {
    use std::io::Write as _;
    use std::sync::atomic::{AtomicBool, Ordering};
    use std::sync::{Arc, mpsc};
    use std::time::{Duration, Instant};

    use dgt_client::{Client, Request};
    use ledger_types::proto::client::BatchList;
    use prost::Message as _;
    use serde_json::json;
    use tests::front::serve_at;
    use tests::load::batch;
    use tests::namespaces::{Firewall, Namespaces};
    use tests::testnet::Testnet;
    use tests::user::assert_says;

    const NOTICED_WITHIN: Duration = Duration::from_secs(60);
    const WAITERS: usize = 5;

    #[test]
    #[ignore = "needs root"]
    fn every_wait_notices_within_a_minute() {
        let mut network = Testnet::create(1, 1);
        let namespaces = Namespaces::house(&mut network);
        network.start_all();
        network.wait_ready();
        let firewall = Firewall::new(&namespaces);
        // Each front lets the first request that has these words wait, after the beginning of an answer.
        let (waiting, waiters) = mpsc::channel();
        let front = |words: &'static str, beginning: &'static str| {
            let behind = firewall.listen().local_addr().unwrap();
            let (node, waiting) = (network.client(0).url().to_owned(), waiting.clone());
            let is_first = Arc::new(AtomicBool::new(true));
            serve_at(&behind.to_string(), move |request, mut client| {
                if !(request.target().contains(words) && is_first.swap(false, Ordering::SeqCst)) {
                    return request.pipe(&node, client);
                }
                client.write_all(beginning.as_bytes())?;
                waiting.send(()).unwrap();
                client.peek(&mut [0]).map(drop)
            });
            format!("http://{}:{}", firewall.address(), behind.port())
        };
        let (warn, warnings) = mpsc::channel();
        let client = |url: &str| {
            let warn = warn.clone();
            let builder =
                Client::builder(url).no_proxy().on_retry(move |error| warn.send(error.to_string()).unwrap());
            builder.build().unwrap()
        };
        let user = network.user().with("NO_PROXY", "*");
        let committed = batch("committed");
        network.client(0).commit(&committed);
        user.save("list", BatchList { batches: vec![batch("new")], ..BatchList::default() }.encode_to_vec());

        let stream = client(&front("/events", "HTTP/1.1 200 OK\r\ncontent-type: text/event-stream\r\n\r\n"));
        let poll = client(&front("/batch_statuses", "")).retrying_for(Duration::MAX);
        let admin = client(&front("/backups", ""));
        let (posting, reading) = (
            front("/batch_statuses", ""),
            front("/blocks", "HTTP/1.1 200 OK\r\ncontent-length: 99\r\n\r\n{"),
        );
        let waits: [(&str, &(dyn Fn() + Sync)); WAITERS] = [
            ("a stream", &|| assert!(stream.subscribe().after(0).next().unwrap().is_ok())),
            ("a long poll", &|| {
                assert!(poll.statuses(&[&committed.header_signature], Duration::from_secs(300)).is_ok());
            }),
            ("a request without a limit", &|| {
                let error = admin.send(&Request::post("/backups", &json!({})).timeout(None)).unwrap_err();
                assert_says(&error.to_string(), "timed out");
            }),
            ("a command that waits", &|| {
                assert_says(
                    &user.ok(&format!("dgt batch submit list --wait 3600 --url {posting} 2>&1")),
                    "trying again",
                );
            }),
            ("a download", &|| {
                assert_says(
                    &user.ok(&format!("env -u DGT_NETWORK_ID dgt block list --url {reading} 2>&1")),
                    "trying again",
                );
            }),
        ];
        std::thread::scope(|scope| {
            let ends = waits.map(|(name, wait)| {
                let end = scope.spawn(move || {
                    wait();
                    Instant::now()
                });
                (name, end)
            });
            (0..WAITERS).for_each(|_| waiters.recv_timeout(NOTICED_WITHIN).unwrap());
            firewall.forget();
            let vanished = Instant::now();
            for (name, end) in ends {
                let time = end.join().unwrap() - vanished;
                println!("{name}: {time:.1?}");
                assert!(time < NOTICED_WITHIN, "{name} took {time:?}");
            }
        });
        assert_eq!(warnings.try_iter().filter(|warning| warning.contains("timed out")).count(), 2);
    }
}
