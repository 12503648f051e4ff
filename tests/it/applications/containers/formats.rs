//! Workbooks, JSON and code pages, through the command line.

use std::io::{Cursor, read_to_string};

use tests::user::assert_says;

use crate::applications::containers::common::lone;

#[test]
fn japanese_text_is_not_stored_garbled() {
    let (user, _node) = lone();
    user.ok("dgt container create t 'code STRING PRIMARY KEY, name STRING'");
    user.save("t.csv", b"code,name\r\n13,\x93\x8c\x8b\x9e\x93\x73\r\n");
    user.refused("dgt container import t t.csv", "--encoding");
    assert_eq!(user.ok("dgt container export t"), "code,name\n");
    user.ok("dgt container import t t.csv --encoding shift_jis");
    assert_eq!(user.ok("dgt container export t"), "code,name\n13,東京都\n");
}

#[test]
fn json_lines_are_imported_and_their_rejects_are_json_lines() {
    let (user, _node) = lone();
    user.ok("dgt container create t 'id LONG PRIMARY KEY, price DOUBLE'");
    user.save("t.txt", "{\"id\":1,\"price\":1.200}\n{\"id\":2,\"price\":[1]}\n{\"id\":3}\n");
    user.refused("dgt container import t t.txt", "line 2, price: \"[1]\"");
    user.run("dgt container import t - --rejects bad < t.txt").failed(5);
    assert_eq!(user.ok("dgt container export t"), "id,price\n1,1.2\n3,\n");
    assert_eq!(user.ok("cat bad"), "{\"id\":2,\"price\":[1]}\n");
    user.save("t.parquet", b"PAR1\x15\x04\xc3\xa4\xff");
    user.refused("dgt container import t t.parquet", "this is a Parquet file; convert it to CSV");
}

#[test]
fn a_row_of_column_names_imports_back() {
    let (user, _node) = lone();
    user.ok("dgt container create t 'code STRING PRIMARY KEY, name STRING'");
    user.ok("dgt container put t code=code name=name");
    user.ok("dgt container put t code=Name name=CODE");
    for export in ["export t", "export t -F xlsx", "rows t -F json"] {
        let imported = user.ok(&format!("dgt container {export} | dgt container import t -"));
        assert_eq!(imported, "t: 0 rows written, 2 unchanged\n", "{export}");
    }
}

#[test]
fn csv_has_no_formula_and_an_import_restores_the_text() {
    let (user, _node) = lone();
    user.ok("dgt container create t 'id LONG PRIMARY KEY, note STRING'");
    let exact = "id,note\n1,=1+1\n2,'=1+1\n3,x;@A1\n4,+49 30 123-456\n5,-12.50\n";
    let escaped = "id,note\n1,'=1+1\n2,''=1+1\n3,x;'@A1\n4,+49 30 123-456\n5,-12.50\n";
    user.save("exact.csv", exact);
    assert!(!user.ok("dgt container import t exact.csv --formulas keep 2>&1").contains("apostrophe"));
    let noted = user.ok("dgt container export t | dgt container import t - 2>&1");
    assert_eq!(noted.matches("as in line 2, is taken for the escape of a formula").count(), 1, "{noted}");
    for read in
        ["container export t", "container rows t -F csv", "query -F csv 'SELECT * FROM t ORDER BY id'"]
    {
        assert_eq!(user.ok(&format!("dgt {read}")), escaped, "{read}");
        assert_eq!(user.ok(&format!("dgt {read} --formulas keep")), exact, "{read}");
    }
    assert!(user.ok("dgt container history t 1 -F csv").ends_with(",1,'=1+1\n"));
    for read in ["export t", "rows t -F json"] {
        let imported = user.ok(&format!("dgt container {read} | dgt container import t -"));
        assert_eq!(imported, "t: 0 rows written, 5 unchanged\n", "{read}");
    }
}

#[test]
fn every_export_imports_back_and_a_workbook_keeps_text_as_text() {
    let (user, _node) = lone();
    user.ok("dgt container create t 'id LONG PRIMARY KEY, code STRING, sum DECIMAL(18,3), rate FLOAT, ts TIMESTAMP, paid BOOL, raw BLOB'");
    user.ok("dgt container put t id=1 code==1+1 sum=1.234 rate=0.1 ts=2024-03-01T14:05:00.123Z paid=true raw=0012");
    user.ok(
        "dgt container put t id=9007199254740993 code=007 sum=999999999999999.999 ts=1850-01-01T00:00:00Z",
    );
    user.ok("dgt container put t id=3 code=3,50 rate=1.234");
    user.ok("dgt container export t -o t.csv && dgt container export t -o t.xlsx && dgt container rows t -F json > t.json");
    for file in ["t.csv", "t.xlsx", "t.json"] {
        assert_eq!(
            user.ok(&format!("dgt container import t {file}")),
            "t: 0 rows written, 3 unchanged\n",
            "{file}"
        );
    }
    user.refused("dgt container export t -o t.xlsx", "t.xlsx already exists");

    let workbook = user.command("cat t.xlsx").output().unwrap().stdout;
    let mut zip = zip::ZipArchive::new(Cursor::new(workbook)).unwrap();
    let sheet = read_to_string(zip.by_name("xl/worksheets/sheet1.xml").unwrap()).unwrap();
    for cell in
        ["<t>=1+1</t>", "<t>007</t>", "<t>9007199254740993</t>", "<t>999999999999999.999</t>", "<v>1.234</v>"]
    {
        assert_says(&sheet, cell);
    }
}
