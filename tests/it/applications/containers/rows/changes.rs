//! Rows as objects, and a container's changes as JSON.

use std::io::{BufRead as _, BufReader};
use std::time::{Duration, Instant};

use serde_json::{Value as Json, json};
use tests::tables::{self, act, batch, delete, put, put_texts, swap};
use tests::wait::{PATIENCE, now_ms, until};
use txfamilies::container::{Alteration, Value, Verb, timestamp};

use super::node::{RowNode, create, put_numbers};

fn text(value: &Json) -> &str {
    value.as_str().unwrap()
}

/// Follows `more` from the start that `query` gives, and returns the pages.
fn pages(site: &RowNode, name: &str, query: &str) -> Vec<Json> {
    // Of two parameters with one name, the first counts.
    let get = |first: &str| site.get(&format!("/containers/{name}/changes?{first}&{query}"));
    let next =
        |page: &Json| (page["more"] == true).then(|| get(&format!("position={}", text(&page["position"]))));
    std::iter::successors(Some(get("")), next).take(100).collect()
}

fn changes(site: &RowNode, name: &str, query: &str) -> Vec<Json> {
    pages(site, name, query).iter().flat_map(|page| page["data"].as_array().unwrap().clone()).collect()
}

fn error_code(site: &RowNode, path: &str) -> Json {
    site.client().try_get(path).unwrap().json()["error"]["code"].take()
}

#[test]
fn a_row_has_the_same_object_and_version_in_lists_histories_and_changes() {
    const COLUMNS: &str =
        "id STRING, n LONG, f FLOAT, d DOUBLE, price DECIMAL(9,2), at TIMESTAMP, b BLOB, x BOOL";
    let site = RowNode::start(&[]);
    let rows = ["P-1,9007199254740993,0.1,0.5,9.5,2024-03-01,00ff"];
    site.client().commit(&batch(&[tables::create("t", COLUMNS), put_texts("t", COLUMNS, &rows)]));

    let listed = site.get("/containers/t/rows?objects=true")["data"][0].take();
    let expected = json!({"id": "P-1", "n": "9007199254740993", "f": 0.1, "d": 0.5, "price": "9.50",
        "at": listed["values"][5], "b": "00ff", "x": null});
    assert_eq!(listed["row"], expected);
    assert_eq!(site.get("/containers/t/rows?key=P-1&objects=true")["data"][0], listed);
    assert_eq!(site.get("/containers/t/rows")["data"][0].get("row"), None);

    let (history, followed) = (site.get("/containers/t/history?key=P-1"), changes(&site, "T", "from=0"));
    for change in [&history["data"][0], &followed[1]] {
        assert_eq!((&change["row"], &change["version"]), (&expected, &listed["version"]));
    }
    for field in ["block_id", "block_num", "signer", "time_ms", "transaction_id"] {
        assert_eq!(followed[1][field], history["data"][0][field], "{field}");
    }
}

#[test]
fn pages_of_any_size_list_each_change_once_with_the_columns_of_its_moment() {
    let site = RowNode::start(&[]);
    site.client().commit(&batch(&[
        tables::create("t", "a LONG, b LONG"),
        tables::create("other", "k LONG"),
        put("t", &[&[1, 10], &[2, 20]]),
        put("other", &[&[7], &[8]]),
        swap("t", "a", "b"),
        put("t", &[&[3, 30]]),
        delete("t", 1),
    ]));
    site.client().commit(&batch(&[put("other", &[&[9]])]));
    site.commit("t", [Verb::Drop, create("k LONG", 1, None), put_numbers([5])]);
    site.commit("t", [Verb::Drop]);

    let all = changes(&site, "t", "from=0");
    let outline =
        |change: &Json| json!([change["kind"], change["key"], change["row"], change["container"]["key"]]);
    let expected = json!([
        ["create", null, null, ["a"]],
        ["put", {"a": 1}, {"a": 1, "b": 10}, null],
        ["put", {"a": 2}, {"a": 2, "b": 20}, null],
        ["alter", null, null, ["b"]],
        ["put", {"b": 3}, {"b": 3, "a": 30}, null],
        ["delete", {"b": 1}, null, null],
        ["drop", null, null, null],
        ["create", null, null, ["k"]],
        ["put", {"k": 5}, {"k": 5}, null],
        ["drop", null, null, null],
    ]);
    assert_eq!(Json::from_iter(all.iter().map(outline)), expected);
    for limit in 1..=7 {
        assert_eq!(changes(&site, "t", &format!("from=0&limit={limit}")), all, "limit {limit}");
    }

    let inside =
        pages(&site, "t", "from=0&limit=2").into_iter().find(|page| page["partial"] == true).unwrap();
    let position = text(&inside["position"]);
    for (path, code) in [
        (format!("/containers/other/changes?position={position}"), 148),
        (format!("/events/json?select=*&position={position}"), 148),
        (format!("/containers/t/changes?position={position}x"), 148),
        ("/containers/t/changes?position=".to_owned(), 148),
        ("/containers/t/changes?wait=soon".to_owned(), 148),
        (format!("/containers/t/changes?postion={position}"), 171),
        ("/events/json?select=*&private=true".to_owned(), 171),
        ("/containers/t/changes?limit=0".to_owned(), 53),
        ("/containers/t/changes?from=999".to_owned(), 107),
        ("/containers/never/changes".to_owned(), 121),
        ("/containers/1/changes".to_owned(), 122),
        (format!("/containers/t/changes?position=1:{}", "0".repeat(128)), 149),
        (format!("/containers/t/changes?position={}:{}", u64::MAX, "0".repeat(128)), 152),
    ] {
        assert_eq!(error_code(&site, &path), code, "{path}");
    }
}

