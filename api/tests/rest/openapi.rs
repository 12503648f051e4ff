//! Checks that the OpenAPI description matches its golden copy and the actual responses.

use std::collections::BTreeSet;
use std::path::Path;

use dgt_api_types::ErrorKind;
use ledger_types::Batch;
use serde_json::Value;
use txfamilies::dec::AccountId;

use crate::client::send;
use crate::epochs::in_epoch_3;
use crate::node::Node;
use crate::schema::check;
use crate::signing::{address, batch};

/// These routes never finish their response, and have their own tests.
const STREAMS: [&str; 3] = ["/events", "/live", "/subscriptions"];

/// Run with `DGT_BLESS=1` to update the golden copy. Review the diff before you commit it.
#[tokio::test]
async fn the_description_matches_the_golden_copy() {
    let golden = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden/openapi.json");
    let answer = Node::start().await.get("/openapi.json").await;
    assert_eq!(answer.status, 200);
    let found = format!("{}\n", answer.body);
    if std::env::var_os("DGT_BLESS").is_some() {
        std::fs::create_dir_all(golden.parent().unwrap()).unwrap();
        std::fs::write(&golden, &found).unwrap();
    }
    let agreed = std::fs::read_to_string(&golden).unwrap_or_default();
    assert!(
        found == agreed,
        "the OpenAPI description has changed: run with DGT_BLESS=1 to update {}",
        golden.display()
    );
}

#[tokio::test]
async fn every_get_response_matches_its_schema() {
    let node = in_epoch_3(api::ApiLimits::default()).await;
    let batch = batch(1, &[format!("{} x", address(1)), address(2)]);
    node.commit_all(&[&batch]).await;
    let mut document = node.get("/openapi.json").await.json();
    // This node has no coin, containers or private store. The tests `money`, `containers` and `private_columns` cover them.
    document["paths"].as_object_mut().unwrap().retain(|path, _| {
        !["/dec", "/containers/", "/private/"].iter().any(|prefix| path.starts_with(prefix))
    });
    let mut checked = 0;
    for (path, item) in document["paths"].as_object().unwrap() {
        let Some(get) = item.get("get") else { continue };
        let url = example(&node, &batch, path);
        for url in [url.clone(), format!("{url}?proof=true")] {
            if STREAMS.contains(&path.as_str())
                || (url.ends_with("?proof=true") && path != "/state/{address}")
            {
                continue;
            }
            let answer = node.get(&url).await;
            let content = get["responses"][answer.status.to_string()]["content"].as_object();
            let (media, described) =
                content.unwrap_or_else(|| panic!("{url}: {answer:?}")).iter().next().unwrap();
            assert_eq!(answer.status, 200, "{url}");
            let charset = if media == "application/octet-stream" { "" } else { ";" };
            assert!(
                answer.head.contains(&format!("content-type: {media}{charset}")),
                "{url}: {}",
                answer.head
            );
            if media == "application/json" {
                check(&document, &described["schema"], &answer.json(), &url);
            }
            checked += 1;
        }
    }
    // `/state/{address}` is requested twice: with and without a proof.
    let gets =
        document["paths"].as_object().unwrap().values().filter(|item| item.get("get").is_some()).count();
    assert_eq!(checked, gets - STREAMS.len() + 1);
    let missing = node.get("/blocks/a").await;
    let described = &document["paths"]["/blocks/{id}"]["get"]["responses"]["400"]["content"]["application/json"]
        ["schema"];
    check(&document, described, &missing.json(), "/blocks/a");
}

#[tokio::test]
async fn the_documentation_page_is_self_contained() {
    let answer = Node::start().await.get("/docs").await;
    assert_eq!(answer.status, 200);
    assert!(answer.head.contains("content-security-policy: default-src 'none'"), "{}", answer.head);
    assert!(
        !answer.body.contains("http://") && !answer.body.contains("https://"),
        "the page must not refer to another site"
    );
}

