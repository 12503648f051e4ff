//! Tests how the dashboard shows containers and their rows.

use tests::load::signed;
use tests::node::Node;
use txfamilies::container::ColumnType::{self, Double, Long, Timestamp};
use txfamilies::container::{
    Column, DecimalType, Identifier, Payload, Row, TableOptions, TableSchema, Value, Verb,
};

use crate::operate::dashboard::browser::Browser;
use crate::operate::dashboard::lone::lone;

const MARKUP: &str = "=<img src=x onerror=console.error(1)>";

fn commit(node: &Node, name: &str, verbs: impl IntoIterator<Item = Verb>) {
    let transactions = verbs.into_iter().map(|verb| Payload::new(name.parse().unwrap(), verb).transaction());
    node.client().commit(&signed(&transactions.collect::<Vec<_>>()));
}

/// Builds a `Create` command whose first column is the primary key.
fn create<N: AsRef<str>>(columns: impl IntoIterator<Item = (N, ColumnType)>, keep_ms: Option<u64>) -> Verb {
    let columns: Vec<_> =
        columns.into_iter().map(|(name, kind)| Column::new(name.as_ref().parse().unwrap(), kind)).collect();
    let key = [columns[0].name.clone()];
    Verb::Create(
        TableSchema::new(columns, &key).unwrap(),
        TableOptions { keep_ms, ..TableOptions::default() },
    )
}

fn reading(minute: i64, value: f64) -> Row {
    vec![Value::Integer(1_704_067_200_000 + minute * 60_000), Value::Double(value)]
}

#[test]
#[ignore = "needs Chromium"]
fn containers_and_rows_are_browsed_and_hostile_text_stays_text() {
    let (mut browser, node) = lone();
    browser.click("Containers").see("There are no containers");
    let readings = create([("ts", Timestamp), ("value", Double), ("count", Long)], Some(876_001 * 3_600_000));
    commit(&node, "readings", [readings, Verb::Put((25..55).map(|minute| reading(minute, 1.5)).collect())]);
    let before = node.client().head().height.to_string();
    commit(
        &node,
        "readings",
        [Verb::Put(vec![[reading(54, 2.25), vec![Value::Integer(i64::MAX)]].concat()])],
    );
    check_hostile_text(&mut browser, &node);

    browser.click("Containers").see("readings time series 3 ts 876,001 hr");
    browser.screenshots("containers");
    browser.click("readings").see("2024-01-01T00:49:00.000Z 1.5 NULL");
    browser.click("Next").see("00:54:00.000Z 2.25 9223372036854775807");
    browser.screenshots("container");
    browser.click("Highest key first").see("Details 2024-01-01T00:54:00.000Z 2.25");
    browser.fill("[name=at]", &before).see("Details 2024-01-01T00:54:00.000Z 1.5");
    browser.fill("[name=first]", "2024-01-01 01:37+01:00").see("Details 2024-01-01T00:37");
    browser.click("History").see("put 30 rows into readings");
    browser.click("Check").see("Consistent");

    let exact = ColumnType::Decimal(DecimalType::new(18, 2).unwrap());
    let rows = [(1, "9999999999999999.99"), (2, "-0.10")];
    let rows = rows.map(|(id, sum)| vec![Value::Integer(id), Value::Text(sum.into())]);
    commit(&node, "sums", [create([("id", Long), ("sum", exact)], None), Verb::Put(rows.into())]);
    browser
        .go("container/sums")
        .until(r"/sum DECIMAL\(18,2\).*1 9{16}\.99 History 2 -0\.10 /.test(probe.text())");
    assert_eq!(browser.count("td.number[data-label=sum]"), 2);
    browser.screenshots("container-decimal");

    let proof = node.client().get("/containers/readings/rows?key=2024-01-01&proof=true");
    browser.go("check").choose_file(proof.to_string().as_bytes()).see("Not checked");
    browser.requests_may_fail = true;
    browser.go("container/readings?first=<i>").see("ts: \"<i>\" is not a TIMESTAMP");
    commit(&node, "readings", [Verb::Drop]);
    browser.search("readings").see("Value dropped");
    browser.go("container/readings").see("There is no container with this name");
}

fn check_hostile_text(browser: &mut Browser, node: &Node) {
    let name = "W".repeat(63);
    let columns = ["constructor".to_owned(), "toJSON".to_owned()]
        .into_iter()
        .chain((2..1_000).map(|it| format!("c{it}")));
    let row = [format!("{MARKUP}\u{202e}\u{1b}"), MARKUP.repeat(1_500)].map(Value::Text);
    let others = (0..30).map(|number| vec![Value::Text(format!("row {number}"))]);
    commit(
        node,
        &name,
        [
            create(columns.map(|it| (it, ColumnType::String)), None),
            Verb::Put(std::iter::once(row.into()).chain(others).collect()),
        ],
    );
    browser.search(&name.to_lowercase()).see(&format!(r"{MARKUP}\u{{202e}}\u{{1b}}"));
    browser.see("The first 16 of 1,000 columns");
    assert!(browser.count("*") <= 1_500);
    browser.screenshots("container-hostile");
    browser.eval("[...document.querySelectorAll('button')].findLast(it => it.textContent === 'CSV').click()");
    assert!(browser.downloaded("dgt.csv").contains(&format!("\"c999\"\r\n\"'{MARKUP}")));
    let state = format!("state/{}", name.parse::<Identifier>().unwrap().prefix());
    for page in ["transactions", &state, &format!("container/{name}")] {
        browser.go(page).see(MARKUP);
        assert_eq!(browser.count("main img"), 0);
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Chromium"]
    fn a_download_has_all_rows_or_says_that_it_has_one_page() {
        let (mut browser, node) = lone();
        let rows = |ids: std::ops::Range<i64>| Verb::Put(ids.map(|id| vec![Value::Integer(id)]).collect());
        commit(&node, "trades", [create([("id", Long)], None), rows(0..1_000), rows(1_000..1_120)]);
        let before = node.client().head().height;
        commit(&node, "trades", [rows(2_000..2_001)]);

        // Chromium logs every download over plain HTTP as an error.
        browser.requests_may_fail = true;
        browser.go(&format!("container/trades?at={before}")).see("Download all rows");
        browser.until(&format!("document.body.textContent.includes('container rows trades --at {before}')"));
        browser.eval(
            "[...document.querySelectorAll('button')].findLast(it => it.textContent === 'CSV').click()",
        );
        assert_eq!(browser.downloaded("dgt.csv").lines().count(), 1 + 1_120);

        let state = format!("state/{}", "trades".parse::<Identifier>().unwrap().prefix());
        browser.go(&state).see("Download this page");
        assert!(browser.click("CSV").downloaded("dgt-one-page.csv").lines().count() < 1_000);
    }
}
