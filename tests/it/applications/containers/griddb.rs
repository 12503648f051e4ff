//! Importing GridDB's exports.

use serde_json::{Value, json};
use tests::node::Node;
use tests::user::{User, assert_says};

use crate::applications::containers::common::{lone, run_printed};

fn start() -> (User, Node) {
    let (user, node) = lone();
    user.ok("mkdir out");
    (user, node)
}

/// Saves a container in the folder `out`. `columns` has the form `name:type,name:type`.
fn export(user: &User, name: &str, columns: &str, key: &[&str], rows: &str) {
    let column =
        |text: &str| text.split_once(':').map(|(name, kind)| json!({"columnName": name, "type": kind}));
    let properties = json!({
        "version": "5.6.0", "database": "public", "container": name, "containerFile": format!("public.{name}.csv"),
        "columnSet": columns.split(',').map(column).collect::<Value>(), "rowKeySet": key,
        "indexSet": [{"columnNames": ["XMIN"]}],
    });
    user.save(&format!("out/public.{name}_properties.json"), properties.to_string());
    user.save(&format!("out/public.{name}.csv"), format!("\"$\",\"public.{name}\"\n{rows}"));
}

#[test]
fn several_containers_are_checked_and_imported_by_one_command() {
    let (user, node) = start();
    export(&user, "a", "id:long", &["id"], "1\n");
    export(&user, "b", "id:long", &["id"], "2\nx\n");
    let entries =
        ["a", "b"].map(|name| json!({"name": name, "metafile": format!("public.{name}_properties.json")}));
    user.save("out/gs_export.json", json!({"container": entries}).to_string());
    user.save("out/gs_export_acl.json", "{}");
    let head = node.client().head();
    user.refused("dgt container import out", "public.b.csv: line 3, id");
    user.refused("dgt container import one out", "several containers");
    user.refused("dgt container import out --map-container a=B", "both have rows for b");
    for lost in ["public.b.csv", "public.b_properties.json"] {
        user.ok(&format!("mv out/{lost} ."));
        user.refused("dgt container import out --rejects bad.csv", lost);
        user.ok(&format!("mv {lost} out"));
    }
    assert_eq!(node.client().head(), head);

    let ran = user.run("dgt container import out --rejects bad.csv");
    assert_eq!(ran.stdout, "a: created\na: 1 row written\nb: created\nb: 1 row written, 1 bad\n");
    ran.failed(5);
    assert_eq!(user.ok("cat bad.csv"), "x\n");
    export(&user, "b", "id:long", &["id"], "2\n");
    for files in ["gs_export.json", "*_properties.json", "*.json", "."] {
        let output = user.ok(&format!("cd out && dgt container import {files}"));
        assert_eq!(output, "a: 0 rows written, 1 unchanged\nb: 0 rows written, 1 unchanged\n", "{files}");
    }
    user.save("out/gs_export.json", r#"{"container": [{"metafile": "../other_properties.json"}]}"#);
    user.refused("dgt container import out", "is not a file in the export's folder");
}

#[test]
fn a_later_export_changes_rows_only_with_a_flag() {
    let (user, node) = start();
    export(&user, "b", "id:long,v:long", &["id"], "1,10\n");
    user.ok("dgt container import out");
    export(&user, "a", "id:long", &["id"], "1\n");
    export(&user, "b", "id:long,v:long", &["id"], "1,11\n2,20\n");
    let head = node.client().head();
    let refusal = user.run("dgt container import out").failed(2);
    assert_says(&refusal, "1 line conflicts with a stored row of b");
    assert_eq!(node.client().head(), head);
    run_printed(&user, &refusal, "--merge").ok();
    assert_eq!(user.ok("dgt container export b"), "id,v\n1,11\n2,20\n");

    export(&user, "b", "id:long,v:long", &["id"], "1,12\n");
    user.ok("dgt container import out --replace");
    assert_eq!(user.ok("dgt container export b"), "id,v\n1,12\n2,20\n");
}

#[test]
fn names_and_values_that_the_ledger_lacks_have_flags() {
    let (user, _node) = start();
    let rows = "1,NaN,\"1.5,Infinity\",NaN\n2,-Infinity,NaN,x\n";
    export(&user, "_probe", "_v:long,xmin:double,list:double[],text:string", &["_v"], rows);
    let mut command = "dgt container import out".to_owned();
    user.refused(&command, "add --map _v=NAME");
    for (advice, flags) in [
        ("add --map xmin=NAME", "--map _v=v --map xmin=low"),
        ("--map-container _probe=NAME", "--map-container _probe=probe"),
        ("add --null NaN", "--null NaN"),
        ("add --null -Infinity", "--null Infinity --null -Infinity"),
    ] {
        user.refused(&command, advice);
        command = format!("{command} {flags}");
    }
    user.refused(&format!("{command} --map typo=x"), "the export has no column typo");
    user.refused(&format!("{command} --ignore text"), "only --null and --map");
    user.ok(&command);
    assert_eq!(
        user.ok("dgt container export probe"),
        "v,low,list,text\n1,,\"[1.5,null]\",NaN\n2,,[null],x\n"
    );
    assert_says(&user.ok("dgt container show probe"), "low DOUBLE, indexed");
}

#[test]
fn a_row_whose_only_value_is_null_is_kept() {
    let (user, _node) = start();
    export(&user, "a", "v:long", &[], "7\n\n8\n\n");
    user.ok("dgt container import out/public.a_properties.json");
    assert_eq!(user.ok("dgt container export a"), "v,row_no\n7,1\n,2\n8,3\n,4\n");
}

#[test]
fn a_name_alone_does_not_make_a_file_an_export() {
    let (user, _node) = start();
    user.ok("dgt container create houses 'id LONG PRIMARY KEY'");
    user.save("rented_properties.json", r#"[{"id": 1}]"#);
    assert_eq!(user.ok("dgt container import houses rented_properties.json"), "houses: 1 row written\n");
}

#[test]
fn truncating_times_does_not_merge_readings() {
    let (user, _node) = start();
    let rows = ["100", "1", "900"].map(|micros| format!("2024-01-01T00:00:00.001{micros}Z,5\n")).concat();
    export(&user, "a", "ts:timestamp(6),v:long", &["ts"], &rows);
    user.save("a.csv", format!("ts,v\n{rows}"));
    let collision = "line 4: the time in line 2 differs from this row's time by less than a millisecond";
    let import = "dgt container import out/public.a_properties.json --truncate-times";
    user.refused(import, collision);
    let ran = user.run(&format!("{import} --rejects bad.csv"));
    assert_says(&ran.stdout, "1 row written, 1 repeated in the file, 1 bad");
    ran.failed(5);
    user.refused("dgt container import a a.csv --truncate-times", collision);
}
