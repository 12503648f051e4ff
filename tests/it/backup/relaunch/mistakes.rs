//! What a hurried operator types.

use tests::load::batch;
use tests::node::{Home, Start};
use tests::relaunched::{Consortium, TWO_STAY, dry_run, relaunch, shown, start_together};
use tests::user::{assert_says, assert_says_all, suggested};

use super::common::{contents, stopped, wait_refused_link};

const ANY_ID: &str = "--to-network 1111111111111111111111111111111111111111111111111111111111111111";

#[test]
#[ignore = "slow"]
fn a_wrong_command_is_refused_and_writes_nothing() {
    let mut consortium = Consortium::start();
    consortium.alpha.client().commit(&batch("before the relaunch"));
    let (home, old_id) =
        (consortium.alpha.home.clone(), tests::epochs::network_id(consortium.alpha.client()));
    let refusal = |flags: &str| home.on_folder(&format!("relaunch {flags}")).failed(1);
    assert_says(&refusal(&format!("{TWO_STAY} {ANY_ID}")), "only a stopped node can be relaunched");
    let agreed = consortium.stop_all();

    let before = contents(&home);
    assert_says_all(&refusal(&format!("{TWO_STAY} {ANY_ID}")), &["was not rolled back", &agreed.id]);
    assert_eq!(contents(&home), before);

    home.on_folder(&agreed.rollback()).ok();
    let id = shown(&dry_run(&home, TWO_STAY).ok(), "network");
    let before = contents(&home);
    for (right, wrong, words) in [
        ("a1,b1", "a1,b2", "no validator is called \"b2\""),
        ("a1,b1", "a1,a1", "--validators lists \"a1\" twice"),
        ("a1,b1", "a1,b1,g1,d1", "must remove at least one"),
        // The list of those who leave.
        ("a1,b1", "g1,d1", "this node is the validator a1 (place c1-1), which --validators omits"),
        ("a1,b1", "a1,b1,g1", "these flags do not lead to network"),
        ("alpha,beta", "alpha,betta", "did you mean \"beta\"?"),
        ("alpha,beta", "alpha,alpha.pub", "--members lists alpha twice"),
        ("alpha,beta", "alpha,beta/admin.priv", "is a private key"),
        ("alpha,beta", "alpha,a1/keys/net.pub", "is not a member's admin key"),
        ("threshold 2", "threshold 0", "threshold"),
        ("threshold 2", "threshold 3", "threshold"),
        ("threshold 2", "threshold 1", "these flags do not lead to network"),
        ("threshold 2", "threshold 2 --address b1=b.example:1", "these flags do not lead to network"),
        ("threshold 2", "threshold 2 --address b1=nowhere", "HOST:PORT"),
        ("threshold 2", "threshold 2 --address g1=g.example:1", "g1"),
        ("threshold 2", "threshold 2 --address b1=b.example:1 --address b1=b.example:2", "twice"),
    ] {
        let refused = refusal(&format!("{} --to-network {id}", TWO_STAY.replace(right, wrong)));
        assert_says(&refused, words);
    }
    assert_says(&refusal(&format!("{TWO_STAY} --to-network {old_id}")), "from before the relaunch");
    let refused = refusal(&format!("{TWO_STAY} {ANY_ID}"));
    assert!(!refused.contains(&id), "an id to paste would defeat the comparison: {refused}");
    assert_says(&home.on_folder(&format!("relaunch {TWO_STAY}")).failed(2), "--to-network");
    assert_eq!(contents(&home), before);

    // Neither the order nor the way of naming matters.
    let reordered = "--threshold 2 --members beta.pub --members alpha --validators b1,c1-1";
    assert_eq!(shown(&dry_run(&home, reordered).ok(), "network"), id);
    for (flags, words) in [
        ("a1 --members alpha --threshold 1", "the removed validators are a quorum themselves: b1"),
        ("a1,b1,g1 --members alpha,beta,gamma --threshold 2", "they need no relaunch"),
    ] {
        assert_says(&dry_run(&home, &format!("--validators {flags}")).ok(), words);
    }
}

