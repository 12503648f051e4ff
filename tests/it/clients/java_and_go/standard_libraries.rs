//! Programs that use only their language's usual encoders, clock and JSON library write an invoice once, and read it
//! from a stream.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::json;
use tests::front;
use tests::gateway::Gateway;
use tests::node::Home;
use tests::tools;
use tests::user::User;

use super::{GSON, JAVA, source, with_go, with_java};

const ID: &str = "RE 2027/1#2+ü";
const ENCODED_ID: &str = "RE%202027%2F1%232%2B%C3%BC";

/// A proxy that passes the first request on, and closes the connection in place of the response.
fn losing_first_response(gateway: String) -> String {
    let is_first = AtomicBool::new(true);
    front::serve_at("127.0.0.1:0", move |request, program| {
        if is_first.swap(false, Ordering::SeqCst) {
            request.pipe(&gateway, io::sink())
        } else {
            request.pipe(&gateway, program)
        }
    })
}

/// Runs `command` in a folder that has the program's `file`.
fn writes_once_and_reads_back(equip: fn(User) -> User, file: &str, command: &str) {
    let node = Home::new().start();
    let user = equip(node.operator());
    user.copy(source(&format!("standard_libraries/{file}")), file);
    user.ok("dgt keygen app --key-dir .
        dgt container create invoices 'id STRING PRIMARY KEY, issued TIMESTAMP, total DECIMAL(12,2), units LONG' \
            --key app.priv");
    let gateway = Gateway::start(&user, &[node.client().url()], "--key app.priv --container invoices");
    let app = gateway.app();

    let program = user.with("URL", losing_first_response(gateway.url())).with("TOKEN", app.token());
    let report: serde_json::Value =
        serde_json::from_str(&program.with("TZ", "Asia/Kolkata").ok(command)).unwrap();
    // The first is the retry with the key in the body, and the second has the key in the URL.
    assert_eq!(report["outcomes"], json!(["already_done", "already_done"]));
    let row = &report["row"];
    assert_eq!(
        [&row["id"], &row["total"], &row["units"]],
        [&json!(ID), &json!("12000000.00"), &json!(12_000_000)]
    );
    let issued: jiff::Timestamp = row["issued"].as_str().unwrap().parse().unwrap();
    assert_eq!(report["sent_ms"], issued.as_millisecond());

    assert_eq!(app.get(&format!("/writes?key={ENCODED_ID}")).json()["outcome"], "already_done");
    let changes = node.client().get("/containers/invoices/changes?from=0");
    let puts = changes["data"].as_array().unwrap().iter().filter(|change| change["kind"] == "put");
    assert_eq!(puts.map(|change| &change["row"]).collect::<Vec<_>>(), [row]);
    let transactions = node.client().get("/transactions?limit=1000");
    let all = transactions["data"].as_array().unwrap().iter();
    assert_eq!(all.filter(|found| found["header"]["family_name"] == "dgt_request").count(), 1);
}

#[test]
#[ignore = "needs a JDK and Gson"]
fn java_writes_an_id_a_time_and_a_number_once_and_reads_them_from_a_stream() {
    writes_once_and_reads_back(with_java, "Invoice.java", &format!("{JAVA} -cp {GSON} Invoice.java"));
}

#[test]
#[ignore = "needs Python"]
fn python_writes_an_id_a_time_and_a_number_once_and_reads_them_from_a_stream() {
    let with_python = |user: User| user.with_programs(tools::installed("python-client/bin"));
    writes_once_and_reads_back(with_python, "invoice.py", "python -I -S invoice.py");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Go"]
    fn go_writes_an_id_a_time_and_a_number_once_and_reads_them_from_a_stream() {
        writes_once_and_reads_back(with_go, "invoice.go", "go run invoice.go");
    }
}