/// Handlers read their parameters by name, because each has its own order of errors. This ties them to the description.
#[tokio::test]
async fn a_route_reads_the_parameters_that_are_described_and_no_others() {
    let node = in_epoch_3(api::ApiLimits::default()).await;
    let batch = batch(1, &[format!("{} x", address(1))]);
    node.commit_all(&[&batch]).await;
    let document = node.get("/openapi.json").await.json();
    let paths = document["paths"].as_object().unwrap().iter();
    let operations: Vec<_> = paths
        .flat_map(|(path, item)| item.as_object().unwrap().iter().map(move |it| (path.as_str(), it.0, it.1)))
        .filter(|(path, ..)| !STREAMS.contains(path))
        .collect();
    let names: BTreeSet<_> = operations.iter().flat_map(|(.., operation)| parameters(operation)).collect();
    let mut exceptions = Vec::new();
    for (path, method, operation) in operations {
        let url = example(&node, &batch, path);
        let (url, query) = url.split_once('?').unwrap_or((&url, ""));
        // Where a proof is optional, `from_epoch` matters only with it.
        let proof = if parameters(operation).any(|name| name == "proof") { "&proof=true" } else { "" };
        let ask = async |first: &str| {
            let url = format!("{url}?{first}&{query}{proof}");
            let answer = send(node.address, &method.to_uppercase(), &url, "", b"").await;
            let json: Value = serde_json::from_str(&answer.body).unwrap_or_default();
            // The links are left out, because they repeat every parameter.
            (
                answer.status,
                json["error"]["code"].as_u64(),
                [&json["data"], &json["paging"]["start"]].map(Value::clone),
            )
        };
        let usual = ask("").await;
        for &name in &names {
            let answer = ask(&format!("{name}=!")).await;
            let is_refused = answer.1 != usual.1;
            let is_described = parameters(operation).any(|described| described == name);
            if is_described && is_refused {
                let described =
                    operation["responses"][answer.0.to_string()]["description"].as_str().unwrap_or_default();
                let code = format!("{} ", answer.1.unwrap());
                assert!(described.split("; ").any(|it| it.starts_with(&code)), "{path} {name}: {code}");
            }
            // Any value of these is valid, every read accepts `after`, and every route `seen`.
            if is_described
                && answer == usual
                && !["wait", "verdict", "receipts", "resumable", "quorum_time", "usage"].contains(&name)
            {
                exceptions.push(format!("{path} ignores {name}"));
            } else if answer.1 == Some(ErrorKind::ParameterUnknown.code().into()) {
                assert!(!is_described, "{path} should take {name}");
            } else if !is_described && is_refused && !["after", "seen"].contains(&name) {
                exceptions.push(format!("{path} refuses {name}"));
            }
        }
    }
    // This ledger has no row, account or token to start at, no orders and no holders, and histories cannot be reversed.
    let expected = [
        "/containers/{name}/changes ignores complete",
        "/containers/{name}/changes ignores private",
        "/containers/{name}/history ignores key",
        "/containers/{name}/rows ignores complete",
        "/containers/{name}/rows ignores objects",
        "/containers/{name}/rows ignores start",
        "/dec/accounts/{account}/history refuses reverse",
        "/dec/accounts/{account}/history ignores start",
        "/dec/accounts/{account}/statement refuses reverse",
        "/dec/accounts/{account}/statement ignores start",
        "/dec/pending ignores id",
        "/dec/tokens/{token}/holders ignores start",
        "/dec/tokens/{token}/items ignores item",
        "/dec/tokens/{token}/items ignores start",
        "/private/reports ignores copies",
        "/private/reports ignores dropped",
        "/query ignores complete",
        "/query ignores types",
        "/state/{address}/history refuses reverse",
    ];
    assert_eq!(exceptions, expected);
}

#[tokio::test]
async fn our_own_routes_refuse_an_unknown_parameter() {
    let node = Node::start().await;
    for (method, path, name) in [
        ("GET", "/dec/accounts?heda=0", "heda"),
        ("GET", "/network?at=0", "at"),
        ("GET", "/views?head=0", "head"),
        ("GET", "/usage?head=0", "head"),
        ("GET", "/events?start=0", "start"),
        ("POST", "/query?limit=1", "limit"),
        ("GET", "/events?selcet=*", "selcet"),
        ("GET", "/events/json?select=*&head=0", "head"),
        ("POST", "/query?privat=true", "privat"),
    ] {
        let response = send(node.address, method, path, "", b"").await;
        let error = response.json()["error"].take();
        assert_eq!(response.status, 400, "{path}");
        assert_eq!(error["code"], ErrorKind::ParameterUnknown.code(), "{path}");
        assert_eq!(error["message"], format!("This route has no query parameter with this name: {name}"));
    }
    let head = node.ledger.head().id;
    for path in [
        "/blocks?heda=0",
        "/legacy/gates?any=1",
        "/healthz?probe=1",
        "/dag?at=0&resumable=true&fresh=false&nonce=1&stale=true&",
        &format!("/network?head={head}"),
        &format!("/blocks/{head}/rejections?head={head}"),
    ] {
        assert_eq!(node.get(path).await.status, 200, "{path}");
    }
}

/// The names of an operation's query parameters.
pub(crate) fn parameters(operation: &Value) -> impl Iterator<Item = &str> {
    let all = operation["parameters"].as_array().unwrap().iter();
    all.filter(|it| it["in"] == "query").map(|it| it["name"].as_str().unwrap())
}

/// A valid URL for a described path. `batch` is committed, and sets `address(1)`.
fn example(node: &Node, batch: &Batch, path: &str) -> String {
    let id = match path.split('/').nth(1).unwrap() {
        "blocks" | "dag" => node.ledger.head().id.to_string(),
        "batches" | "batch_statuses" => batch.id.to_string(),
        _ => batch.transactions[0].id.to_string(),
    };
    let query = match path {
        "/batch_statuses" | "/find" | "/outcomes" | "/receipts" => "?id={id}",
        "/column_type" => "?sql_type=TEXT",
        "/containers/{name}/history" | "/containers/{name}/rows" => "?key=1",
        "/dec/accounts/{account}/run" | "/dec/accounts/{account}/transfer" => "?id=rent",
        "/events/json" => "?select=*&from=0",
        "/idempotency_key" => &format!("?signer={}&key=a", batch.signer),
        "/names" | "/signer" => &format!("?key={}", batch.signer),
        _ => "",
    };
    let values = [
        ("{id}", id),
        ("{height}", "1".into()),
        ("{address}", address(1)),
        ("{path}", "root".into()),
        ("{name}", "a".into()),
        ("{account}", AccountId::of_text("nobody").to_string()),
    ];
    values.iter().fold(format!("{path}{query}"), |url, (name, value)| url.replace(name, value))
}
