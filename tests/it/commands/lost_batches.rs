//! A node accepts a batch and then loses it, as in a restart. Every command that waits posts it again.

use std::collections::BTreeSet;
use std::process::Stdio;
use std::sync::{Arc, Mutex};

use ledger_types::proto::client::{Batch, BatchList};
use prost::Message as _;
use tests::binary::Ran;
use tests::front::{response, serve};
use tests::load::{inc, set, signed_by};
use tests::membership::ADMIN;
use tests::node::Home;
use tests::testnet::Testnet;
use tests::user::{assert_says, assert_says_all, suggested};

fn list(batches: &[Batch]) -> Vec<u8> {
    BatchList { batches: batches.to_vec(), ..BatchList::default() }.encode_to_vec()
}

/// Accepts each post the first time without passing it on, and then breaks the next connection.
fn forgetful(node: &str) -> String {
    let (node, seen) = (node.to_owned(), Mutex::new((BTreeSet::new(), false)));
    serve(move |request| {
        let mut seen = seen.lock().unwrap();
        if request.head.starts_with("POST")
            && request.target().contains("/batches")
            && seen.0.insert(request.body.clone())
        {
            seen.1 = true;
            return response("202 Accepted");
        }
        if std::mem::take(&mut seen.1) {
            return Vec::new();
        }
        drop(seen);
        request.pass_to(&node)
    })
}

#[test]
#[ignore = "slow"]
fn every_command_posts_a_lost_batch_again() {
    let mut network = Testnet::create(1, 1);
    network.user().ok("dgt keygen member --key-dir .");
    network.home(0).configure("private.member", format!("{:?}", network.user().read("member.pub").trim()));
    network.start_all();
    network.wait_ready();
    let user = network.user().with("DGT_HOME", network.home(0).path());
    user.ok("dgt member set one --node c1-1 --key member.priv; dgt container create t 'id LONG PRIMARY KEY'");
    user.ok("dgt container create deals 'id LONG PRIMARY KEY, note STRING PRIVATE' --key member.priv");
    user.ok(&format!("dgt proposal create sawtooth.identity.allowed_keys=$(cat net/keys/admin.pub) {ADMIN}"));
    user.save("list", list(&[signed_by("file", &[set("a", 1)])]));
    let token = std::fs::read_to_string(network.home(0).path().join("keys/own-token")).unwrap();
    let token = token.split_whitespace().last().unwrap();
    let lines = [
        "dgt bgt set alice 1".to_owned(),
        "dgt batch submit list".to_owned(),
        "dgt container put t id=1".to_owned(),
        "dgt container put deals id=1 note=secret --key member.priv".to_owned(),
        format!("dgt proposal create a.b=c {ADMIN}"),
        format!("dgt identity policy create all 'PERMIT_KEY *' {ADMIN}"),
    ];
    let running = Vec::from_iter(lines.iter().enumerate().map(|(index, line)| {
        let url = forgetful(network.client(0).url());
        user.save(&format!("token{index}"), format!("{url} {token}\n"));
        let line =
            format!("unset DGT_HOME; chmod 600 token{index}; DGT_CREDENTIALS=token{index} {line} --wait 60 --url {url}");
        user.command(&line).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
    }));
    for command in running {
        let ran = Ran::from(command.wait_with_output().unwrap());
        assert_says(&ran.stderr, "trying again");
        ran.ok();
    }
    assert_says(&user.ok("dgt container rows deals --private"), "secret");
}

/// A rejected batch might succeed the second time.
#[test]
#[ignore = "slow"]
fn only_the_lost_batches_of_a_list_are_posted_again() {
    let node = Home::new().start();
    let batches = [signed_by("file", &[inc("n", 1)]), signed_by("file", &[set("n", 1)])];
    node.user().save("list", list(&batches));
    let (url, first) = (node.client().url().to_owned(), batches[0].clone());
    let posts = Arc::new(Mutex::new(Vec::new()));
    let noted = Arc::clone(&posts);
    let lossy = serve(move |request| {
        if request.posts_batches() {
            let mut posts = noted.lock().unwrap();
            posts.push(request.body.clone());
            if posts.len() == 1 {
                tests::client::Client::new(&url).rejection(&first);
                return response("202 Accepted");
            }
        }
        request.pass_to(&url)
    });
    let ran = node.user().run(&format!("dgt batch submit list --wait 60 --url {lossy}"));
    let [rejected, lost] = batches.each_ref().map(|batch| &batch.header_signature);
    assert_eq!(ran.stdout, format!("INVALID {rejected}\nCOMMITTED {lost}\n"), "{ran:?}");
    assert_eq!(*posts.lock().unwrap(), [list(&batches), list(&batches[1..])]);
}

#[test]
#[ignore = "slow"]
fn a_command_whose_batch_stays_lost_is_retried_with_the_nonce_that_it_prints() {
    let node = Home::new().start();
    let (user, url) = (node.user(), node.client().url().to_owned());
    let deaf = serve(move |it| if it.posts_batches() { response("202 Accepted") } else { it.pass_to(&url) });
    let error = user.run(&format!("dgt bgt set alice 1 --wait 1 --url {deaf}")).failed(3);
    assert_says_all(&error, &["is not committed yet", "may still be committed"]);

    let nonce = suggested(&error, "to retry safely").rsplit(' ').next().unwrap();
    let retry = format!("dgt bgt set alice 1 --nonce {nonce}");
    assert_eq!(user.ok(&retry), "opened alice with 1\n");
    assert_eq!(user.ok(&retry), "already done: opened alice with 1\n");
}
