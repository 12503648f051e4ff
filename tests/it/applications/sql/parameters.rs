//! The ways of a parameter and its type to the node: the body, the Rust library and `dgt query`.

use dgt_client::api::ResultSet;
use dgt_client::{Client, Request, SqlParameter};
use serde_json::json;
use tests::node::Home;
use tests::user::assert_says;

use super::filled;

#[test]
fn parameters_arrive_with_their_types() {
    let home = Home::new();
    let node = filled(&home);
    let client = Client::new(node.client().url()).unwrap();

    let time = SqlParameter::Timestamp("2024-12-31T15:05:00+01:00".to_owned());
    let parameters = [SqlParameter::Untyped(json!("0a")), time.clone(), SqlParameter::Blob(vec![10])];
    let result = client.typed_query("SELECT length(?), ?, length(?)", &parameters).unwrap();
    assert_eq!(json!(result.rows), json!([[2, "2024-12-31T14:05:00.000Z", 1]]));
    let refusal = |sql, parameter| client.typed_query(sql, &[parameter]).unwrap_err().to_string();
    assert_says(&refusal("SELECT lower('2025') > ?", time), "TIMESTAMP");
    assert_says(&refusal("SELECT ?", SqlParameter::Double(f64::NAN)), "NaN");

    let body =
        json!({"sql": "SELECT length(?), length(?)", "parameters": ["0a", "0a"], "types": [null, "BLOB"]});
    let request = Request::post("/query", &body);
    assert_eq!(client.call::<ResultSet>(&request).unwrap().rows, [[2, 1]]);
    let twice = client.call::<ResultSet>(&request.query("types", ",BLOB")).unwrap_err();
    assert_says(&twice.to_string(), "in the body or in the URL");

    // `curl -d` joins the lines of a file, so that the comment would hide the condition.
    let user = node.user().with("URL", node.client().url());
    user.save("report.sql", "SELECT '--' AS n -- none\nWHERE false\n");
    let curl = |data: &str| user.ok(&format!("curl -s -H 'Accept: text/csv' {data} $URL/query"));
    assert_says(&curl("-d @report.sql"), "--data-binary");
    assert_eq!(curl("--data-binary @report.sql"), "\"n\"\n");
    assert_eq!(curl("-d \"SELECT '--' AS n\""), "\"n\"\n\"--\"\n");

    let sql = "SELECT lower('4012345111118') = ? AS gtin, 30 = ? AS number, ? IS NULL AS absent, ? AS word";
    let command = r#"dgt query -F csv "$SQL" -p 4012345111118 -p 30 -p null -p '"null"'"#;
    assert_eq!(
        node.user().with("SQL", sql).run(command).ok(),
        "gtin,number,absent,word\ntrue,true,true,null\n"
    );
    node.stop();
}
