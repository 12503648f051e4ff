//! An import stores what a person sees in the file, or stops and prints the command to run next.

use serde_json::json;
use tests::user::{assert_says, assert_says_all};

use crate::applications::containers::common::{first_row, lone, run_printed};
use crate::applications::containers::workbooks::{workbook, workbook_with_columns};

#[test]
fn totals_and_notes_do_not_become_rows() {
    let (user, node) = lone();
    user.ok("dgt container create fees 'item STRING PRIMARY KEY, currency STRING, amount DECIMAL(12,2)'");
    let sales = "North,100.25\nSouth,200.25\nWest,300.00\n";
    user.save("sales.csv", format!("Region,Sales\n{sales}Total,600.51\n"));
    let fees = "item,currency,amount\nA,EUR,100.00\nB,EUR,250.00\nC,EUR,75.00\n";
    user.save("sum.csv", format!("{fees}All fees,,425\n"));
    user.save("label.csv", format!("{fees}Total,,7\n"));
    user.save("note.csv", format!("{fees}All of these amounts are given before any tax.,,\n"));

    let head = node.client().head();
    let of_sales = user.fails("dgt container import sales sales.csv --create --primary-key region");
    let of_fees =
        ["sum", "label", "note"].map(|name| user.fails(&format!("dgt container import fees {name}.csv")));
    user.refused("dgt container import fees sum.csv --strict=false", "--totals skip");
    assert_eq!(node.client().head(), head);

    assert_says(&of_sales, "line 5");
    run_printed(&user, &of_sales, "--totals skip").ok();
    assert_eq!(user.ok("dgt container export sales"), format!("region,sales\n{sales}"));
    for refusal in of_fees {
        assert_says(&refusal, "line 5");
        run_printed(&user, &refusal, "--totals skip").ok();
        assert_eq!(user.ok("dgt container export fees"), fees);
    }

    let declared = ["item,currency,amount", "A,EUR,100@0", "B,EUR,250@0", "Amount due,EUR,350=SUM(C2:C3)"];
    user.save("declared.xlsx", workbook(&declared));
    assert_eq!(user.ok("dgt container import fees declared.xlsx"), "fees: 0 rows written, 2 unchanged\n");
}

#[test]
fn codes_keep_their_zeros_and_letters() {
    let (user, _node) = lone();
    user.save("first.csv", "id,city,postalCode\na,Bonn,53111\nb,Kiel,24103\n");
    user.save("second.csv", "id,city,postalCode\nc,Dresden,01067\n");
    assert_says(&user.ok("dgt container import sites first.csv --create"), "postalcode STRING");
    user.ok("dgt container import sites second.csv");
    assert_says(&user.ok("dgt container export sites"), "\nc,Dresden,01067\n");

    user.ok("dgt container create agents 'id STRING PRIMARY KEY, grade LONG'");
    user.save("agents.csv", "id,grade\nBond,007\n");
    let refusal = user.fails("dgt container import agents agents.csv");
    assert_says(&refusal, "007");
    assert_eq!(user.ok("dgt container export agents"), "id,grade\n");
    run_printed(&user, &refusal, "--drop-zeros grade").ok();
    user.ok("dgt container import typed agents.csv --create --type Grade=LONG");
    for name in ["agents", "typed"] {
        assert_eq!(user.ok(&format!("dgt container export {name}")), "id,grade\nBond,7\n");
    }

    let rows = "1,117996\n2,204512\n3,D42190\n4,310077\n5,F56211\n";
    user.save("spending.csv", format!("id,Supplier\n{rows}"));
    assert_says(&user.ok("dgt container import spending spending.csv --create"), "supplier STRING");
    assert_eq!(user.ok("dgt container export spending"), format!("id,supplier\n{rows}"));
}

#[test]
fn padded_lines_and_nested_json_are_read() {
    let (user, _node) = lone();
    let clean = "id,name,price\n1,Bolt,1.50\n2,Nut,2.50\n3,Washer,0.25\n";
    user.save("padded.csv", clean.replace('\n', &format!("{}\r\n", ",".repeat(16_384 - 3))));
    user.ok("dgt container import parts padded.csv --create");
    assert_eq!(user.ok("dgt container export parts"), clean);
    assert_eq!(user.ok("dgt container import parts padded.csv"), "parts: 0 rows written, 3 unchanged\n");

    let (code, place) = ("urn:epc:id:sgtin:4012345.011111.9876", "urn:epc:id:sgln:4012345.00005.0");
    let event = json!({"id": "E-1", "epcList": [code], "readPoint": {"id": place}});
    user.save("events.json", format!("{event}\n"));
    user.ok("dgt container create events 'id STRING PRIMARY KEY, epclist JSON, readpoint JSON'");
    user.ok("dgt container import events events.json && dgt container import inferred events.json --create");
    for name in ["events", "inferred"] {
        let found = first_row(&user, &format!(r#"SELECT epclist ->> 0, readpoint ->> '"'id'"' FROM {name}"#));
        assert_eq!(found, format!("{code},{place}"), "{name}");
    }
}

#[test]
fn a_hidden_column_an_encoding_and_bad_lines_each_need_their_flag() {
    let (user, _node) = lone();
    user.ok("dgt container create t 'id LONG PRIMARY KEY, town STRING, amount LONG'");
    let hidden = "<cols><col min='3' max='3' hidden='1'/></cols>";
    user.save("hidden.xlsx", workbook_with_columns(hidden, &["id,town,Amount", "1@0,Bonn,1000@0"]));
    let refusal = user.fails("dgt container import t hidden.xlsx");
    assert_says(&refusal, "hidden");
    run_printed(&user, &refusal, "--ignore Amount").ok();
    assert_eq!(user.ok("dgt container export t"), "id,town,amount\n1,Bonn,\n");
    user.ok("dgt container import t hidden.xlsx --map Amount=amount --merge");

    user.save("windows.csv", b"id,town,amount\r\n2,K\xf6ln,5\r\n");
    let refusal = user.fails("dgt container import t windows.csv");
    assert_says_all(&refusal, &["line 2", "UTF-8"]);
    run_printed(&user, &refusal, "--encoding windows-1252").ok();

    user.save("bad.csv", "id,town,amount\n3,Kiel,many\n4,Ulm,7\n");
    user.save("rejects.csv", "the lines of another import\n");
    user.refused("dgt container import t bad.csv --dry-run", "in place of --dry-run");
    let refusal = user.fails("dgt container import t bad.csv");
    let incomplete = run_printed(&user, &refusal, "--rejects rejects-2.csv").failed(5);
    assert_says(&incomplete, "left out 1 row with errors. Correct rejects-2.csv");
    assert_eq!(user.read("rejects-2.csv"), "id,town,amount\n3,Kiel,many");
    assert_eq!(user.ok("dgt container export t"), "id,town,amount\n1,Bonn,1000\n2,Köln,5\n4,Ulm,7\n");
}