#[test]
#[ignore = "slow"]
fn a_departed_key_that_keeps_its_rights_needs_a_flag_and_gets_its_vote() {
    let mut consortium = Consortium::start();
    let Consortium { alpha, beta, gamma, .. } = &consortium;
    let settings = ["sawtooth.identity.allowed_keys", "dgt.container.admins"];
    for setting in settings {
        consortium.wait_same_head();
        let keys = "$(cat {alpha,gamma}/admin.pub | paste -sd,)";
        let proposed = alpha.as_admin(&format!("dgt proposal create {setting}={keys}"));
        let id = suggested(&proposed, "dgt proposal vote").split(' ').nth(3).unwrap();
        for partner in [beta, gamma] {
            consortium.wait_same_head();
            partner.as_admin(&format!("dgt proposal vote {id} accept"));
        }
    }
    let (home, key) = (alpha.home.clone(), alpha.user().read("alpha/admin.pub"));
    let agreed = consortium.stop_all();
    home.on_folder(&agreed.rollback()).ok();
    let report = dry_run(&home, TWO_STAY).ok();
    let [policies, containers] = settings.map(|setting| format!("{setting}={key}"));
    assert_says(&shown(&report, "rights"), &policies);
    assert_says(&report, &containers);

    let command = format!("relaunch {TWO_STAY} --to-network {}", shown(&report, "network"));
    let before = contents(&home);
    assert_says_all(
        &home.on_folder(&command).failed(2),
        &[&policies, &containers, "--accept-remaining-rights"],
    );
    assert_eq!(contents(&home), before);
    let done = home.on_folder(&format!("{command} --accept-remaining-rights")).ok();
    let votes: String = done.lines().filter(|line| line.trim().starts_with("dgt proposal create")).collect();
    assert_says_all(&votes, &[&policies, &containers]);
}

#[test]
fn a_folder_without_a_ledger_is_refused_and_gets_none() {
    assert_says(&dry_run(&Home::new(), TWO_STAY).failed(1), "is not a node's folder");
    let home = Consortium::create("").alpha.home;
    assert_says(&dry_run(&home, TWO_STAY).failed(1), "has no ledger to relaunch");
    assert!(!home.file(tests::lmdb::BLOCK).exists());
}

