//! A wallet without a library: it looks up accounts, and encodes the payment of the reference.

use data_encoding::BASE64;
use serde_json::{Value, json};
use tests::admin::exchange;
use tests::epochs::network_id;
use tests::load::fresh;
use tests::page::Page;
use tests::tools;
use tests::user::assert_says;
use txfamilies::UnsignedTransaction;

use super::bank::Bank;

/// Runs the reference's function, after replacing a text in its source.
fn payment(bank: &Bank, (old, new): (&str, &str)) -> Vec<u8> {
    let source = Page::read("docs/reference/families.md").block("payment");
    assert_says(&source, old);
    let (payer, payee) = (bank.account("alice"), bank.account("bob"));
    let call = format!("print(payment('{payer}', '{payee}', '{}').hex())", network_id(bank.0.client(0)));
    let user = bank.0.user().with_programs(tools::installed("python-client/bin"));
    user.save("payment.py", format!("{}\n{call}", source.replacen(old, new, 1)));
    data_encoding::HEXLOWER.decode(user.ok("python -B payment.py").trim().as_bytes()).unwrap()
}

fn simulate(bank: &Bank, version: &Value, payload: &str) -> Value {
    let signer = bank.key("alice");
    let draft = json!({"family": "dec", "version": version, "payload": payload, "signer": signer.trim()});
    let response = exchange(bank.0.client(0).url(), "POST /simulate", &[], &draft.to_string());
    serde_json::from_str::<Value>(response.body()).unwrap()["data"].take()
}

#[test]
#[ignore = "needs Python with the client's dependencies"]
fn the_payment_of_the_reference_pays_once_and_ignored_fields_are_refused() {
    let bank = Bank::new();
    let unsigned = |payload: Vec<u8>| UnsignedTransaction {
        inputs: vec!["c2939e".to_owned()],
        outputs: vec!["c2939e".to_owned()],
        ..UnsignedTransaction::new("dec", "1.1", &[], payload)
    };
    let assert_refused = |payload: Vec<u8>, words: &str| {
        let batch = fresh(&bank.private_key("alice"), [unsigned(payload)]);
        let response = bank.0.client(0).try_submit(&[batch]).unwrap();
        assert_eq!((response.status, &response.json()["error"]["code"]), (400, &json!(30)), "{response:?}");
        assert_says(&response.text, words);
    };
    for (change, ignored) in [
        (("", ""), None),
        ((r#""send": {"tid": "invoice-7", "#, r#""tid": "invoice-7", "send": {"#), Some("val.Value.tid")),
        ((r#""tid":"#, r#""tld":"#), Some("val.Value.send.tld")),
        ((r#""record_only": True"#, r#""record_only": "true""#), Some("val.Value.record_only")),
        ((r#""record_only": True"#, r#""record_only": False, "tid": None"#), None),
        ((r#""Verb":"#, r#""tid": {"a": 1}, "Verb":"#), Some("val.tid")),
    ] {
        let payload = payment(&bank, change);
        let simulated = simulate(&bank, &json!("1.0"), &BASE64.encode(&payload));
        assert_eq!(
            (&simulated["ignored_fields"], &simulated["rejection"]),
            (&json!(ignored.as_slice()), &Value::Null),
            "{change:?}"
        );
        if let Some(field) = ignored {
            assert_refused(payload, &format!("dec would ignore these fields of the payload: {field}."));
        }
    }
    let many = r#""send": {**{f"x{n:03}": 1 for n in range(900)}, "#;
    assert_refused(payment(&bank, (r#""send": {"#, many)), "val.Value.send.x009, and 890 more");

    let transaction = unsigned(payment(&bank, ("", "")));
    let attempt = || fresh(&bank.private_key("alice"), [transaction.clone()]);
    bank.0.client(0).commit(&attempt());
    assert_says(&bank.0.client(0).rejection(&attempt()), "invoice-7 has already been used");
    assert_eq!(bank.balance("bob").parse(), Ok(10.5));
    let events = bank.0.client(0).get("/events/json?select=dec/balance&from=0&wait=100");
    assert_says(&events["data"].to_string(), r#"{"key":"tid","value":"invoice-7"}"#);
}

#[test]
fn a_node_turns_a_key_a_member_a_role_or_a_contract_into_its_account() {
    let bank = Bank::new();
    let (user, client) = (bank.0.user(), bank.0.client(0));
    user.ok("dgt member set alpha --no-nodes --key net/keys/admin.priv");
    user.ok("dgt member enrol bob.priv --role sales --key net/keys/admin.priv");
    user.ok("dgt member replace-key new.priv --key net/keys/admin.priv");
    let [id, new, alice] = ["net/keys/admin", "new", "alice"].map(|name| bank.key(name).trim().to_owned());
    let member = "alpha".to_owned();
    let role = format!("member:{member}:sales");

    for (query, party, name) in [
        (format!("key={alice}"), "alice.pub", None),
        (format!("key={new}"), &id, Some(&member)),
        (format!("member={member}"), &id, Some(&member)),
        (format!("member={member}&role=sales"), &role, Some(&role)),
        (format!("member={new}&role=sales"), &role, Some(&role)),
    ] {
        let found = client.get(&format!("/signer?{query}"))["data"].take();
        let account = user.ok(&format!("dgt dec account id {party}"));
        assert_eq!((&found["account"], &found["name"]), (&json!(account.trim()), &json!(name)), "{query}");
    }
    let contract = client.get("/signer?contract=escrow")["data"].take();
    assert_eq!(contract["signer"], ledger_types::contract::signer("escrow").to_string());
    assert_eq!(client.get(&format!("/signer?member={member}&role=sails"))["data"].get("name"), None);

    let both = format!("key={alice}&role=sales");
    for query in
        ["", "key=1", "member=nobody", "role=sales", "contract=", &both, &format!("member={id}&role=A.b")]
    {
        assert_eq!(
            client.try_get(&format!("/signer?{query}")).unwrap().json()["error"]["code"],
            168,
            "{query}"
        );
    }
}
