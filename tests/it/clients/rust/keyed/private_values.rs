//! Private values enter a key's record only through their commitments.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use dgt_client::api::ErrorKind;
use dgt_client::{Client, Credentials, Delete, Put, WriteError};
use tests::front::{response, serve};
use tests::replicas::follow;
use tests::user::assert_says;
use txfamilies::container::Value;

use super::shop::{Shop, assert_writes, count, order, row};

#[test]
fn a_retry_compares_private_values_until_their_rows_change() {
    let shop = Shop::open();
    let steps = |terms| [shop.deal(1, "net 30"), order(1, "tea").into(), shop.deal(2, terms), count().into()];
    assert_writes(&shop.ann, "k", steps("net 60"), "committed");
    assert_eq!(shop.client.private_row("deals", "2").unwrap().unwrap().values[3], "net 60");
    assert_writes(&shop.ann, "k", steps("net 60"), "already_done");
    assert_writes(&shop.ann, "k", steps("net 90"), "key_used");
    // This client has no token for private values.
    assert_writes(&shop.ann_at(&[&shop.url()]), "k", steps("net 60"), "not_comparable");

    assert_writes(&shop.ann, "change", [shop.deal(2, "net 90")], "committed");
    for terms in ["net 60", "net 90"] {
        assert_writes(&shop.ann, "k", steps(terms), "not_comparable");
    }
    assert_writes(&shop.ann, "erase", [Delete::new("deals", vec![row(2, &[])]).into()], "committed");
    assert_writes(&shop.ann, "change", [shop.deal(2, "net 90")], "not_comparable");
    assert_eq!(shop.counted(), 1);
}

#[test]
fn a_slip_is_refused_and_no_error_quotes_a_private_value() {
    let shop = Shop::open();
    let slip = || {
        Put::new(shop.definition("deals"), vec![[row(1, &["tea,terms=net 30"]), vec![Value::Null]].concat()])
    };
    assert_writes(
        &shop.ann,
        "k",
        [slip().into()],
        "refused: steps[0]: rows[0]: item: this text would be public",
    );
    let mistyped = vec![Value::Integer(1), Value::Null, Value::Integer(987_654_321)];
    let error = shop
        .ann
        .write("k", vec![Put::new(shop.definition("deals"), vec![mistyped]).into()])
        .unwrap_err()
        .to_string();
    assert_says(&error, "terms: the private value does not fit STRING");
    assert!(!error.contains("987"), "{error}");
    assert_writes(&shop.ann, "k", [slip().publishing().into()], "committed");
}

#[test]
fn private_values_go_only_to_a_holder() {
    let shop = Shop::open();
    let replica = follow(&shop.network.home(0).beside("replica"), shop.network.home(0), shop.url()).serve();
    replica.client().wait_same_head(shop.network.client(0));
    let has_posted = Arc::new(AtomicBool::new(false));
    let (seen, url) = (Arc::clone(&has_posted), replica.client().url().to_owned());
    let stranger = serve(move |request| {
        seen.fetch_or(request.target().starts_with("/private/batches"), Ordering::SeqCst);
        request.pass_to(&url)
    });
    let refusal = shop.ann_at(&[&stranger]).write("k", vec![shop.deal(1, "net 30")]);
    assert!(
        matches!(&refusal, Err(WriteError::NotSent(error)) if error.is(ErrorKind::NotHolder)),
        "{refusal:?}"
    );

    let token = Credentials::file(shop.network.home(0).path().join("keys/own-token"));
    let both = Client::builder(&stranger).fallback(&shop.url()).credentials(token).build().unwrap();
    assert_writes(&both.signer(&shop.key("ann")).unwrap(), "k", [shop.deal(1, "net 30")], "committed");
    assert!(!has_posted.load(Ordering::SeqCst));
}

#[test]
fn a_holder_that_fails_for_now_leaves_the_comparison_unknown() {
    let shop = Shop::open();
    assert_writes(&shop.ann, "k", [shop.deal(1, "net 30")], "committed");
    let node = shop.url();
    let failing = serve(move |request| {
        if request.target().starts_with("/private/") { response("503 Busy") } else { request.pass_to(&node) }
    });
    assert_writes(
        &shop.ann_at(&[&failing]).waiting_for(Duration::ZERO),
        "k",
        [shop.deal(1, "net 30")],
        "unknown",
    );
}

#[test]
fn an_added_column_never_receives_a_private_value() {
    let shop = Shop::open();
    let (known, rows) = (shop.definition("deals"), vec![row(1, &["tea", "net 30"])]);
    shop.user.ok("dgt container alter deals --add 'note STRING' --key ann.priv");
    let by_name = Put::new("deals", rows.clone());
    assert_writes(&shop.ann, "k", [by_name.into()], "refused: steps[0]: deals has private columns");
    assert_writes(&shop.ann, "k", [shop.deal(1, "net 30")], "refused: steps[0]: rows[0]: got 3 values");
    assert_writes(&shop.ann, "k", [Put::new(known, rows).into()], "committed");
    let public = shop.client.fresh().row("deals", "1").unwrap().unwrap().values;
    assert!(!public.contains(&"net 30".into()), "{public:?}");
}

#[test]
fn a_write_and_its_retry_fail_while_private_values_have_one_copy() {
    let shop = Shop::open();
    let put = || Put::new(shop.definition("deals"), vec![row(1, &["tea", "net 30"])]);
    let first = shop.ann.write("k", vec![put().copies(2).into()]);
    assert!(
        matches!(&first, Err(WriteError::TooFewCopies { written, .. }) if !written.is_repeat),
        "{first:?}"
    );
    assert_writes(&shop.ann, "k", [put().into()], "already_done");

    // The node of this holder never runs.
    shop.user.ok("dgt keygen bob --key-dir .; dgt member set bob --node bob.pub --force --key bob.priv
         dgt container alter deals --holder bob.pub --key ann.priv");
    let impatient = shop.client.signer(&shop.key("ann")).unwrap().waiting_for(Duration::from_secs(2));
    let error = impatient.write("k", vec![put().into()]).unwrap_err().to_string();
    assert_says(&error, "the rows are committed, but only 1 of 2 holders");
    assert_writes(&shop.ann, "k", [put().copies(1).into()], "already_done");
}
