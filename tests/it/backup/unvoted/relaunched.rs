//! What the readers of a network make of its relaunch, and of a rival's.

use serde_json::json;
use tests::epochs::certificate;
use tests::node::Start;
use tests::postgres::Postgres;
use tests::relaunched::{Consortium, start_together};
use tests::user::{assert_says, assert_says_all};

use super::checkers::{Checkers, WARNING, commit_and_prove};

const COMMITTEE: &str = "no committee voted for the validators of epoch 1 (a1, b1)";

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Node.js"]
    fn a_later_proof_needs_the_new_file_and_its_accepted_id_and_a_rivals_is_refused() {
        let mut consortium = Consortium::create(tests::relaunched::OPEN);
        consortium.start_all();
        let earlier = commit_and_prove(consortium.alpha.client(), "earlier");
        let relaunch = consortium.relaunch();
        let Consortium { alpha, gamma, delta, .. } = &mut consortium;
        for rival in [&*gamma, &*delta] {
            rival.relaunch_from(&relaunch.agreed, "--validators g1,d1 --members gamma,delta --threshold 2");
        }
        start_together([&mut *gamma, &mut *delta]);
        let (user, node) = (alpha.home.user(), alpha.client());
        let at_relaunch = node.get(&format!("/state/{}?proof=true", txfamilies::intkey::address("earlier")));
        let (later, of_rival) = (commit_and_prove(node, "later"), commit_and_prove(gamma.client(), "later"));
        let address = txfamilies::intkey::address("later");
        let proofs = [
            later.clone(),
            node.get(&format!("/state/{address}?proof=true")),
            certificate(node, node.head().id),
        ];

        let [old, new, rival] = ["network.toml", "a1/etc/network.toml", "g1/etc/network.toml"]
            .map(|file| Checkers::trusting(&user, file, node));
        let height = relaunch.agreed.height + 1;
        for proof in &proofs {
            assert_eq!(new.verdict(proof), Some(json!([[height, ["a1", "b1"]]])));
            assert_eq!([old.verdict(proof), rival.verdict(proof)], [None, None]);
        }
        assert_eq!(
            [old.verdict(&at_relaunch), new.verdict(&at_relaunch)],
            [None, Some(json!([[height, []]]))]
        );
        assert_eq!(rival.verdict(&of_rival), Some(json!([[height, ["g1", "d1"]]])));
        assert_eq!([old.verdict(&of_rival), new.verdict(&of_rival)], [None, None]);
        assert_eq!([old.verdict(&earlier), new.verdict(&earlier)], [Some(json!([])), Some(json!([]))]);

        let id = later["data"]["id"].as_str().unwrap();
        let made = alpha.user().run(&format!("dgt transaction proof {id} --strict > payment.json"));
        assert_says(&made.stderr, COMMITTEE);
        made.ok();
        user.save("certificate.json", proofs[2].to_string());
        let (old_id, new_id) = (&relaunch.old_id, &relaunch.new_id);
        user.refused(
            &format!("dgt verify-proof payment.json --network-id {old_id}"),
            "not the network that you trust",
        );
        user.refused("dgt verify-proof payment.json --network network.toml", "another network");
        user.refused("dgt verify-certificate certificate.json --network network.toml", "another network");
        user.refused(
            "dgt verify-proof payment.json --network g1/etc/network.toml",
            "not the one that the members agreed",
        );
        user.refused("dgt verify-certificate certificate.json --network a1/etc/network.toml", COMMITTEE);
        let verify = format!("dgt verify-proof payment.json --network-id {new_id}");
        user.refused(&verify, WARNING);
        user.refused(&format!("{verify} --accept-unvoted {old_id}"), COMMITTEE);
        let accepted = user.run(&format!("DGT_ACCEPT_UNVOTED={new_id} {verify}"));
        assert_eq!(accepted.stderr, "");
        assert_says(&accepted.ok(), "unvoted:");
    }

    #[test]
    #[ignore = "needs script and PostgreSQL"]
    fn whoever_adopts_or_copies_a_relaunched_network_must_accept_it() {
        let (mut consortium, relaunch) = Consortium::relaunched();
        let (alpha, id) = (&consortium.alpha, &relaunch.new_id);
        let (user, url) = (alpha.home.user(), alpha.client().url().to_owned());
        user.ok("cp a1/etc/network.toml new.toml; dgt member init epsilon --node e1=e.example:8101");
        let show = format!("dgt genesis show new.toml --from {url}");
        // The relaunch block is still the newest, so no block has a certificate of the new committee.
        assert_says_all(
            &user.ok(&format!("{show} --accept-unvoted {id}")),
            &["with the validators a1, b1", &format!("unvoted     {COMMITTEE}")],
        );
        alpha.client().commit(&tests::load::batch("later"));
        let block = alpha.client().head().id;

        let join = format!("dgt join {url} --network-id {id} --name e1 --address 127.0.0.1:1 --home joined");
        let declined = user.at_terminal(&join, "n\n");
        assert_says_all(&declined.stdout, &[COMMITTEE, "Trust this network file", "cancelled"]);
        let install =
            format!("dgt snapshot install {url} --block {block} --network new.toml --home installed");
        let deploy = format!("dgt deploy compose epsilon --join {url} --network-id {id} --out site");
        for (command, written) in [
            (join, "joined/etc/network.toml"),
            (install, "installed/etc/network.toml"),
            (deploy, "site"),
            (format!("dgt gateway init gate --url {url} --network-id {id}"), "gate"),
        ] {
            assert_says(&user.run(&command).failed(2), COMMITTEE);
            assert!(!user.file(written).exists(), "{command}");
            let accepted = user.run(&format!("{command} --accept-unvoted {id}"));
            assert!(
                !accepted.stderr.contains(WARNING) && user.file(written).exists(),
                "{command}: {accepted:?}"
            );
            accepted.ok();
        }
        let archive = format!("dgt archive blocks --from {url} --network new.toml");
        let postgres = Postgres::start();
        postgres.create_database("mirror");
        let feed = format!("dgt feed '{}' --from {url} --network new.toml --once", postgres.url("mirror"));
        let check_refuses = |command: &str| {
            user.refused(command, COMMITTEE);
            user.ok(&format!("{command} --accept-unvoted {id}"));
        };
        [&show, &archive, &feed, "dgt verify --home installed"].into_iter().for_each(check_refuses);
        let saved =
            user.run(&format!("dgt snapshot save saved --from {url} --block {block} --network new.toml"));
        assert_says(&saved.stderr, COMMITTEE);
        assert_says(&saved.ok(), COMMITTEE);

        let replica = consortium.alpha.home.beside("replica");
        let start =
            Start::new(&replica).arg("--network").arg(user.file("new.toml")).arg("--follow").arg(&url);
        start.serve().await_warning("no committee voted for the validators");

        consortium.beta.stop();
        check_refuses("dgt verify --home b1");
        assert_says(&user.ok(&format!("dgt verify --home b1 --strict --accept-unvoted {id}")), COMMITTEE);
    }
}
