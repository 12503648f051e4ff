//! Tests of the less common forms of GridDB exports.

use std::fs::write;
use std::path::Path;

use import::{CsvOptions, GridDbTable, ImportError};
use serde_json::{Value, json};

use crate::{assert_says, describe};

fn collection(name: &str, kind: &str) -> Value {
    let columns = json!([{"columnName": "a", "type": "STRING"}, {"columnName": "b", "type": kind}]);
    json!({"container": name, "containerFile": "all.csv", "rowKeyAssigned": true, "columnSet": columns})
}

fn rows(folder: &Path, properties: &Value) -> Result<Vec<String>, ImportError> {
    let mut rows = Vec::new();
    for table in GridDbTable::parse_all(&properties.to_string(), &[])? {
        table.read::<ImportError>(folder, &CsvOptions::default(), |_, row| {
            rows.push(format!("{} {}", table.name, describe(&table.schema, row)));
            Ok(())
        })?;
    }
    Ok(rows)
}

#[test]
fn containers_share_a_file_and_rows_may_look_like_headers() {
    let folder = tempfile::tempdir().unwrap();
    let csv = "$,public.signs\n#a comment\n#,hash\n$,dollar\n%,@STRING:long\n$,plant.signs\nx,@STRING_ARRAY:list\n,\n";
    for (name, text) in [("all.csv", csv), ("long", "per\r\ncent"), ("list", "\"a,b\",\"c\"\n")] {
        write(folder.path().join(name), text).unwrap();
    }
    let mut keyless = collection("signs", "string[]");
    (keyless["database"], keyless["rowKeyAssigned"]) = ("plant".into(), false.into());
    assert_eq!(
        rows(folder.path(), &json!([collection("signs", "string"), keyless])).unwrap(),
        [
            "signs #|hash",
            "signs $|dollar",
            "signs %|per\r\ncent",
            r#"plant.signs x|["a,b","c"]|1"#,
            "plant.signs NULL|NULL|2"
        ]
    );
    assert_says(
        &rows(folder.path(), &collection("sign", "string")).unwrap_err().to_string(),
        "starts the rows",
    );
}

#[test]
fn an_export_cannot_name_files_outside_its_folder() {
    let [folder, other] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let private = other.path().join("private");
    write(&private, "x").unwrap();
    std::os::unix::fs::symlink(&private, folder.path().join("link")).unwrap();
    for name in [private.to_str().unwrap(), "link"] {
        write(folder.path().join("all.csv"), format!("$,c\n1,@BLOB:{name}\n")).unwrap();
        assert_says(
            &rows(folder.path(), &collection("c", "blob")).unwrap()[0],
            "not a regular file in the export's",
        );
    }
}

#[test]
fn a_time_series_keeps_its_expiry_and_may_have_a_file_per_day() {
    let folder = tempfile::tempdir().unwrap();
    let intervals = [1, 2].map(|day| {
        let text =
            format!("$,public.t_2024-01-0{day}_2024-01-0{}\n2024-01-0{day}T09:00:00.000+0900\n", day + 1);
        write(folder.path().join(day.to_string()), text).unwrap();
        json!({"containerFile": day.to_string()})
    });
    let mut series = json!({
        "container": "t", "containerType": "timeSeries", "columnSet": [{"columnName": "ts", "type": "timestamp(6)"}],
        "expirationTime": 2, "expirationTimeUnit": "HOUR", "timeIntervalInfo": intervals,
    });
    assert_eq!(GridDbTable::parse_all(&series.to_string(), &[]).unwrap()[0].options.keep_ms, Some(7_200_000));
    assert_eq!(
        rows(folder.path(), &series).unwrap(),
        ["t 2024-01-01T00:00:00.000Z", "t 2024-01-02T00:00:00.000Z"]
    );
    series["containerFileType"] = "binary".into();
    assert_says(&rows(folder.path(), &series).unwrap_err().to_string(), "export it as CSV");
}

#[test]
fn an_empty_line_is_a_row_if_the_only_column_can_be_null() {
    let folder = tempfile::tempdir().unwrap();
    let mut properties = json!({"container": "c", "containerFile": "c.csv", "columnSet": [{"columnName": "a", "type": "long"}]});
    for ending in ["\n", "\r\n", "\r"] {
        write(folder.path().join("c.csv"), ["", "$,c", "", "7", "", "", "8", "", ""].join(ending)).unwrap();
        assert_eq!(
            rows(folder.path(), &properties).unwrap(),
            ["c NULL|1", "c 7|2", "c NULL|3", "c NULL|4", "c 8|5", "c NULL|6"]
        );
    }
    properties["rowKeyAssigned"] = true.into();
    assert_eq!(rows(folder.path(), &properties).unwrap(), ["c 7", "c 8"]);
}
