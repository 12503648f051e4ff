//! The commands behind a gateway. Their payments are among the libraries' shared scenarios.

use ledger_types::proto::client::BatchList;
use prost::Message as _;
use tests::front::{response, serve};
use tests::load::batch;
use tests::node::Home;
use tests::user::assert_says_all;

#[test]
fn a_file_of_batches_gets_through_a_limit_on_bodies() {
    let node = Home::new().start();
    let batches = Vec::from_iter((0..40).map(|number| batch(&number.to_string())));
    node.user().save("list", BatchList { batches, ..BatchList::default() }.encode_to_vec());
    let url = node.client().url().to_owned();
    let limiting = serve(move |request| match request.body.len() > 4 << 10 {
        true => response("413 Content Too Large"),
        false => request.pass_to(&url),
    });
    let printed = node.user().ok(&format!("dgt batch submit list --wait 60 --url {limiting}"));
    assert_eq!(printed.matches("COMMITTED").count(), 40);
}

#[test]
fn no_write_is_called_failed_on_a_gateways_word() {
    let node = Home::new().start();
    let user = node.user();
    user.ok("dgt container create t 'id LONG PRIMARY KEY' && printf 'id\\n2\\n' > rows.csv");
    let gateway = |passes_on: bool| {
        let url = node.client().url().to_owned();
        serve(move |request| match request.posts_batches() {
            true if passes_on => {
                request.pass_to(&url);
                response("503 Service Unavailable")
            }
            true => response("403 Forbidden"),
            false => request.pass_to(&url),
        })
    };
    let (barring, losing) = (gateway(false), gateway(true));
    for command in ["container put t id=1", "container import t rows.csv", "bgt set alice 1"] {
        let error = user.run(&format!("dgt {command} --wait 20 --url {barring}")).failed(3);
        assert_says_all(&error, &["403", "may still be committed"]);
        user.ok(&format!("dgt {command} --wait 20 --url {losing}"));
    }
    assert_eq!(user.json("dgt container rows t").as_array().unwrap().len(), 2);
}
