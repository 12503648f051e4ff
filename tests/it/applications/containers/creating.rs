//! From a file to a table in one command, and files that must not be imported as they are.

use tests::user::assert_says;

use crate::applications::containers::common::lone;

#[test]
fn a_file_without_a_key_becomes_a_table_once() {
    let (user, node) = lone();
    let march =
        "Kontoauszug\n\nDatum;From;Größe;Betrag\n31.03.2024;007;3;1.234,50 €\n31.03.2024;007;3;1.234,50 €\n";
    user.save("march.csv", march);
    user.save("bad.csv", format!("{march}01.04.2024;008;3;fünf\n"));
    user.save("april.csv", "Datum;From;Größe;Betrag\n30.04.2024;008;4;5,00-\n");
    let columns = "row_no LONG, datum TIMESTAMP, from STRING, groesse LONG, betrag DECIMAL(18,2), PRIMARY KEY (row_no)\n";
    let head = node.client().head();
    assert_eq!(user.ok("dgt container import t march.csv --create --dry-run"), columns);
    user.refused(
        "dgt container import t bad.csv --create",
        "betrag looks like a DECIMAL(18,2), except for \"fünf\" in line 6",
    );
    user.refused("dgt container import t march.csv", "--create");
    assert_eq!(node.client().head(), head);

    let ran = user.run("dgt container import t march.csv --create");
    assert_says(&ran.stderr, "the heading \"Größe\" becomes the column groesse");
    assert_eq!(ran.ok(), format!("{columns}t: created\nt: 2 rows written\n"));
    // This is what an interruption leaves.
    user.ok("dgt container delete t 1");
    assert_says(&user.ok("dgt container import t march.csv --create"), "t: 1 row written, 1 unchanged\n");

    let head = node.client().head();
    user.refused("dgt container import t april.csv", "--first-row 3");
    user.refused("dgt container import t april.csv --create", "--first-row 3");
    assert_eq!(
        user.ok("dgt container import t april.csv --first-row 3 --dry-run"),
        "t: 1 row would be written\n"
    );
    assert_eq!(node.client().head(), head);
    user.ok("dgt container import t april.csv --first-row 3");
    assert_eq!(
        user.ok("dgt container export t"),
        "row_no,datum,from,groesse,betrag\n1,2024-03-31T00:00:00.000Z,007,3,1234.50\n\
         2,2024-03-31T00:00:00.000Z,007,3,1234.50\n3,2024-04-30T00:00:00.000Z,008,4,-5.00\n"
    );

    user.ok(r#"dgt container create u "$(dgt container import u march.csv --create --dry-run)""#);
    assert_eq!(user.ok("dgt container import u march.csv"), "u: 2 rows written\n");
}

#[test]
fn a_doubtful_number_or_date_writes_nothing() {
    let (user, node) = lone();
    user.ok("dgt container create t 'id LONG PRIMARY KEY, qty DOUBLE, price DOUBLE, ts TIMESTAMP'");
    let head = node.client().head();
    for (file, flag) in [
        ("id;price\n1;1,200\n2;3,400\n3;15,000\n4;2.5\n", "--decimal comma"),
        ("id;ts\n1;01.02.2024\n2;01.03.2024\n3;01.04.2024\n4;01.13.2024\n", "--dates dmy"),
        ("id,qty\n1,N/A\n", "--null 'N/A'"),
        ("id,Größe,Farbe\n1,2,3\n", "--ignore 'Größe' --ignore Farbe"),
        ("id,qty,price\n1,1.200,\"3,50\"\n", "--decimal comma"),
    ] {
        user.save("t.csv", file);
        user.refused("dgt container import t t.csv", flag);
    }
    assert_eq!(node.client().head(), head);
    user.ok("dgt container import t t.csv --decimal comma");
    assert_eq!(user.ok("dgt container export t"), "id,qty,price,ts\n1,1200.0,3.5,\n");
}

#[test]
fn a_second_header_or_a_total_writes_nothing() {
    let (user, _node) = lone();
    user.ok("dgt container create t 'code STRING PRIMARY KEY, name STRING'");
    for (file, flags) in [
        ("code,name,remark\na,Leeds,old\nb,York,old\n\ncode,name\nc,Bath\n", "--ignore remark"),
        ("\u{feff}code,name\na,Leeds\n\u{feff}code,name\nb,York\n", ""),
        ("code,name\na,Leeds\n", "--columns code,name"),
    ] {
        user.save("t.csv", file);
        user.refused(&format!("dgt container import t t.csv {flags}"), "header");
    }
    user.save("t.csv", "code,name\na,3\nTotal,3\n");
    user.refused("dgt container import t t.csv", "--totals skip");
    assert_eq!(user.ok("dgt container export t"), "code,name\n");
}

#[test]
fn readings_are_imported_across_the_clock_change() {
    let (user, _node) = lone();
    user.ok("dgt container create t 'ts TIMESTAMP PRIMARY KEY, price LONG'");
    user.save(
        "t.csv",
        "ts;price\n27.10.2024 01:00;1\n27.10.2024 02:00;2\n27.10.2024 02:00;3\n27.10.2024 03:00;4\n",
    );
    user.refused("dgt container import t t.csv --timezone Europe/Berlin", "--times-in-order");
    user.ok("dgt container import t t.csv --timezone Europe/Berlin --times-in-order");
    assert_says(
        &user.ok("dgt container export t"),
        "2024-10-27T00:00:00.000Z,2\n2024-10-27T01:00:00.000Z,3\n",
    );
}

#[test]
fn the_files_of_banks_are_split_where_they_mean_it() {
    let (user, _node) = lone();
    user.save(
        "tabs.csv",
        "Text,Amount,Ccy\nSHOP,\"-1.00\"\t,HKD\nPAY,\"2,500.00\"\t,HKD\nRENT,\"-9.00\"\t,HKD\n",
    );
    user.save("ends.csv", "Text,Amount,Ccy\nSHOP,-1.00,HKD,\nPAY,2500.00,HKD,\nRENT,-9.00,HKD,\n");
    user.save("bare.csv", "SHOP;-1,00;HKD\nPAY;2500,00;HKD\nRENT;-9,00;HKD\n");
    user.refused("dgt container import bare bare.csv --create", "add --columns NAMES");
    for (name, flags) in [("tabs", ""), ("ends", ""), ("bare", "--columns text,amount,ccy")] {
        user.ok(&format!("dgt container import {name} {name}.csv --create {flags}"));
        assert_eq!(
            user.ok(&format!("dgt container export {name}")),
            "row_no,text,amount,ccy\n1,SHOP,-1.00,HKD\n2,PAY,2500.00,HKD\n3,RENT,-9.00,HKD\n"
        );
    }
}

#[test]
fn a_doubtful_separator_must_be_named() {
    let (user, _node) = lone();
    user.save("t.csv", "a,b;c\nd,e;f\n");
    let import = "dgt container import t t.csv --create --columns x,y";
    user.refused(import, "the file seems to have commas between its cells");
    user.ok(&format!("{import} --separator comma"));
    assert_eq!(user.ok("dgt container export t"), "row_no,x,y\n1,a,b;c\n2,d,e;f\n");
    user.ok("dgt container import u t.csv --create --columns x,y --separator ';'");
    assert_eq!(user.ok("dgt container export u"), "row_no,x,y\n1,\"a,b\",c\n2,\"d,e\",f\n");
}
