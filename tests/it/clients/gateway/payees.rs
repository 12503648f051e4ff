//! A payment to a contract without a call.

use super::bank::{Bank, expect, expect_saying, send};

#[test]
fn w9_coins_for_one_of_the_callers_contracts_need_without_call() {
    let bank = Bank::new().with_coin();
    bank.deploy_idle_shop("shop");
    let gateway = bank.gateway("--key alice.priv --order send --contract shop");
    let mut body = send(bank.user.ok("dgt dec account id contract:shop").trim(), "5");
    let refused = gateway.app().put("/orders?id=gift", &body);
    expect_saying(refused, "422 refused strict", "this pays the contract shop without a call");
    assert_eq!(bank.user.ok("dgt dec balance alice.pub"), "100\n");

    let retry = body.clone();
    body["without_call"] = true.into();
    expect(gateway.app().put("/orders?id=gift", &body), "200 committed");
    expect(gateway.app().put("/orders?id=gift", &retry), "200 already_done");
    assert_eq!(bank.user.ok("dgt dec balance alice.pub"), "95\n");
}
