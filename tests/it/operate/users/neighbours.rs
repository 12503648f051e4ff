//! What one member can do to another's name and SQL, and how the others find and remove its containers.

use ledger_types::signature::Curve;
use serde_json::{Value, json};
use tests::load::{fresh, key};
use tests::user::{User, assert_says, assert_says_all};
use txfamilies::container::{Payload, TableOptions, Verb};

use super::common::{ALPHA, accept, closed};

const BETA: &str = "--key beta/admin.priv";

/// Enrols a user of beta, which creates the containers `meter_0` and so on, each with so many columns.
fn create_meters(user: &User, count: usize, columns: usize) {
    let job = key(Curve::Ed25519, "job");
    user.save("job.priv", data_encoding::HEXLOWER.encode(job.secret_bytes()));
    user.save("job.pub", job.public_key().to_string());
    user.ok(&format!("dgt member enrol job.priv {BETA}"));
    let more = String::from_iter((1..columns).map(|number| format!(", c{number} LONG")));
    let schema = query::parse_columns(&format!("id LONG PRIMARY KEY{more}")).unwrap();
    let create = |number| {
        let verb = Verb::Create(schema.clone(), TableOptions::default());
        Payload::new(format!("meter_{number}").parse().unwrap(), verb).transaction()
    };
    let batches =
        Vec::from_iter(0..count).chunks(25).map(|some| fresh(&job, some.iter().map(create))).collect();
    user.save(
        "meters.batches",
        prost::Message::encode_to_vec(&ledger_types::proto::client::BatchList {
            batches,
            ..Default::default()
        }),
    );
    user.ok("dgt batch submit meters.batches --wait 120");
}

#[test]
#[ignore = "slow"]
fn a_member_keeps_its_name_when_another_imitates_it() {
    let (network, user) = closed(1);
    let alpha = user.read("alpha/admin.pub").trim().to_owned();
    let library = dgt_client::Client::new(network.client(0).url()).unwrap();
    let treasury = library.role_key("alpha", "treasury").unwrap();
    for (number, imitation) in ["Alpha", "alpha", "a1pha"].into_iter().enumerate() {
        user.ok(&format!("dgt member set {imitation} --no-nodes --force {BETA}"));
        user.ok(&format!("dgt member set alpha --node a1 {ALPHA}"));
        assert_eq!(library.role_key("alpha", "treasury").unwrap(), treasury);
        let members = library.status().unwrap().node.members;
        assert!(members.iter().all(|member| member.name != imitation || member.key == alpha), "{members:?}");
        let created = user.ok(&format!(
            "dgt container create t{number} 'id LONG PRIMARY KEY' --writer member:alpha {ALPHA} 2>&1"
        ));
        assert_says(&created, &format!("member:alpha is member:{alpha}"));
    }
    user.refused("dgt member users a1pha", "no member is called \"a1pha\"");

    user.ok(&format!("dgt member set beta --no-nodes {BETA}"));
    user.refused(&format!("dgt member set ALPHA --no-nodes {BETA}"), "already recorded that name");
    let similar = user.run(&format!("dgt member set al-pha --no-nodes {BETA}"));
    assert_says(&similar.failed(2), "too similar to the name of the member alpha");
}

#[test]
#[ignore = "slow"]
fn an_imitator_does_not_inherit_a_name_whose_spelling_changes() {
    let (network, user) = closed(1);
    let library = dgt_client::Client::new(network.client(0).url()).unwrap();
    user.ok(&format!("dgt member set alpha --no-nodes --force {BETA}"));
    user.ok(&format!("dgt member set Alpha --node a1 --force {ALPHA}"));
    assert_says(&library.role_key("alpha", "treasury").unwrap_err().to_string(), "one of the names");
}

#[test]
#[ignore = "slow"]
fn the_members_find_and_drop_the_containers_of_another() {
    let (_network, user) = closed(1);
    create_meters(&user, 120, 2);
    user.ok(&format!(
        "dgt container create invoices 'id LONG PRIMARY KEY' {ALPHA} && dgt container put invoices id=1 {ALPHA}
         dgt container create orders 'id LONG PRIMARY KEY' --insert-only {BETA}
         (echo id,c1; seq -f %g,7 1000 1299) > rows.csv && dgt container import meter_7 rows.csv --key job.priv"
    ));
    let largest = || {
        let listed = user.json("dgt container list --sizes");
        Value::from_iter((0..2).map(|at| {
            Value::from_iter(["name", "member", "rows", "bytes"].map(|field| listed[at][field].clone()))
        }))
    };
    assert_eq!(largest(), json!([["meter_7", "beta", 300, 1800], ["invoices", "alpha", 1, 3]]));
    user.ok("dgt container delete meter_7 1000 --key job.priv && dgt container put meter_7 id=1001 c1=700 --key job.priv");
    assert_eq!(largest()[0], json!(["meter_7", "beta", 299, 1796]));
    assert_eq!(user.json("dgt container list")[0]["member"], "alpha");
    assert!(user.ok("dgt container list -F csv").starts_with("NAME,KIND,COLUMNS,KEEP,OWNER\n"));
    assert_says(&user.ok("dgt container list -F csv --sizes"), "OWNER,MEMBER,ROWS,BYTES\nmeter_7,");

    let drop = |words: &str| format!("dgt container drop {words} {ALPHA}");
    user.refused(&drop("--member beta"), "nothing was dropped: meter_0 belongs to another key");
    user.refused(&drop("invoices missing"), "there is no container missing");
    user.refused(&drop("--member gamma"), "gamma owns no container");
    user.refused(&drop("--member beta --prefix ''"), "--prefix is empty");
    assert_eq!(user.run(&drop("invoices --prefix meter")).code, Some(2));
    user.ok("dgt container drop meter_0 meter_1 METER_1 --key job.priv");
    user.ok(&format!("dgt proposal create dgt.container.admins=$(cat alpha/admin.pub) {ALPHA}"));
    accept(&user, "dgt.container.admins");
    user.ok(&drop("--member beta --prefix meter_ --strict"));
    assert_eq!(user.ok("dgt container list -F csv | cut -d, -f1"), "NAME\ninvoices\norders\n");
    assert_says(&user.ok(&format!("dgt container sweep {ALPHA}")), "299 rows swept");
    user.ok(&drop("--member beta"));
    assert_eq!(user.json("dgt container list --sizes").as_array().unwrap().len(), 1);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_member_gets_sql_although_another_has_filled_the_file() {
        let (network, user) = closed(1);
        create_meters(&user, 125, 1_000);
        user.ok(&format!("dgt container create invoices 'id LONG PRIMARY KEY' {ALPHA}"));
        user.wait_for("dgt query -F csv 'SELECT count(*) AS rows FROM invoices'", "rows");

        user.ok("dgt container create late 'id LONG PRIMARY KEY' --key job.priv");
        let cause = "the file is full, and the member beta has used its share (2000 tables or 20000 columns)";
        user.wait_for("dgt query 'SELECT * FROM late' 2>&1 || true", cause);
        let report = user.ok(&format!("dgt doctor --home {} || true", network.home(0).path().display()));
        assert_says_all(&report, &["containers have no SQL", cause]);
    }
}
