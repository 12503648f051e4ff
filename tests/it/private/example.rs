//! Three of four members record a deal, as the manual shows.

use dgt_client::Request;

use super::common::{MARKER, Members, STORE};
use crate::containers::common::assert_says;

#[test]
fn the_fourth_member_learns_nothing_and_an_auditor_checks_one_row() {
    let mut members = Members::with_deals(4, "--holder m1.pub --holder m2.pub");
    std::fs::write(members.file("contract.pdf"), format!("%PDF\0{MARKER}")).unwrap();
    let put = format!("dgt container put deals id=D-17 note={MARKER} contract=@contract.pdf --key m0.priv");
    assert_says(&members.on(0, &format!("{put} --copies 3")).ok(), "held by: m0, m1, m2");
    assert_says(&members.on(0, &format!("{put} --copies 4")).failed(1), "only 3 holders");
    members.network.wait_same_head();

    let query = "dgt query --private -F csv 'SELECT id, note, _private FROM deals'";
    assert_eq!(members.on(1, query).ok(), format!("id,note,_private\nD-17,{MARKER},ok\n"));
    assert_says(&members.on(1, "dgt query 'SELECT note FROM deals'").failed(1), "note");
    members
        .on(2, "dgt container rows deals D-17 --private --raw contract > copy; cmp copy contract.pdf")
        .ok();
    members.on(2, "dgt container rows deals D-17 --private --proof > deal.json").ok();
    assert_eq!(members.on(1, "dgt private status deals -F csv").ok().matches(",1,0,0,").count(), 3);

    for asked in [query, "dgt container rows deals --private", "dgt private status deals", &put] {
        assert_says(&members.on(3, asked).failed(1), "holder");
    }
    let import = "printf 'id,note\\nD-1,x\\n' | dgt container import deals - --key m0.priv";
    assert_says(&members.on(3, import).failed(1), "holder");
    let fallback = format!("{import} --fallback {}", members.network.client(3).url());
    assert_says(&members.on(0, &fallback).failed(1), "remove --fallback");
    let public = "dgt container export deals; dgt query 'SELECT * FROM deals'";
    assert!(!members.on(3, public).ok().contains(MARKER));
    assert_eq!(members.marked_files(3), [""; 0]);
    for holder in 0..3 {
        assert_eq!(members.marked_files(holder), [STORE], "a value is only in the private store");
    }
    assert_says(&members.on(3, "dgt member list").ok(), "c1-4");

    let logs = [0, 1, 2, 3].map(|node| members.network.stop(node));
    assert!(logs.iter().all(|log| !log.contains(MARKER)));
    assert!(logs[0].contains("/private/batches") && !logs[3].contains("/private/batches"));
    let verify = "dgt verify-proof --network net/network.toml";
    assert_says(&members.on(3, &format!("{verify} deal.json")).ok(), MARKER);
    members.on(3, &format!("sed s/{MARKER}/other/ deal.json | {verify}")).failed(1);
    let mut proof: serde_json::Value =
        serde_json::from_slice(&std::fs::read(members.file("deal.json")).unwrap()).unwrap();
    let body = proof.pointer_mut("/data/body").unwrap();
    let mut bytes = data_encoding::BASE64.decode(body.as_str().unwrap().as_bytes()).unwrap();
    bytes[0] ^= 1;
    *body = data_encoding::BASE64.encode(&bytes).into();
    std::fs::write(members.file("salted.json"), proof.to_string()).unwrap();
    assert_says(
        &members.on(3, &format!("{verify} salted.json")).failed(1),
        "do not match the row's commitment",
    );
}