#[test]
fn a_page_is_bounded_although_rows_grow_by_their_columns_names() {
    let site = RowNode::start(&[]);
    let columns = Vec::from_iter((0..500).map(|number| format!("c{number:060} LONG"))).join(", ");
    site.commit("wide", [create(&columns, 1, None), put_numbers(0..70)]);

    let pages = pages(&site, "wide", "from=0");
    assert!(pages.len() >= 3 && pages.iter().all(|page| page.to_string().len() < 1_100_000));
    let items = pages.iter().flat_map(|page| page["data"].as_array().unwrap()).skip(1);
    assert!(items.map(|change| change["key"][format!("c{:060}", 0)].as_i64().unwrap()).eq(0..70));
}

#[test]
fn a_long_poll_waits_for_a_change_of_its_container() {
    let site = RowNode::start(&["api.limits.streams=1"]);
    site.client().commit(&batch(&[tables::create("t", "k LONG"), tables::create("other", "k LONG")]));
    let now = site.get("/containers/t/changes");
    assert_eq!(
        (&now["data"], text(&now["block_num"])),
        (&json!([]), &*site.client().head().height.to_string())
    );
    let path = format!("/containers/t/changes?position={}", text(&now["position"]));

    let began = Instant::now();
    assert_eq!(site.get(&format!("{path}&wait=1")), now);
    assert!(began.elapsed() >= Duration::from_secs(1));

    let (client, waiting) = (site.client().clone(), format!("{path}&wait=100"));
    // The probe below can hold the only slot for a moment.
    let poll = std::thread::spawn(move || {
        until("the poll gets a slot", || client.try_get(&waiting).unwrap(), |answer| answer.status == 200)
            .json()
    });
    until("the poll has the only slot", || error_code(&site, &path), |code| *code == 109);
    site.commit("other", [put_numbers([1])]);
    site.commit("t", [put_numbers([2])]);
    assert_eq!(poll.join().unwrap()["data"][0]["row"], json!({"k": 2}));
}

/// The ids and pages of a stream.
fn stream(site: &RowNode, last_id: Option<&str>) -> impl Iterator<Item = (String, Json)> + use<> {
    let url = format!("{}/containers/t/changes?from=0&limit=1", site.client().url());
    let request = ureq::get(url).header("Accept", "text/event-stream");
    let request = last_id.into_iter().fold(request, |request, id| request.header("Last-Event-ID", id));
    let response = request.config().proxy(None).timeout_global(Some(PATIENCE)).build().call().unwrap();
    let mut lines = BufReader::new(response.into_body().into_reader()).lines().map(Result::unwrap);
    std::iter::from_fn(move || {
        let id = lines.find_map(|line| line.strip_prefix("id: ").map(str::to_owned))?;
        assert_eq!(lines.next()?, "event: page");
        Some((id, serde_json::from_str(lines.next()?.strip_prefix("data: ")?).unwrap()))
    })
}

#[test]
fn a_stream_resumes_inside_a_block_and_goes_on_with_new_blocks() {
    let site = RowNode::start(&[]);
    site.commit("t", [create("k LONG", 1, None), put_numbers([1, 2])]);
    let (id, page) = stream(&site, None).find(|(_, page)| page["data"][0]["kind"] == "put").unwrap();
    assert_eq!((text(&page["position"]), &page["partial"]), (&*id, &json!(true)));

    let mut keys = stream(&site, Some(&id)).filter_map(|(_, page)| page["data"][0]["key"]["k"].as_i64());
    assert_eq!(keys.next(), Some(2));
    site.commit("t", [put_numbers([3, 4])]);
    assert_eq!(Vec::from_iter(keys.take(2)), [3, 4]);
}

#[test]
fn a_follower_learns_which_rows_have_expired() {
    const HOUR_MS: u64 = 3_600_000;
    let site = RowNode::start(&[]);
    let row = vec![Value::Integer((now_ms() - 2 * HOUR_MS).cast_signed())];
    site.commit("t", [create("at TIMESTAMP", 1, None), Verb::Put(vec![row])]);
    assert_eq!(site.get("/containers/t/changes").get("expired_until"), None);

    let keep =
        |keep_ms| act("t", Verb::Alter(Alteration { keep_ms: Some(keep_ms), ..Alteration::default() }));
    site.client().commit(&batch(&[keep(Some(HOUR_MS)), keep(None)]));
    let altered = changes(&site, "t", "from=0").pop().unwrap();
    let limit_ms = text(&altered["time_ms"]).parse::<u64>().unwrap() - HOUR_MS;
    assert_eq!(site.get("/containers/t/changes")["expired_until"], timestamp::format(limit_ms.cast_signed()));
    assert_eq!(site.rows("t", ""), json!([]));
}

#[test]
fn changes_outlive_their_state_unless_the_definition_at_the_position_is_lost() {
    let site = RowNode::start(&[]);
    site.node.operator().ok("dgt proposal create dgt.state.keep_versions=64");
    for name in ["kept", "altered"] {
        site.commit(name, [create("a LONG, b LONG", 1, None)]);
    }
    let position = site.get("/containers/kept/changes")["position"].take();
    let after = format!("position={}", text(&position));
    site.client().commit(&batch(&[put("altered", &[&[1, 2]]), swap("altered", "a", "b")]));
    (0..70).for_each(|tick| site.commit("kept", [put_numbers([tick])]));
    assert_eq!(error_code(&site, "/containers/kept/rows?head=3"), 113);

    assert_eq!(changes(&site, "kept", &format!("{after}&limit=9")).len(), 70);
    assert_eq!(changes(&site, "kept", "from=1").len(), 71);
    assert_eq!(error_code(&site, &format!("/containers/altered/changes?{after}")), 113);
}
