//! A put erases no column that it omits.

use std::sync::Once;

use dgt_client::{Put, Step};
use serde_json::{Value as Json, json};
use tests::front::serve;
use tests::user::assert_says;
use txfamilies::container::Value;

use super::shop::{Shop, assert_writes, order, row};

const ERASES_ITEM: &str = "refused: steps[0]: rows[0] omits the column item";

fn only_ids(ids: impl IntoIterator<Item = i64>) -> Put {
    Put::new("orders", ids.into_iter().map(|id| row(id, &[])).collect())
}

fn stored(shop: &Shop, id: i64) -> Json {
    json!(shop.client.fresh().row("orders", &id.to_string()).unwrap().unwrap().values)
}

#[test]
fn a_put_that_would_erase_an_omitted_column_is_refused_unless_it_says_so() {
    let shop = Shop::open();
    assert_writes(&shop.ann, "new", [only_ids(1..=30).into()], "committed");
    assert_writes(&shop.ann, "fill", [order(1, "tea").into(), order(25, "tea").into()], "committed");
    assert_writes(&shop.ann, "new", [only_ids(1..=30).into()], "already_done");

    assert_writes(&shop.ann, "k", [only_ids([1]).into()], ERASES_ITEM);
    assert_writes(&shop.ann, "k", [only_ids(2..=40).into()], "refused: steps[0]: rows[23] omits");
    let refusal = shop.client.prepare_put("orders", vec![row(1, &[])]).unwrap_err();
    assert_says(&refusal.to_string(), "omits the column item");
    assert_eq!(stored(&shop, 1), json!([1, "tea"]));

    let explicit = Put::new("orders", vec![vec![Value::Integer(1), Value::Null]]);
    assert_writes(&shop.ann, "k", [explicit.into(), only_ids([25]).replace().into()], "committed");
    assert_eq!([stored(&shop, 1), stored(&shop, 25)], [json!([1, null]), json!([25, null])]);
}

#[test]
fn neither_an_outdated_definition_nor_a_race_erases_a_value() {
    let shop = Shop::open();
    let (node, rival, once) = (shop.url(), shop.user.clone(), Once::new());
    let overtaking = serve(move |request| {
        if request.posts_batches() {
            once.call_once(|| drop(rival.ok("dgt container put orders id=1 item=tea --key ann.priv")));
        }
        request.pass_to(&node)
    });
    assert_writes(&shop.ann_at(&[&overtaking]), "k", [only_ids([1]).into()], ERASES_ITEM);

    let (orders, deals) = (shop.definition("orders"), shop.definition("deals"));
    shop.user.ok(
        "for name in orders deals; do dgt container alter $name --add 'note STRING' --key ann.priv; done
         dgt container put orders id=1 note=urgent --merge --key ann.priv
         dgt container put deals id=1 note=urgent --key ann.priv",
    );
    let old_order = |id| Step::from(Put::new(orders.clone(), vec![row(id, &["milk"])]));
    let old_deal = Step::from(Put::new(deals, vec![row(1, &["milk", "net 30"])]));
    for step in [old_order(1), old_deal] {
        assert_writes(&shop.ann, "k", [step], "refused: steps[0]: rows[0] omits the column note");
    }
    assert_eq!(stored(&shop, 1), json!([1, "tea", "urgent"]));
    assert_writes(&shop.ann, "k", [old_order(2)], "committed");
}
