//! An approval is committed like a payment. Nothing that describes transactions may take it for one.

use dgt_client::proof::{ProofError, TransactionProof};
use serde_json::{Value, json};
use tests::binary::Ran;
use tests::gateway::Gateway;
use tests::money::{Payer, emission, pay, payout};
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::now_ms;
use txfamilies::dec::{Command, Payload, Signers};
use txfamilies::sign_batch;

const NOTHING_PAID: &str = "approval 1 of 2, nothing paid";

struct Approved {
    net: Testnet,
    /// The transaction and its batch, for the first and the last approval of a payout.
    ids: [(String, String); 2],
}

impl Approved {
    fn new() -> Self {
        let net = Testnet::start(1, 1);
        let commit = |payer: &Payer, payload: Payload| {
            let batch = sign_batch(&payer.key, &[payload.transaction(payer.account)]);
            net.commit(0, &batch);
            (batch.transactions[0].header_signature.clone(), batch.header_signature)
        };
        let issuers = [1, 2].map(Payer::numbered);
        let Command::Emission(mut charter) = emission(issuers[0].account) else { unreachable!() };
        charter.issuers = Signers { needed: 2, members: issuers.iter().map(|it| it.account).collect() };
        commit(&Payer::voter_of(&net), Payload::new(Command::Emission(charter), now_ms()));
        let command = payout(Payer::numbered(3).account, 300);
        let approval = Payload { tid: "S1".parse().ok(), ..Payload::new(command, now_ms()) };
        let ids = issuers.map(|issuer| commit(&issuer, approval.clone()));
        Self { net, ids }
    }

    fn ask(&self, line: &str) -> Ran {
        self.net.user().run(&format!("dgt {line} --url $DGT_API_URL"))
    }

    fn try_verify(&self, proof: &Value) -> Ran {
        let (user, network) = (self.net.user(), self.net.status(0)["network_id"].take());
        user.save("proof.json", proof.to_string());
        user.run(&format!("dgt verify-proof proof.json -F json --network-id {network}"))
    }

    /// What `dgt verify-proof` prints, and its warnings. It must end with this exit code.
    #[track_caller]
    fn verify(&self, proof: &Value, code: i32) -> (Value, String) {
        let ran = self.try_verify(proof);
        assert_eq!(ran.code, Some(code), "{ran:?}");
        (serde_json::from_str(&ran.stdout).unwrap(), ran.stderr)
    }
}

#[test]
fn a_proof_says_whether_anybody_was_paid() {
    let approved = Approved::new();
    let [first, last] = approved.ids.clone().map(|(id, _)| approved.ask(&format!("transaction proof {id}")));
    assert!(first.stderr.contains(NOTHING_PAID) && last.stderr.is_empty(), "{first:?} {last:?}");
    let [mut first, last] = [first, last].map(|ran| serde_json::from_str::<Value>(&ran.ok()).unwrap());

    let (claim, warning) = approved.verify(&first, 4);
    assert_eq!((&claim["outcome"], &claim["executed"]), (&json!(NOTHING_PAID), &json!(false)));
    assert!(claim["summary"].as_str().unwrap().starts_with(&format!("dec: {NOTHING_PAID}: pay 300 ")));
    assert_says(&warning, NOTHING_PAID);
    assert_eq!(claim["valid"], false);
    let network = approved.net.lineage(0).current();
    let in_rust = serde_json::from_value::<TransactionProof>(first.clone()).unwrap().verify(network);
    assert!(matches!(in_rust, Err(ProofError::MereApproval { approvals: 1, needed: 2 })), "{in_rust:?}");
    let gateway =
        Gateway::start(&approved.net.user(), &[approved.net.client(0).url()], "--network net/network.toml");
    assert_eq!([&first, &last].map(|proof| gateway.app().post("/verify", proof).status), [422, 200]);

    let (claim, warning) = approved.verify(&last, 0);
    assert_eq!((&claim["outcome"], &claim["executed"], &*warning), (&json!("paid"), &json!(true), ""));
    assert!(claim["summary"].as_str().unwrap().starts_with("dec: pay 300 "), "{claim}");

    let mut swapped = first.clone();
    (swapped["data"], swapped["receipt"]) = (first["receipt"].clone(), first["data"].clone());
    assert!(approved.try_verify(&swapped).failed(1).contains("must contain the proof of a transaction"));

    first.as_object_mut().unwrap().remove("receipt").unwrap();
    let (claim, warning) = approved.verify(&first, 4);
    assert_eq!((&claim["outcome"], &claim["executed"]), (&json!("outcome not proven"), &Value::Null));
    assert!(claim["summary"].as_str().unwrap().starts_with("dec: outcome not proven: "), "{claim}");
    assert_says(&warning, "only an approval");
}

#[test]
fn exports_and_lists_tell_an_approval_from_the_payment() {
    let mut approved = Approved::new();
    let [(first, first_batch), (last, last_batch)] = &approved.ids;
    for (line, count) in [
        (format!("transaction show {first} -k summary"), 1),
        (format!("transaction show {last}"), 0),
        (format!("batch show {first_batch}"), 2),
        (format!("batch show {last_batch}"), 0),
        ("block show 2".to_owned(), 2),
        ("export blocks".to_owned(), 2),
        ("export batches".to_owned(), 2),
        ("export transactions".to_owned(), 2),
    ] {
        let printed = approved.ask(&line).ok();
        assert_eq!(printed.matches(NOTHING_PAID).count(), count, "{line}: {printed}");
    }
    let csv = approved.ask("export transactions --format csv").ok();
    let line_of = |id: &str| csv.lines().find(|line| line.contains(id)).unwrap();
    assert!(
        line_of(first).ends_with(&format!(",\"{NOTHING_PAID}\"")) && line_of(last).ends_with(",paid"),
        "{csv}"
    );

    approved.net.stop(0);
    assert_eq!(approved.net.home(0).on_folder("export transactions --format csv").ok(), csv);
}

#[test]
fn a_payment_to_oneself_is_not_called_paid() {
    let [payer, other] = [1, 2].map(|number| Payer::numbered(number).account);
    let outcome = |to| Payload::decode(&Payload::new(pay(to, 1), 0).encode(payer)).unwrap().outcome(None);
    assert_eq!([outcome(other), outcome(payer)], ["paid", "nothing paid, the payee is the payer"]);
}
