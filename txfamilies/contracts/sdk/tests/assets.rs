//! The contract whose fuel and rate the manual states. tests/src/wasm.rs makes this file the `lib.rs` of a project.

use dgt_contract_sdk::dec::Amount;
use dgt_contract_sdk::{Host, Key, Result, Row, contract, ensure};

#[derive(Row)]
#[row(table = "assets")]
struct Asset {
    #[row(key)]
    id: String,
    #[row(index)]
    owner: Key,
    color: String,
    size: u32,
    value: Amount,
}

#[derive(serde::Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum Call {
    Create {
        id: String,
    },
    Update {
        ids: Vec<String>,
        value: Amount,
    },
    /// Reads a row until the fuel is used up.
    Spin {
        id: String,
    },
}

contract!(apply, tables = [Asset]);

fn apply(host: &mut impl Host, call: Call) -> Result {
    match call {
        Call::Create { id } => {
            ensure!(Asset::get(host, &id)?.is_none(), "{id} exists");
            Asset { id, owner: host.signer(), color: "blue".into(), size: 5, value: 300.into() }.put(host)
        }
        Call::Update { ids, value } => ids.iter().try_for_each(|id| {
            let asset = Asset::get(host, id)?.ok_or("No such asset")?;
            ensure!(asset.owner == host.signer(), "Only its owner can update {id}");
            Asset { value, ..asset }.put(host)?;
            host.emit("updated", &[("id", id)], b"");
            Ok(())
        }),
        Call::Spin { id } => loop {
            Asset::get(host, &id)?;
        },
    }
}

#[test]
fn only_the_owner_updates_an_asset() {
    use dgt_contract_sdk::{TestHost, json};

    let (mut host, owner) = (TestHost::new(apply), TestHost::key("owner"));
    let update = json!({"update": {"ids": ["a"], "value": "10.25"}});
    host.send(&owner, json!({"create": {"id": "a"}})).unwrap();
    assert_eq!(host.send(&TestHost::key("other"), &update).unwrap_err(), "Only its owner can update a");
    host.send(&owner, update).unwrap();
    assert_eq!(Asset::get(&host, "a").unwrap().unwrap().value.to_string(), "10.25");
}
