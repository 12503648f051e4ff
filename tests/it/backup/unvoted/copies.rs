//! Mirrors, archives and restores store nothing that nobody voted for unless the user accepts it.

use genesis::NetworkFile;
use ledger_types::Rollback;
use tests::epochs::network_file;
use tests::load::batch;
use tests::node::Home;
use tests::postgres::Postgres;
use tests::relaunched::Consortium;
use tests::user::assert_says;

use super::checkers::WARNING;

#[test]
#[ignore = "needs PostgreSQL"]
fn a_block_without_a_certificate_is_not_stored_until_a_later_one_covers_it() {
    let home = Home::new();
    let (node, user) = (home.start(), home.user());
    node.client().commit(&batch("kept"));
    let kept = node.client().head();
    node.client().commit(&batch("undone"));
    user.copy(network_file(&home), "old.toml");
    user.ok(&format!("dgt archive blocks --from {} --network old.toml", node.client().url()));
    node.stop();
    // The record cuts the archived run off from its certificate.
    let record =
        NetworkFile::rollback_toml(&Rollback { height: kept.height, block: kept.id.parse().unwrap() });
    user.save("new.toml", user.read("old.toml") + &record);
    let postgres = Postgres::start();
    postgres.create_database("mirror");
    let copiers = ["dgt archive copy".to_owned(), format!("dgt feed '{}' --once", postgres.url("mirror"))]
        .map(|copier| format!("{copier} --network new.toml --from blocks"));

    let words = format!("no certificate shows that a committee voted for block {}", kept.height);
    for copier in &copiers {
        // A service is restarted after a refusal.
        for _ in 0..2 {
            user.refused(copier, &words);
        }
    }

    home.on_folder(&kept.rollback()).ok();
    let node = home.start();
    node.client().commit(&batch("later"));
    for copier in &copiers {
        let copied = user.run(&format!("{copier},{}", node.client().url()));
        assert!(!copied.stderr.contains("voted for"), "{copied:?}");
        let report = copied.ok();
        assert!(report.trim_end().ends_with(&format!(" {}", node.client().head().height)), "{report}");
    }
}

#[test]
#[ignore = "slow"]
fn a_restore_refuses_a_relaunch_that_the_node_has_not_adopted_before() {
    let (mut consortium, relaunch) = Consortium::relaunched();
    consortium.alpha.stop();
    consortium.beta.stop();
    let user = consortium.alpha.home.user();
    user.ok("dgt backup create set --home a1");
    let restore = "dgt backup restore set --replace --network a1/etc/network.toml";

    let old_file = user.read("g1/etc/network.toml");
    assert_says(&user.run(&format!("{restore} --home g1")).failed(2), WARNING);
    assert_eq!(user.read("g1/etc/network.toml"), old_file);

    // The partner's own file names the relaunch, and so does the sealed file in the node's own backup.
    user.ok("cp a1/etc/network.toml new.toml; rm a1/etc/network.toml");
    let accepted = format!("--home d1 --accept-unvoted {}", relaunch.new_id);
    for flags in ["--home b1", "--home a1", &accepted] {
        let restored = user.run(&format!("dgt backup restore set --replace --network new.toml {flags}"));
        assert!(!restored.stderr.contains(WARNING), "{flags}: {restored:?}");
        restored.ok();
    }
}
