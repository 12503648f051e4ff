//! `--strict` changes nothing for a write to a container.

use serde_json::json;
use tests::user::assert_says;

use crate::applications::containers::common::with_container;

const COLUMNS: &str = "'id STRING PRIMARY KEY, amount DECIMAL(12,2), code LONG'";

#[test]
fn a_clean_file_passes_and_a_flag_answers_the_question() {
    let (user, _node) = with_container(COLUMNS);
    let user = user.with("DGT_STRICT", "true");
    user.save("clean.csv", "id,amount,code\nA,100,1\nTotal SA,250,2\n");
    user.ok("dgt container import t clean.csv");

    let refused = user.run("dgt container put t id=A amount=1 -F json");
    let outcome: serde_json::Value = serde_json::from_str(&refused.stdout).unwrap();
    assert_eq!([&outcome["outcome"], &outcome["code"]], [&json!("refused"), &json!("usage")]);
    user.ok("dgt container put t id=A amount=1 --merge");
    let zeros = user.run("unset DGT_STRICT; dgt container put t id=Z code=01067");
    assert_says(&zeros.failed(2), "leading zeros");

    let typo = user.run("DGT_STRICT=ture dgt container put t id=A amount=2");
    assert_says(&typo.failed(2), "DGT_STRICT");
}
