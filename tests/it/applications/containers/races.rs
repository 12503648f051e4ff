//! Another writer gets in between a command's check and its write.

use std::sync::atomic::{AtomicUsize, Ordering};

use tests::front;
use tests::node::Node;
use tests::user::assert_says;

use crate::applications::containers::common::{first_row, lone, with_container};

/// A URL of the node, at which `rival` runs just before a post of batches. The posts are counted from 0.
pub(super) fn overtaken_by(node: &Node, rival: &'static str, post: usize) -> String {
    let (url, user, posts) = (node.client().url().to_owned(), node.user(), AtomicUsize::new(0));
    front::serve(move |request| {
        if request.posts_batches() && posts.fetch_add(1, Ordering::SeqCst) == post {
            user.ok(rival);
        }
        request.pass_to(&url)
    })
}

#[test]
fn the_second_of_two_imports_with_the_same_row_numbers_stops_and_writes_nothing() {
    let (user, node) = lone();
    for (branch, rows) in [("head", 20), ("north", 1_500), ("south", 3_000)] {
        let lines = String::from_iter((0..rows).map(|number| format!("{branch},{}\n", number % 7)));
        user.save(&format!("{branch}.csv"), format!("branch,amount\n{lines}"));
    }
    user.ok("dgt container import bookings head.csv --create");
    let url = overtaken_by(&node, "dgt container import bookings north.csv --first-row 21", 0);

    let refusal = user.fails(&format!("dgt container import bookings south.csv --first-row 21 --url {url}"));
    assert_says(&refusal, "would change a row that another writer has just written");
    assert_eq!(first_row(&user, "SELECT count(*), count(DISTINCT branch) FROM bookings"), "1520,2");
    user.refused("dgt container import bookings south.csv --first-row 21", "--first-row 1521");
}

#[test]
fn of_two_imports_that_create_a_container_the_second_changes_no_row() {
    let (user, node) = lone();
    user.save("first.csv", "id,name\n1,Bolt\n");
    user.save("second.csv", "id,name\n1,Nut\n");
    let url = overtaken_by(&node, "dgt container import t first.csv --create", 1);
    user.run(&format!("dgt container import t second.csv --create --url {url}")).failed(5);
    assert_eq!(user.ok("dgt container export t"), "id,name\n1,Bolt\n");
}

#[test]
fn a_value_that_appears_after_the_check_is_not_erased_unnoticed() {
    let (user, node) = with_container("'id LONG PRIMARY KEY, name STRING, price LONG'");
    user.save("prices.csv", "id,price\n1,5\n");
    user.ok("dgt container put t id=1 price=1");
    let url = overtaken_by(&node, "dgt container put t id=1 name=Bolt price=1", 0);
    let refusal = user.run(&format!("dgt container put t id=1 price=5 --url {url}")).failed(2);
    assert_says(&refusal, "this would erase the values of name");
    assert_eq!(user.ok("dgt container export t"), "id,name,price\n1,Bolt,1\n");

    let url = overtaken_by(&node, "dgt container put t id=1 name=Nut price=1", 0);
    user.ok(&format!("dgt container import t prices.csv --merge --url {url}"));
    assert_eq!(user.ok("dgt container export t"), "id,name,price\n1,Nut,5\n");

    user.ok("dgt container delete t 1");
    let url = overtaken_by(&node, "dgt container put t id=1 price=1", 0);
    user.refused(
        &format!("dgt container import t prices.csv --url {url}"),
        "another writer has just written",
    );
    assert_eq!(user.ok("dgt container export t"), "id,name,price\n1,,1\n");
}

#[test]
fn a_column_that_is_added_after_the_check_is_not_erased() {
    let (user, node) = lone();
    user.save("names.csv", "id,name\n1,Nut\n");
    let fill = "dgt container alter t --add 'price LONG' && dgt container put t id=1 name=Bolt price=1";
    for (write, code) in [("put t id=1 name=Nut", 2), ("import t names.csv --merge", 1)] {
        user.ok("dgt container create t 'id LONG PRIMARY KEY, name STRING'");
        let url = overtaken_by(&node, fill, 0);
        user.run(&format!("dgt container {write} --url {url}")).failed(code);
        assert_eq!(user.ok("dgt container export t"), "id,name,price\n1,Bolt,1\n", "{write}");
        user.ok("dgt container drop t");
    }

    // Any other alteration only makes the import send its rows again.
    user.ok("dgt container create t 'id LONG PRIMARY KEY, name STRING'");
    let url = overtaken_by(&node, "dgt container alter t --index name", 0);
    assert_eq!(
        user.ok(&format!("dgt container import t names.csv --merge --url {url}")),
        "t: 1 row written\n"
    );
}
