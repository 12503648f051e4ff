//! Checks that the OpenAPI description matches its golden copy and the actual responses.

use std::path::Path;

use crate::epochs::in_epoch_3;
use crate::node::Node;
use crate::schema::check;
use crate::signing::{address, batch};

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
    let head = node.ledger.head().id;
    let transaction = batch.transactions[0].id;
    let mut document = node.get("/openapi.json").await.json();
    // This ledger has neither a coin nor containers. The `money` and `containers` tests cover them.
    document["paths"]
        .as_object_mut()
        .unwrap()
        .retain(|path, _| !path.starts_with("/dec") && !path.starts_with("/containers/"));
    let mut checked = 0;
    for (path, item) in document["paths"].as_object().unwrap() {
        let Some(get) = item.get("get") else { continue };
        let id = match path.split('/').nth(1).unwrap() {
            "blocks" | "dag" => head.to_string(),
            "batches" | "batch_statuses" => batch.id.to_string(),
            _ => transaction.to_string(),
        };
        let query = if ["/batch_statuses", "/find", "/outcomes", "/receipts"].contains(&path.as_str()) {
            format!("?id={id}")
        } else {
            String::new()
        };
        let url =
            path.replace("{id}", &id).replace("{height}", "1").replace("{address}", &address(1)) + &query;
        for url in [url.clone(), format!("{url}?proof=true")] {
            if path == "/events"
                || path == "/live"
                || path == "/subscriptions"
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
    // The three streaming routes are skipped because they have their own tests. `/state/{address}` is requested twice:
    // with and without a proof.
    let gets =
        document["paths"].as_object().unwrap().values().filter(|item| item.get("get").is_some()).count();
    assert_eq!(checked, gets - 3 + 1);
    let missing = node.get("/blocks/1").await;
    let described = &document["paths"]["/blocks/{id}"]["get"]["responses"]["400"]["content"]["application/json"]
        ["schema"];
    check(&document, described, &missing.json(), "/blocks/1");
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
