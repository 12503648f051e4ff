//! `--strict` refuses what a script is otherwise only warned of.

use serde_json::json;
use tests::user::{assert_says, assert_says_all};

use crate::applications::containers::common::with_container;
use crate::applications::containers::workbooks::workbook;

const COLUMNS: &str = "'id STRING PRIMARY KEY, amount DECIMAL(12,2), code LONG'";

#[test]
fn a_file_that_may_be_misread_is_refused_and_otherwise_imported_with_a_warning() {
    let (user, _node) = with_container(COLUMNS);
    user.save("currencies.xlsx", workbook(&["id,amount", r#"A,100@"$"0.00"#, r#"B,250@0.00" €""#]));
    user.save(
        "sum.xlsx",
        workbook(&["id,amount", "A,100@0", "B,250@0", "C,50@0", "Amount due,400=SUM(B2:B4)"]),
    );
    user.save("label.csv", "id,amount\nA,100\nB,250\nTransactions Total,7\n");
    user.save("note.csv", "id,amount\nA,100\nB,250\nAll of these amounts are given before any tax.,\n");
    user.save("zeros.csv", "id,code\nA,01067\n");
    for (file, warning) in [
        ("currencies.xlsx", "€"),
        ("sum.xlsx", "line 5"),
        ("label.csv", "line 4 looks like a total"),
        ("note.csv", "line 4 looks like a note"),
        ("zeros.csv", "without leading zeros"),
    ] {
        user.ok(&format!("dgt container drop t && dgt container create t {COLUMNS}"));
        let import = format!("dgt container import t {file}");
        for strict in [format!("{import} --strict"), format!("DGT_STRICT=1 {import} --dry-run")] {
            assert_says_all(&user.fails(&strict), &[warning, "--strict=false"]);
        }
        assert_eq!(user.ok("dgt container export t"), "id,amount,code\n", "{file}");

        let ran = user.run(&format!("DGT_STRICT=1 {import} --strict=false"));
        assert_says_all(&ran.stderr, &["warning: ", warning, "--strict"]);
        assert_says(&ran.ok(), "written");
    }
}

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
    user.refused("dgt container put t id=Z code=01067", "leading zeros");

    let typo = user.run("DGT_STRICT=ture dgt container put t id=A amount=2");
    assert_says(&typo.failed(2), "DGT_STRICT");
}

#[test]
fn a_column_whose_name_speaks_of_codes_needs_a_type() {
    let (user, _node) = with_container(COLUMNS);
    user.save("towns.csv", "town,postalCode,AccountNumber\nBonn,53111,7\n");
    let create = "dgt container import towns towns.csv --create --strict";
    user.refused(create, "--type postalcode=STRING");
    user.refused(&format!("{create} --type postalCode=STRING"), "--type accountnumber=STRING");
    user.ok(&format!("{create} --type postalCode=STRING --type AccountNumber=LONG"));
}
