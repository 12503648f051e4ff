//! The commands and the libraries make side requests, such as for the status. All must work with a limited token.

use dgt_client::Client;
use dgt_client::proof::Anchor;
use serde_json::json;
use tests::user::{assert_says, assert_says_all};
use tests::{tools, workspace};

use super::Company;

const LIMIT: &str = "limited to the containers deals";
const NO_MEMBERS: &str = "limited to containers, and cannot look up members";

#[test]
#[ignore = "needs script"]
fn the_commands_read_and_prove_with_a_limited_token() {
    let company = Company::start(&[]);
    let user =
        company.user_with(&company.add("auditor", "--container deals --private")).with("DGT_STRICT", "true");
    for (command, words) in [
        ("container list --sizes", "deals"),
        ("container show deals", "price STRING PRIVATE"),
        ("container rows deals --fresh --from 1 --to 1 --reverse --versions", "Basel"),
        ("container rows deals 1 --private --complete", "ninety"),
        ("container rows deals --at $(dgt status -F json | grep -m1 '\"height\"' | tr -dc 0-9)", "Basel"),
        ("container history deals 1", "Basel"),
        ("container export deals --private --allow-newer", "1,Basel,ninety"),
        ("query 'SELECT count(*), max(city) FROM deals'", "Basel"),
        ("query --private 'SELECT a.price FROM deals AS a JOIN deals AS b USING (price)'", "ninety"),
        ("query 'SHOW TABLES'", "deals"),
        ("status", "network"),
    ] {
        let printed = user.ok(&format!("dgt {command}"));
        assert!(printed.contains(words) && !printed.contains("wages"), "{command}: {printed}");
    }
    let verify = "dgt verify-proof --network c1/dgt1/etc/network.toml";
    assert_says_all(
        &user.ok(&format!("dgt container rows deals 1 --proof --private | {verify}")),
        &["PRESENT", "ninety"],
    );
    assert_says(&user.ok(&format!("dgt container rows deals 2 --proof | {verify}")), "ABSENT");
    // At a terminal, the command also requests the names of keys, and must do without them.
    assert_says(&user.at_terminal("dgt container history deals 1", "").ok(), "Basel");

    for command in ["container rows wages", "query 'SELECT * FROM wages'", "block list"] {
        user.refused(&format!("dgt {command}"), LIMIT);
    }
    for command in ["processor list", "peer list", "topology show", "container drop deals --key alpha.priv"] {
        user.refused(&format!("dgt {command}"), "the token is limited to");
    }
    let user = company.user_with(&company.add("public", "--container deals"));
    user.refused("dgt container rows deals --private", "no right to private values");
    user.refused("dgt query 'SELECT price FROM deals'", "add --private");
}

#[test]
fn the_rust_library_reads_and_proves_with_a_limited_token() {
    let company = Company::start(&[]);
    let token = company.add("auditor", "--container deals --private");
    let client = Client::builder(&company.node.url).token(&token).no_proxy().build().unwrap().fresh();
    let names: Vec<_> = client.containers().map(|container| container.unwrap().name).collect();
    assert_eq!(names, ["deals"]);
    assert!(client.definition(&"deals".parse().unwrap()).unwrap().is_some());
    assert_eq!(client.private_rows("deals").next().unwrap().unwrap().values[3], "ninety");
    assert_eq!(client.row_history("deals", "1").map(Result::unwrap).count(), 1);
    assert_eq!(client.private_query("SELECT price FROM deals", &[]).unwrap().rows, [[json!("ninety")]]);
    let before = client.at(client.head().unwrap().block_num.0 - 2).unwrap();
    assert_eq!(before.row("deals", "1").unwrap(), None);

    client.history(client.status().unwrap().node.network_id).unwrap();
    let mut anchor = Anchor::with_file(&company.operator.read("c1/dgt1/etc/network.toml")).unwrap();
    anchor.verify_row(&client.private_row_proof("deals", "1").unwrap()).unwrap();
    assert_says(&client.row("wages", "1").unwrap_err().to_string(), LIMIT);
    assert_says(&client.role_account("alpha", "teller").unwrap_err().to_string(), NO_MEMBERS);
}

const PYTHON: &str = r#"
import os, dgt
client = dgt.Client(os.environ["DGT_API_URL"], token=os.environ["TOKEN"], strict=True)
deals = dgt.Container(client.fresh(), "deals")
print(len(client.network_id()), deals.get(1, private=True)["price"], [row["city"] for row in deals.rows(allow_newer=True)][0])
print(len(list(deals.history(1))), client.query("SELECT price FROM deals", private=True).rows[0][0], deals.get(1, head=4))
try:
    dgt.Container(client, "wages").get(1)
except dgt.NodeError as error:
    print(error)
try:
    dgt.role_account(client, "alpha", "teller")
except ValueError as error:
    print(error)
"#;

const JAVASCRIPT: &str = r#"
const dgt = await import(process.env.LIBRARY);
const client = new dgt.Client([{ url: process.env.DGT_API_URL, token: process.env.TOKEN }]);
const deals = new dgt.Container(client.fresh(), 'deals');
const first = async items => (await items.next()).value;
console.log((await deals.get(1n, { private: true })).price, (await first(deals.rows({ onNewer() {} }))).city);
const { rows } = await client.query('SELECT price FROM deals', [], { private: true });
console.log((await first(deals.history(1n))).row.city, String(rows[0]), await deals.get(1n, { head: 4 }));
await new dgt.Container(client, 'wages').get(1n).catch(error => console.log(error.message));
await dgt.roleAccount(client, 'alpha', 'teller').catch(error => console.log(error.message));
"#;

#[test]
#[ignore = "needs Node, and Python with the client's dependencies"]
fn python_and_javascript_read_with_a_limited_token() {
    tools::require("node");
    let company = Company::start(&[]);
    let user = company.node.user().with("TOKEN", company.add("auditor", "--container deals --private"));
    let user = user
        .with_programs(tools::installed("python-client/bin"))
        .with("PYTHONPATH", workspace::root().join("api/python/src"))
        .with("LIBRARY", workspace::root().join("api/javascript/src/index.js"));
    user.save("read.py", PYTHON);
    assert_says_all(&user.ok("python -B read.py"), &["64 ninety Basel\n1 ninety None\n", LIMIT, NO_MEMBERS]);
    user.save("read.mjs", JAVASCRIPT);
    assert_says_all(&user.ok("node read.mjs"), &["ninety Basel\nBasel ninety null\n", LIMIT, NO_MEMBERS]);
}
