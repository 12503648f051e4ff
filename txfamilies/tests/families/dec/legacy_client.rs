//! Checks that the legacy client's transactions have the expected results, and that the state contains the fields that
//! the client reads.

use minicbor::{Decoder, Encoder};
use prost::Message;
use serde_json::{Value, json};
use txfamilies::dec::{AccountId, Command, NAMESPACE, Order, Payload, RecordGroup, RecordName, Violation};
use txfamilies::sign_batch;

use super::cbor_json;
use super::vectors::{VECTORS, bytes, check_balances, list, private_key, settings, steps, text};
use super::world::{self, ALICE, BOB, IdUse, World, label, pay};

fn play(protocol: u64, scenario: &str, mut after_step: impl FnMut(&World, &Value)) -> World {
    let mut world = World::with(private_key("corp").public_key(), settings());
    world.adopt_by(["corp", "corp1"].map(|name| private_key(name).public_key()), protocol);
    let steps = steps(scenario);
    for (index, step) in steps.iter().enumerate() {
        let batch = sign_batch(&step.key(), &[step.unsigned()]);
        assert_eq!(batch.transactions, [step.signed()]);
        assert!(step.0.get("batch_id").is_none_or(|id| *id == batch.header_signature));
        world.now_ms = step.time_ms();
        step.check_outcome(world.apply(step.key().public_key(), step.unsigned()).err().as_deref());
        check_balances(&steps[..=index], world.values());
        after_step(&world, step.0);
    }
    world
}

/// The names of the scenarios, each with the name of its test.
fn scenarios() -> impl Iterator<Item = (&'static str, String)> {
    let names = list(&VECTORS["scenarios"]).iter().map(|scenario| text(&scenario["name"]));
    names.map(|name| (name, name.replace('\'', "").replace(' ', "_")))
}

macro_rules! scenarios {
    ($($test:ident)+) => {
        $(#[test]
        fn $test() {
            let (scenario, _) = scenarios().find(|(_, test)| test == stringify!($test)).unwrap();
            for protocol in [2, 6] {
                play(protocol, scenario, |_, _| ());
            }
        })+

        #[test]
        fn every_scenario_has_a_test() {
            assert_eq!(scenarios().map(|(_, test)| test).collect::<Vec<_>>(), [$(stringify!($test)),+]);
        }
    };
}

scenarios! {
    setup
    everyday
    unsupported_commands
    payment_with_a_strangers_emitter
    negative_amount
    payment_to_oneself
    one_signer_counted_as_several
    receiver_changed_by_the_last_signer
    pay_skips_the_signers
    forged_coin
    consortiums_account_emptied_with_a_forged_coin
    signed_payment_redirected
    owner_not_paid
    invoice_number_left_out
    account_opened_by_someone_else
    options_of_someone_elses_account
    public_passkey
    refused_payment_cashed_later
    limits_ignored
    switched_off
    more_than_the_pool_holds
    finer_than_the_granularity
    alias_by_a_stranger
    emission_by_a_stranger
    two_proposals
    emission_blocked_for_good
}

#[test]
fn accounts_and_addresses_are_those_of_the_legacy_client() {
    for key in list(&VECTORS["keys"]) {
        assert_eq!(Ok(AccountId::of_text(text(&key["public"]))), text(&key["account"]).parse());
    }
    let [alice, corp] = ["alice", "corp"].map(|name| private_key(name).public_key());
    let names = [
        RecordName::Coin,
        RecordName::CoinVotes,
        RecordName::PayoutApprovals(label("CORP001")),
        RecordName::Account(AccountId::of_key(&alice)),
        RecordName::Account(AccountId::of_key(&corp)),
        RecordName::Target(AccountId::of_target(&alice, &label("house"))),
        RecordName::Alias(AccountId::of_text("alice@example.org")),
    ];
    for (name, known) in names.iter().zip(list(&VECTORS["addresses"])) {
        assert_eq!(name.address().to_string(), known["address"], "{name:?}");
    }
}

