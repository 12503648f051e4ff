//! Numbers, times and bytes as the standard encoders of other languages write them.

use serde_json::json;
use tests::client::Answer;
use tests::gateway::Caller;

use crate::clients::gateway::bank::{Bank, expect, expect_saying, in_a_day};

fn put_row(app: &Caller, key: &str, container: &str, members: &str) -> Answer {
    let body =
        format!(r#"{{"steps": [{{"put": {{"container": "{container}", "rows": [{{{members}}}]}}}}]}}"#);
    app.send("PUT", &format!("/writes?key={key}"), &body)
}

#[test]
fn a_value_is_the_same_in_every_encoders_form_unless_it_has_two_readings() {
    let bank = Bank::new();
    bank.user.ok(
        "dgt container create kinds 'id LONG PRIMARY KEY, parts LONG, total DECIMAL(12,2), wide DOUBLE, at TIMESTAMP, \
         data BLOB, note STRING' --key alice.priv
         dgt container create series 'at TIMESTAMP PRIMARY KEY' --key alice.priv",
    );
    let gateway = bank.gateway("--key alice.priv --container kinds --container series");
    let app = gateway.app();

    let times = [
        r#""2027-01-05T12:00:00.123999999Z""#,
        r#""2027-01-05T13:00:00.1234567+01:00""#,
        r#""2027-01-05 12:00:00.123456+00:00""#,
        r#""2027-01-05T13:00:00.123456+01:00[Europe/Berlin]""#,
        r#""2027-01-05T17:30:00.123+0530""#,
        r#""2027-01-05T07:00:00.123-05:00""#,
        "1799150400123",
        "1799150400123.9",
        "1.799150400123E12",
    ];
    let cases: [(&str, _, &[&str]); 7] = [
        ("parts", json!(5), &["5.0", "5", "0.5e1", r#""5.00""#]),
        ("parts", json!("9007199254740993"), &["9.007199254740993e15", "9007199254740993.0"]),
        ("total", json!("12500000.00"), &["1.25E7", "1.25e+07", r#""1.25E+7""#, r#""12500000""#]),
        ("wide", json!(1.25e7), &["1.25E7", "12500000", r#""1.25e+07""#]),
        ("at", json!("2027-01-05T12:00:00.123Z"), &times),
        ("at", json!("1970-01-01T00:00:00.000Z"), &["0", r#""1970-01-01""#]),
        ("data", json!("00ff"), &[r#"{"base64": "AP8="}"#, r#"{"base64": "AP8\u003d"}"#, r#""00ff""#]),
    ];
    for (id, (column, stored, forms)) in cases.into_iter().enumerate() {
        for (attempt, form) in forms.iter().enumerate() {
            let response =
                put_row(&app, &format!("k{id}"), "kinds", &format!(r#""id": {id}, "{column}": {form}"#));
            expect(response, if attempt == 0 { "200 committed" } else { "200 already_done" });
        }
        assert_eq!(bank.rows("kinds")[id]["row"][column], stored);
    }

    for (column, form, cause) in [
        ("parts", "5.5", "has a fraction"),
        ("parts", "1e19", "is outside the range of the type LONG"),
        ("parts", "1e999999999", "has more than 64 digits"),
        ("total", "1.25e-1", "has too many decimals"),
        ("total", "1e10", "is outside the range of the type DECIMAL(12,2)"),
        ("total", r#""1,5""#, "is not a number"),
        ("total", r#""n/a""#, "is not a number"),
        ("total", r#""""#, "is not a number"),
        ("wide", r#""NaN""#, "is not a number"),
        ("at", "1799150400", "may be seconds or milliseconds"),
        ("at", "1799150400.123456", "may be seconds or milliseconds"),
        ("at", "1799150400123456", "is not within the years 1 to 9999"),
        ("at", r#""2027-01-05T12:00:00.123456""#, "has no offset"),
        ("at", r#""05.01.2027""#, "is not a TIMESTAMP; write it as in"),
        ("data", r#""AAAA""#, "may be hex or base64"),
        ("data", r#""AP8=""#, r#"is not hex; send hex in lower case, or {"base64""#),
        ("data", r#"{"base64": "AP8=", "hex": "00"}"#, "must have only the field base64"),
        ("note", r#""\ud800""#, "has half a surrogate pair"),
    ] {
        let response = put_row(&app, "refused", "kinds", &format!(r#""id": 99, "{column}": {form}"#));
        expect_saying(response, "422 refused invalid", &format!("rows[0], {column}: the value {cause}"));
    }

    let (finer, cause) =
        (r#""at": "2027-01-05T12:00:00.123456Z""#, "at: the value is finer than a millisecond");
    expect_saying(put_row(&app, "series", "series", finer), "422 refused invalid", cause);
    expect(put_row(&app, "series", "series", r#""at": "2027-01-05T12:00:00.123000Z""#), "200 committed");
    let delete = format!(r#"{{"steps": [{{"delete": {{"container": "series", "keys": [{{{finer}}}]}}}}]}}"#);
    expect_saying(app.send("PUT", "/writes?key=delete", &delete), "422 refused invalid", cause);

    let body = json!({"steps": [{"put": {"container": "kinds", "rows": [{"id": 50}]}}]}).to_string();
    expect(app.send("PUT", "/writes?key=marked", &format!("\u{feff}{body}")), "200 committed");
    let utf_16: String = body.chars().flat_map(|ascii| [ascii, '\0']).collect();
    expect_saying(app.send("PUT", "/writes?key=wide", &utf_16), "400 refused invalid", "send it in UTF-8");
    assert!(app.send("POST", "/verify", "\u{feff}{}").text.contains("with a proof"));
}

#[test]
fn an_amount_may_be_any_number_that_is_exact() {
    let bank = Bank::new().with_coin();
    let (alice, bob) = (bank.account("alice"), bank.account("bob"));
    bank.deploy_shop("shop", &alice, "k".parse().unwrap());
    let gateway =
        bank.gateway("--key alice.priv --contract shop --order pay_contract --order send --order hold");
    let app = gateway.app();
    let order = |id: &str, fields: &str| {
        app.send("PUT", &format!("/orders?id={id}"), &format!(r#"{{"order": {{"to": "{bob}", {fields}}}}}"#))
    };
    let send = |amount: &str| order("a", &format!(r#""verb": "send", "amount": {amount}"#));

    expect_saying(send(r#""1,2""#), "400 refused invalid", "order.amount: the value is not a number");
    expect(send("1.2e+01"), "200 committed");
    for amount in ["12", "12.0", r#""1.2E+1""#, r#""12""#] {
        expect(send(amount), "200 already_done");
    }
    let hold = format!(r#""verb": "hold", "amount": 5e-1, "until_ms": {}.0"#, in_a_day());
    expect(order("b", &hold), "200 committed");

    let call = |seconds: f64| {
        let pay = json!({"amount": 2.5, "hold_seconds": seconds});
        app.put(
            "/writes?key=k",
            &json!({"steps": [{"call": {"contract": "shop", "payload": "buy", "pay": pay}}]}),
        )
    };
    expect_saying(call(0.5), "400 refused invalid", "hold_seconds: expected a whole number");
    expect(call(3600.0), "200 committed");
    assert_eq!([bank.balance(&alice), bank.balance(&bob)], ["85", "12"]);
}
