//! Those who take no part in a relaunch: the old nodes, rivals, and followers with the old network file. None of them
//! adopts a relaunch that its operator has not supplied.

use ledger_types::nonce;
use tests::client::Outcome;
use tests::epochs::network_id;
use tests::load::{batch, set, signed};
use tests::node::Start;
use tests::relaunched::{Consortium, TWO_STAY, relaunch, start_together};
use tests::user::assert_says;
use tests::wait::until;

use super::common::{stopped, wait_refused_link};

#[test]
#[ignore = "slow"]
fn peers_replicas_archives_and_newcomers_adopt_no_relaunch_by_themselves() {
    let mut consortium = Consortium::start();
    consortium.alpha.client().commit(&batch("before the relaunch"));
    let (url, old_file) = (consortium.alpha.client().url().to_owned(), consortium.old_network_file());
    let replica_home = consortium.alpha.home.beside("replica");
    let follow = || Start::new(&replica_home).arg("--follow").arg(&url);
    let replica = follow().arg("--network").arg(&old_file).serve();
    consortium.wait_same_head();
    replica.client().wait_same_head(consortium.alpha.client());
    replica.stop();
    let done = consortium.relaunch();
    let Consortium { alpha, gamma, delta, .. } = &mut consortium;
    alpha.client().commit(&batch("after the relaunch"));

    gamma.start();
    delta.start();
    let replica = follow().serve();
    wait_refused_link(gamma, alpha);
    until(
        "the replica refuses its source",
        || replica.client().status().to_string(),
        |status| status.contains("another history"),
    );
    for client in [gamma.client(), delta.client(), replica.client()] {
        assert_eq!((client.head(), network_id(client)), (done.agreed.clone(), done.old_id.clone()));
    }
    let outsider = alpha.home.user();
    outsider.refused(&format!("dgt archive old --from {url} --network network.toml"), "network");
    let join =
        format!("dgt join {url} --network-id {} --name e1 --address 127.0.0.1:1 --home e1", done.old_id);
    outsider.refused(&join, "get the new network id from a member");
    assert!(!outsider.file("e1/etc/network.toml").exists());
    let founders = std::fs::read_to_string(&old_file).unwrap();
    for home in [&gamma.home, &replica_home] {
        let own = std::fs::read_to_string(tests::epochs::network_file(home)).unwrap();
        assert_eq!(own.contains("[[rollback]]"), founders.contains("[[rollback]]"));
    }

    // The replica's operator decides to follow, and runs the validators' commands.
    replica.stop();
    replica_home.on_folder(&done.agreed.rollback()).ok();
    assert_eq!(relaunch(&replica_home, TWO_STAY), done.new_id);
    follow().serve().client().wait_same_head(alpha.client());
}

#[test]
#[ignore = "slow"]
fn rival_relaunches_are_separate_networks_that_share_only_batches_without_a_network() {
    let (mut consortium, agreed) = stopped();
    let Consortium { alpha, beta, gamma, delta } = &mut consortium;
    let rivals = "--validators g1,d1 --members gamma,delta --threshold 2";
    let [ours, _] = [&*alpha, &*beta].map(|partner| partner.relaunch_from(&agreed, TWO_STAY));
    let [theirs, _] = [&*gamma, &*delta].map(|partner| partner.relaunch_from(&agreed, rivals));
    assert_ne!(ours, theirs);
    start_together([&mut *alpha, &mut *beta, &mut *gamma, &mut *delta]);

    let anywhere = batch("names no network");
    let named = signed(&[set("ours", 1).with_nonce(nonce::naming(ours.parse().unwrap(), 1))]);
    alpha.client().commit(&anywhere);
    alpha.client().commit(&named);
    assert_eq!(gamma.client().outcome(&anywhere.header_signature), Outcome::Unknown);
    gamma.client().commit(&anywhere);
    assert_says(&gamma.client().rejection(&named), "signed for another network");
}