#[test]
fn amounts_are_exact_or_rejected() {
    let payload = Payload::new(pay(BOB, u64::MAX), 0).encode(world::id(ALICE));
    let val = cbor_json::encode(&cbor_json::decode(&payload)["val"]["cbor"]);
    let marker = cbor_json::encode(&u64::MAX.into());
    let at = val.windows(marker.len()).position(|window| window == marker).unwrap();
    for known in list(&VECTORS["amounts"]["values"]) {
        let val = [&val[..at], &bytes(&known["cbor_hex"]), &val[at + marker.len()..]].concat();
        let mut payload = Encoder::new(Vec::new());
        payload.map(1).unwrap().str("val").unwrap().bytes(&val).unwrap();
        let units = Payload::decode(payload.writer()).and_then(|payload| match payload.command {
            Command::Order(Order::Pay { amount, .. }) => amount.positive_units(7),
            other => panic!("{other}"),
        });
        match units {
            Ok(units) => assert_eq!(units.to_string(), known["units"], "{known}"),
            Err(error) => assert_eq!(error.to_string(), known["refused"], "{known}"),
        }
    }
}

/// The legacy client's definition of this protobuf message.
#[derive(Message)]
struct DecTokenInfo {
    #[prost(string, tag = "1")]
    group_code: String,
    #[prost(uint32, tag = "4")]
    decimals: u32,
    #[prost(bytes, tag = "5")]
    dec: Vec<u8>,
}

/// The record name and the fields that the legacy client would read at an address.
fn displayed(world: &World, address: &str) -> (String, Value) {
    let mut cbor = Decoder::new(&world.context.state()[&address.parse().unwrap()]);
    assert_eq!(cbor.map().unwrap(), Some(1));
    let name = cbor.str().unwrap().to_owned();
    let info = DecTokenInfo::decode(cbor.bytes().unwrap()).unwrap();
    (
        name,
        json!({"group_code": info.group_code, "decimals": info.decimals, "dec": cbor_json::decode(&info.dec)}),
    )
}

/// Flattens a value into `key: value` and `- item` lines, like the client's YAML output but without indentation or
/// quotes.
fn lines(key: &str, value: &Value) -> Vec<String> {
    const JANUARY_2026: u64 = 1_767_225_600;
    match value.get("val").unwrap_or(value) {
        Value::Object(map) => map.iter().flat_map(|(key, value)| lines(key, value)).collect(),
        Value::Array(items) => items.iter().map(|item| format!("- {}", text(item))).collect(),
        Value::String(text) => vec![format!("{key}: {text}")],
        Value::Null => Vec::new(),
        time if ["timestamp", "date", "till"].iter().any(|end| key.ends_with(end)) => {
            let seconds = time.as_f64().unwrap() as u64 - JANUARY_2026;
            let day = 1 + seconds / 86_400;
            let hour = seconds / 3_600 % 24;
            let minute = seconds / 60 % 60;
            vec![format!("{key}: 2026-01-{day:02} {hour:02}:{minute:02}:{:02}", seconds % 60)]
        }
        number => vec![format!("{key}: {}", number.as_f64().unwrap())],
    }
}