#[test]
fn private_requests_need_the_right_and_are_audited_without_their_text() {
    let mut members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    let token = |more| members.on(0, &format!("dgt client add {more} --home $DGT_HOME")).ok();
    let (teller, reader) = (token("teller --role write"), token("reader --role read --private"));
    let url = members.network.client(0).url().to_owned();
    let ask = |token: Option<&str>, path: &str| {
        let agent: ureq::Agent = ureq::Agent::config_builder().http_status_as_error(false).build().into();
        let request = agent.get(format!("{url}{path}"));
        let bearer = |token: &str| format!("Bearer {}", token.trim());
        let request = token.into_iter().fold(request, |it, token| it.header("Authorization", bearer(token)));
        let mut answer = request.call().unwrap();
        let cache = answer.headers().get("cache-control").map(|it| it.to_str().unwrap().to_owned());
        (answer.status().as_u16(), cache, answer.body_mut().read_to_string().unwrap().contains(MARKER))
    };
    let rows = "/containers/deals/rows?private=true";
    members.network.wait("the node knows the token", || {
        let answer = ask(Some(&reader), rows);
        (answer == (200, Some("no-store".to_owned()), true)).then_some(()).ok_or(format!("{answer:?}"))
    });
    assert!(matches!(ask(Some(&teller), rows), (403, _, false)));
    assert!(matches!(ask(None, "/containers/deals/rows"), (200, _, false)));
    assert!(matches!(ask(None, rows), (401, _, false)));
    for spelling in ["private=TRUE", "private", "%70rivate=true", "private=false&private=true"] {
        assert!(matches!(ask(None, &format!("/containers/deals/rows?{spelling}")), (_, _, false)));
    }
    let reading = dgt_client::Client::builder(&url).token(reader.trim()).build().unwrap();
    assert_eq!(reading.send(&Request::post("/private/batches", &"".into())).unwrap().status, 403);
    let found = reading.private_query(&format!("SELECT id FROM deals WHERE note = '{MARKER}'"), &[]).unwrap();
    assert_eq!(found.rows.len(), 1);
    reading.private_query(&format!("SELECT '{MARKER}' FROM nowhere"), &[]).unwrap_err();

    let log = members.network.stop(0);
    let audit = members.on(0, "grep -rhs PRIVATE $DGT_HOME/log || true").ok() + &log;
    assert!(audit.lines().any(|line| line.contains("\"reader\"") && line.contains("/query")), "{audit}");
    assert!(!log.contains(MARKER));
    assert_eq!(members.marked_files(0), [STORE]);
}

#[test]
fn requests_without_a_token_cannot_fill_the_audit_log() {
    let mut members = Members::with_deals(1, "");
    let client = members.network.client(0);
    (0..500).for_each(|_| assert_eq!(client.try_get("/private/nothing").unwrap().status, 401));
    members.put("D-1", MARKER);
    let log = members.network.stop(0);
    let lines =
        Vec::from_iter(log.lines().filter_map(|line| serde_json::from_str::<serde_json::Value>(line).ok()));
    let recorded = lines.iter().filter(|line| line["path"] == "/private/nothing").count() as u64;
    let omitted: u64 = lines.iter().filter_map(|line| line["omitted"].as_u64()).sum();
    assert!(recorded <= 120, "{recorded}");
    assert_eq!(recorded + omitted, 500);
}

#[test]
fn an_import_compares_the_private_values_and_an_export_returns_them() {
    let members = Members::with_deals(1, "");
    let table = format!("id,note,contract\nD-1,{MARKER},00ff\nD-2,other,\n");
    std::fs::write(members.file("deals.csv"), &table).unwrap();
    let import = "dgt container import deals deals.csv --key m0.priv";
    members.on(0, import).ok();
    let head = members.network.client(0).head();
    members.on(0, import).ok();
    assert_eq!(members.network.client(0).head(), head, "fresh salts would have changed the commitments");
    let exported = members.on(0, "dgt container export deals --private").ok();
    assert_eq!(exported.replace('\r', ""), table);

    members.on(0, "dgt container put deals id=D-1 contract=01 --merge --key m0.priv").ok();
    assert_eq!(members.note(0, "D-1"), (MARKER.into(), "ok".into()));
}