#[test]
#[ignore = "slow"]
fn repeating_the_commands_changes_nothing_and_only_a_deliberate_rollback_undoes_a_relaunch() {
    let (mut consortium, done) = Consortium::relaunched();
    consortium.alpha.client().commit(&batch("after the relaunch"));
    consortium.stop_all();
    let home = consortium.alpha.home.clone();
    let before = contents(&home);
    for last in ["--dry-run", &format!("--to-network {}", done.new_id)] {
        let repeated = home.on_folder(&format!("relaunch {TWO_STAY} {last}")).ok();
        assert!(repeated.starts_with("already relaunched"), "{repeated}");
        assert_eq!(shown(&repeated, "network"), done.new_id);
    }
    let other = dry_run(&home, &TWO_STAY.replace("threshold 2", "threshold 1")).failed(1);
    assert_says(&other, "already relaunched at height");
    let roll_back = done.agreed.rollback();
    assert_says_all(&home.on_folder(&roll_back).failed(1), &["undoes the relaunch", "--from-network"]);
    let tried = home.on_folder(&format!("{roll_back} --dry-run"));
    assert_says(&tried.stderr, "the removed validators and members return");
    assert_says(&shown(&tried.ok(), "committee"), "g1");
    assert_eq!(contents(&home), before);

    // Gamma has kept its files. It takes the new network file, and is needed again.
    let Consortium { alpha, beta, gamma, .. } = &mut consortium;
    for partner in [&*alpha, &*beta] {
        partner.home.on_folder(&format!("{roll_back} --from-network {}", done.new_id)).ok();
    }
    gamma.user().ok("rm -r g1/data; cp a1/etc/network.toml g1/etc/");
    start_together([&mut *alpha, &mut *beta, &mut *gamma]);
    gamma.client().commit(&batch("old committee"));
    assert_eq!(alpha.client().status()["epoch"], "0");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn repeating_the_guide_from_the_newest_block_ends_with_the_way_back() {
        let (mut consortium, _) = Consortium::relaunched();
        consortium.alpha.client().commit(&batch("after the relaunch"));
        let newest = consortium.stop_all();
        let Consortium { alpha, beta, .. } = &mut consortium;
        alpha.home.on_folder(&newest.rollback()).ok();
        assert_says_all(
            &dry_run(&alpha.home, TWO_STAY).failed(1),
            &["no second relaunch", &newest.plain_rollback()],
        );
        beta.home.on_folder(&newest.rollback()).ok();
        start_together([&mut *alpha, &mut *beta]);
        beta.client().commit(&batch("together again"));
    }

    #[test]
    #[ignore = "slow"]
    fn a_node_that_is_behind_a_relaunch_is_told_what_the_new_network_file_means() {
        let mut consortium = Consortium::start();
        consortium.alpha.client().commit(&batch("before the backup"));
        let backed_up = consortium.wait_same_head();
        consortium.beta.stop();
        consortium.beta.home.on_folder("backup create older").ok();
        consortium.alpha.client().commit(&batch("after the backup"));
        let agreed = consortium.stop_all();
        let Consortium { alpha, beta, gamma, delta } = &consortium;
        alpha.relaunch_from(&agreed, TWO_STAY);
        let with_new_file = |home| Start::as_settled(home, &[]).arg("--network").arg(alpha.network_file());

        assert_says(&with_new_file(&gamma.home).refusal(), &agreed.plain_rollback());
        gamma.home.on_folder(&agreed.rollback()).ok();
        assert_says(&with_new_file(&gamma.home).refusal(), "run `dgt relaunch`");

        delta.user().ok("rm -r d1/data");
        let notice = "adopting a network file with rollback records";
        assert_says(&with_new_file(&delta.home).serve().stop(), notice);
        assert!(
            !with_new_file(&delta.home).serve().stop().contains(notice),
            "the second start adopts nothing"
        );

        beta.home.on_folder("backup restore older --replace --network a1/etc/network.toml").ok();
        let before = contents(&beta.home);
        let refused = beta.home.on_folder(&backed_up.rollback()).failed(2);
        assert_says_all(&refused, &["looks like a relaunch", "start this node instead", "--from-network"]);
        assert_eq!(contents(&beta.home), before);
    }

    #[test]
    #[ignore = "slow"]
    fn a_node_with_the_new_network_file_waits_for_both_commands() {
        let (mut consortium, agreed) = stopped();
        let Consortium { alpha, beta, .. } = &mut consortium;
        // Beta has moved, and the founders' file still has its old address.
        let moved = format!("127.0.0.1:{}", tests::testnet::free_ports(1));
        let flags = format!("{TWO_STAY} --address b1={moved}");
        beta.user().ok(&format!("sed -i 's/{}/{moved}/' b1/etc/dgt.toml", beta.address));
        let id = alpha.relaunch_from(&agreed, &flags);

        beta.user().ok("cp a1/etc/network.toml b1/etc/");
        assert_says(&beta.home.refusal(), "dgt rollback");
        assert_says(&dry_run(&beta.home, &flags).failed(1), &agreed.plain_rollback());
        beta.home.on_folder(&agreed.rollback()).ok();
        assert_says(&beta.home.refusal(), "dgt relaunch");
        assert_says(&beta.home.on_folder(&agreed.rollback()).failed(1), "dgt relaunch");
        assert_says(&dry_run(&beta.home, TWO_STAY).failed(1), "these flags produce another");
        assert_eq!(relaunch(&beta.home, &flags), id);
        assert_eq!(contents(&beta.home).1, contents(&alpha.home).1);

        start_together([&mut *alpha, &mut *beta]);
        alpha.client().commit(&batch("at the new address"));
    }

    #[test]
    #[ignore = "slow"]
    fn a_node_that_was_relaunched_with_other_flags_gets_no_link_until_it_is_corrected() {
        let (mut consortium, agreed) = stopped();
        let Consortium { alpha, beta, .. } = &mut consortium;
        let id = alpha.relaunch_from(&agreed, TWO_STAY);
        // Beta confirms its own id, without comparing.
        assert_ne!(beta.relaunch_from(&agreed, &TWO_STAY.replace("threshold 2", "threshold 1")), id);
        alpha.start();
        beta.start();
        wait_refused_link(alpha, beta);
        beta.stop();
        let refused = beta.home.on_folder(&format!("relaunch {TWO_STAY} --to-network {id}")).failed(1);
        assert_says(&refused, "relaunch.md#the-ids-differ");

        beta.user()
            .ok("find b1/data -mindepth 1 ! -name private-01.lmdb -delete; cp a1/etc/network.toml b1/etc/");
        start_together([&mut *alpha, &mut *beta]);
        beta.client().commit(&batch("corrected"));
    }

    #[test]
    #[ignore = "slow"]
    fn blocks_after_the_rollback_and_a_name_that_changed_hands_are_refused() {
        let (mut consortium, agreed) = stopped();
        for partner in consortium.partners() {
            partner.home.on_folder(&agreed.rollback()).ok();
        }
        consortium.start_all();
        // Gamma also takes the name that beta has given up.
        consortium.beta.as_admin("dgt member set second --node b1");
        consortium.wait_same_head();
        consortium.gamma.as_admin("dgt member set beta --node g1");
        let newest = consortium.stop_all();
        let home = &consortium.alpha.home;
        let before = contents(home);
        let refused = home.on_folder(&format!("relaunch {TWO_STAY} {ANY_ID}")).failed(1);
        assert_says_all(&refused, &["blocks were committed after this node's last rollback", &newest.id]);
        assert_eq!(contents(home), before);

        home.on_folder(&newest.rollback()).ok();
        assert_says(&dry_run(home, TWO_STAY).failed(1), "or several claim it");
        relaunch(home, &TWO_STAY.replace("beta", "beta.pub"));
    }
}