#[test]
fn read_commands_find_what_they_print() {
    let world = play(2, "setup", |_, _| ());
    for read in list(&VECTORS["reads"]) {
        let addresses = list(&read["gets"]).iter().filter_map(|path| text(path).strip_prefix("/state/"));
        let mut found: Vec<_> =
            addresses.flat_map(|address| lines("", &displayed(&world, address).1)).collect();
        let prints = text(&read["prints"]).replace(['\'', '"'], "").replace("\\u0110", "Đ");
        let prints = match text(&read["command"]).split(' ').nth(1).unwrap() {
            "addr" => continue,
            // The original DGT's faucet created new coins. Ours pays from the sale pool, so that pool's balance is 1005
            // coins lower.
            "distribute" => prints.replace("sale_balance: 1000000", "sale_balance: 998995"),
            "birth" => format!("timestamp: {prints}"),
            // Only this value comes from state. The client gets the rest of its output from `/gates`.
            "tips" => "target: 0.01".to_owned(),
            "show" => prints
                .replace("alice.pub: accounts=", "group_code: accounts\ndecimals: ")
                .replace(" dec=", "\n"),
            "list" => {
                let accounts =
                    world.context.state().keys().filter(|it| RecordGroup::Accounts.prefix().covers(it));
                for (name, info) in accounts.map(|address| displayed(&world, &address.to_string())) {
                    found.push(format!(
                        "{name}::{}: {}",
                        text(&info["dec"]["did"]),
                        text(&info["group_code"])
                    ));
                }
                prints
            }
            _ => prints,
        };
        for line in prints.lines().map(str::trim).filter(|line| line.contains(' ')) {
            let is_found = found.iter().any(|found| found == line.trim_end_matches(".0"));
            assert_eq!(is_found, !line.starts_with("passkey"), "{}: {line} in {found:#?}", read["command"]);
        }
    }
}

#[test]
fn accounts_and_targets_have_the_fields_that_the_old_processor_wrote() {
    let mut compared = 0;
    play(2, "everyday", |world, step| {
        for change in step["old"]["state"].as_array().into_iter().flatten() {
            let address = text(&change["address"]);
            if [RecordGroup::Accounts, RecordGroup::Targets]
                .iter()
                .any(|it| it.prefix().covers(&address.parse().unwrap()))
            {
                let (name, info) = displayed(world, address);
                let mut missing = lines("", &change["after"][name]);
                missing.retain(|line| !lines("", &info).contains(line));
                // The only difference allowed is the limit: an account created by a payment starts with the highest
                // limit that the coin permits.
                assert!(
                    missing.is_empty() || info["dec"]["opts"]["limit"] == 10010 && missing.len() == 1,
                    "{missing:?}"
                );
                compared += 1;
            }
        }
    });
    assert!(compared > 25, "{compared}");
}

/// `dec list` decodes whatever it finds in the family's namespace.
#[test]
fn the_records_of_transfer_ids_are_not_among_what_the_client_lists() {
    let [before, after] = [5, 6].map(|protocol| play(protocol, "everyday", |_, _| ()));
    let corp = AccountId::of_key(&private_key("corp").public_key());
    assert!(after.transfer(corp, "CORP002").is_some());
    let listed = |world: &World| {
        let addresses = world.context.state().keys().map(ToString::to_string);
        Vec::from_iter(addresses.filter(|it| it.starts_with(NAMESPACE)).map(|it| displayed(world, &it)))
    };
    assert_eq!(listed(&after), listed(&before));
}

#[test]
fn the_legacy_client_and_a_wallet_do_not_repeat_each_others_payment() {
    let mut approvals = steps("everyday");
    approvals.retain(|step| text(&step.0["command"]).ends_with("-tid CORP002"));
    let signers = [0, 1].map(|index| approvals[index].key().public_key());
    let legacy = [0, 1].map(|index| approvals[index].unsigned());
    let of_wallet = [0, 1].map(|index| {
        let payload = Payload::decode(&legacy[index].payload).unwrap();
        IdUse::RecordOnly.transaction(&payload, AccountId::of_key(&signers[index]))
    });
    for (payment, repeat) in [(&legacy, &of_wallet), (&of_wallet, &legacy)] {
        let mut world = play(6, "setup", |_, _| ());
        world.now_ms = approvals[1].time_ms();
        for (signer, approval) in signers.iter().zip(payment) {
            world.apply(*signer, approval.clone()).unwrap();
        }
        let used = Violation::TidUsed { tid: label("CORP002") };
        assert_eq!(world.apply(signers[0], repeat[0].clone()), Err(used.to_string()));
    }
}
