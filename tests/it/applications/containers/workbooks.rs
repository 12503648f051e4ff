//! Workbooks with formatted cells, read as they are shown or plainly.

use std::io::{Cursor, Write as _};

use tests::user::{assert_says, assert_says_all};

use crate::applications::containers::common::lone;

/// A workbook with these lines of CSV. A cell such as `7@"No. "0` is a number with its format, and
/// `3=SUM(A1:A2)` a sum with its saved result.
pub(super) fn workbook(lines: &[&str]) -> Vec<u8> {
    workbook_with_columns("", lines)
}

/// `columns` is the sheet's element `cols`.
pub(super) fn workbook_with_columns(columns: &str, lines: &[&str]) -> Vec<u8> {
    let (mut formats, mut styles, mut sheet) = (String::new(), String::new(), String::new());
    let mut count = 0;
    for line in lines {
        sheet += "<row>";
        for cell in line.split(',') {
            if let Some((result, formula)) = cell.split_once("=SUM") {
                sheet += &format!("<c><f>SUM{formula}</f><v>{result}</v></c>");
                continue;
            }
            let Some((number, format)) = cell.split_once('@') else {
                sheet += &format!(r#"<c t="str"><v>{cell}</v></c>"#);
                continue;
            };
            count += 1;
            formats += &format!("<numFmt numFmtId='{}' formatCode='{format}'/>", 200 + count);
            styles += &format!("<xf numFmtId='{}'/>", 200 + count);
            sheet += &format!("<c s='{count}'><v>{number}</v></c>");
        }
        sheet += "</row>";
    }
    let link = |kind: &str, target: &str| {
        format!(
            "<Relationships><Relationship Id='r' Type='x/relationships/{kind}' Target='{target}'/></Relationships>"
        )
    };
    let styles = format!("<numFmts>{formats}</numFmts><cellXfs><xf numFmtId='0'/>{styles}</cellXfs>");
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in [
        ("_rels/.rels", link("officeDocument", "workbook.xml")),
        ("_rels/workbook.xml.rels", link("worksheet", "sheet.xml")),
        ("workbook.xml", "<workbook><sheet name='s' id='r'/></workbook>".to_owned()),
        ("styles.xml", format!("<styleSheet>{styles}</styleSheet>")),
        ("sheet.xml", format!("<worksheet>{columns}<sheetData>{sheet}</sheetData></worksheet>")),
    ] {
        zip.start_file(name, zip::write::SimpleFileOptions::default()).unwrap();
        zip.write_all(content.as_bytes()).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

#[test]
fn a_row_is_not_stored_again_under_the_key_that_its_cell_shows() {
    let (user, _node) = lone();
    user.save("t.xlsx", workbook(&["id,total", r#"1001@"INV-"0,100"#, r#"1002@"INV-"0,250"#]));
    user.ok("for name in old new; do dgt container create $name 'id STRING PRIMARY KEY, total LONG'; done");
    user.ok("dgt container put old id=1002 total=200");
    let refusal = user.fails("dgt container import old t.xlsx");
    assert_says_all(&refusal, &["line 3 would be stored twice", "--cells plain"]);
    user.ok("dgt container import old t.xlsx --cells plain --merge");
    assert_eq!(user.ok("dgt container export old"), "id,total\n1001,100\n1002,250\n");

    assert_says(&user.ok("dgt container import new t.xlsx 2>&1"), "2 rows written");
    assert_eq!(user.ok("dgt container import new t.xlsx 2>&1"), "new: 0 rows written, 2 unchanged\n");
    assert_eq!(user.ok("dgt container export new"), "id,total\nINV-1001,100\nINV-1002,250\n");
}

#[test]
fn amounts_in_several_currencies_need_a_column_for_the_currency() {
    let (user, _node) = lone();
    user.save(
        "t.xlsx",
        workbook(&["id,currency,amount", r#"1,USD,100.5@"$"0.00"#, r#"2,EUR,20.25@0.00" €""#]),
    );
    user.ok("dgt container create t 'id LONG PRIMARY KEY, currency STRING, amount DECIMAL(12,2)'");
    assert_eq!(user.ok("dgt container import t t.xlsx 2>&1"), "t: 2 rows written\n");
    assert_eq!(user.ok("dgt container export t"), "id,currency,amount\n1,USD,100.50\n2,EUR,20.25\n");
    let refusal = user.fails("dgt container import u t.xlsx --create --ignore currency");
    assert_says_all(&refusal, &["column amount:", "different currencies"]);
}

#[test]
fn the_plain_reading_is_suggested_where_only_it_can_be_imported() {
    let (user, _node) = lone();
    for (name, columns, flags, line, row) in [
        ("inferred", "id LONG PRIMARY KEY, v LONG", "--create", r#"1@"No. "0,5@0" €""#, "1,5"),
        ("signed", "id LONG PRIMARY KEY, v LONG", "", "1,-5@0;0", "1,-5"),
        ("coded", "id LONG PRIMARY KEY, v LONG", "", r"1,5551234@###\-####", "1,5551234"),
        ("fixed", "id LONG PRIMARY KEY, v STRING", "", r#"2,7@0" kg""#, "2,7"),
    ] {
        user.ok(&format!("dgt container create {name} '{columns}' --insert-only"));
        user.ok(&format!("dgt container put {name} id=2 v=7"));
        user.save("t.xlsx", workbook(&["id,v", line]));
        let import = format!("dgt container import {name} t.xlsx {flags}");
        user.refused(&import, "add --cells plain");
        user.ok(&format!("{import} --cells plain"));
        assert_says(&user.ok(&format!("dgt container export {name}")), &format!("\n{row}\n"));
    }
}
