//! Publishing through a gateway that answers with errors of its own.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use tests::binary::run;
use tests::feed::{MIRROR, Mirrored, feed_command};
use tests::front::{response, serve};
use tests::tables::create_publishable;
use tests::user::assert_says;

#[test]
#[ignore = "needs PostgreSQL"]
fn a_pinned_feed_publishes_nothing_to_a_source_of_another_network() {
    let (site, other) = (Mirrored::start(), tests::node::Home::new().start());
    site.commit(&[create_publishable("t", "k LONG")]);
    site.sql("CREATE TABLE stage (k int); SELECT ledger.publish('stage', 't'); INSERT INTO stage VALUES (1)");
    let posts = Arc::new(AtomicUsize::new(0));
    let (count, own, other_url) =
        (posts.clone(), site.client.url().to_owned(), other.client().url().to_owned());
    // Like a fork, this source serves the blocks that both networks share.
    let fork = serve(move |request| {
        if request.posts_batches() {
            count.fetch_add(1, Ordering::Relaxed);
            return response("503 Service Unavailable");
        }
        let is_shared = ["/runs", "/network"].iter().any(|route| request.target().starts_with(route));
        request.pass_to(if is_shared { &own } else { &other_url })
    });
    let mut feed =
        feed_command(&site.home, &format!("{fork},{}", site.client.url()), &site.postgres.url(MIRROR));
    run(feed.args(["--once", "--key", ".dgt/keys/member.priv"])).ok();
    assert_eq!(
        (&*site.sql("SELECT count(height) FROM ledger.outbox"), posts.load(Ordering::Relaxed)),
        ("1", 0)
    );
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn a_gateways_error_is_no_verdict_on_published_rows() {
        let site = Mirrored::start();
        site.commit(&[create_publishable("t", "k LONG, text STRING")]);
        site.sql("CREATE TABLE stage (k int, text text); SELECT ledger.publish('stage', 't')");
        (0..3).for_each(|k| _ = site.sql(&format!("INSERT INTO stage VALUES ({k}, repeat('x', 5000))")));
        let body_limit = Arc::new(AtomicUsize::new(0));
        let (limit, node) = (body_limit.clone(), site.client.url().to_owned());
        let gateway = serve(move |request| match request.body.len() > limit.load(Ordering::Relaxed) {
            true => response("413 Content Too Large"),
            false => request.pass_to(&node),
        });
        let publish = || {
            let mut feed = feed_command(&site.home, &gateway, &site.postgres.url(MIRROR));
            run(feed.args(["--once", "--key", ".dgt/keys/member.priv"]))
        };
        let decided = || site.sql("SELECT count(height), count(refusal) FROM ledger.outbox");

        assert_says(&publish().failed(1), "the source returned 413");
        assert_eq!(decided(), "0|0");
        // Now each row passes alone.
        body_limit.store(8000, Ordering::Relaxed);
        publish().ok();
        assert_eq!(decided(), "3|0");
    }
}
