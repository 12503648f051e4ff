//! Archives that begin at a base, and sources that have the chain only together.

use tests::node::{Home, names};
use tests::pruning::{KEPT_BLOCKS, PRUNE_ALL, add_blocks, close_pair, end_epoch, start};
use tests::replicas::follow;
use tests::user::assert_says;

#[test]
fn an_archive_that_has_lost_its_position_keeps_its_longer_file() {
    let home = Home::new();
    let node = home.start();
    let archive =
        |folder: &str, source: &str| home.on_folder(&format!("archive {folder} --from {source}")).ok();
    for folder in ["short", "long"] {
        add_blocks(node.client(), 1);
        archive(folder, node.client().url());
    }
    std::fs::remove_file(home.scratch("long/next")).unwrap();
    archive("long", "short");
    assert!(!names(&home.scratch("long")).iter().any(|name| name.contains(".tmp")));
    assert_says(&archive("copy", "long"), "ends at block 2");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn an_archive_begins_at_a_base_and_joins_others() {
        let mut network = start(1);
        let (home, client) = (network.home(0).clone(), network.client(0).clone());
        let (user, url) = (home.user(), client.url());
        let archive = |words: &str| home.on_folder(&format!("archive {words}"));
        add_blocks(&client, 1);
        let first = client.head();
        archive(&format!("short --from {url}")).ok();
        end_epoch(&network);
        let base = close_pair(&client);
        archive(&format!("old --from {url}")).ok();
        let second_end = close_pair(&client);
        add_blocks(&client, KEPT_BLOCKS);
        network.stop(0);
        user.copy(home.path(), "unpruned");
        home.on_folder(&format!("prune --before {} --no-archive --force", base + 1)).ok();
        network.start_node(0);
        let head = client.head();
        let (whole, recent) =
            (format!("ends at block {}", head.height), format!("{}:{}", head.height, head.id));

        let refusal =
            archive(&format!("new --from {url} --checkpoint {}:{}", first.height, first.id)).failed(1);
        assert_says(&refusal, "Choose a later block");
        // The source that does not answer may have the older blocks.
        archive(&format!("new --from {url},missing")).failed(1);
        for words in [format!("new --from {url} --checkpoint {recent}"), "copy --from new".to_owned()] {
            let gap = format!("the archive would begin at block {}", base + 1);
            assert_says(&archive(&words).failed(1), &gap);
            let ran = archive(&format!("{words} --strict=false"));
            assert_says(&ran.stderr, &gap);
            assert_says(&ran.ok(), &whole);
        }
        user.save("new/base.json", "{");
        assert_says(&archive("other --from new").failed(1), "base.json is damaged");
        assert_says(&archive(&format!("gap --from short,{url}")).failed(1), "no source has block 2");

        let behind = follow(&Home::new(), &home, home.scratch("old")).serve();
        tests::wait::until("the replica has the archive", || behind.client().head().height, |it| *it == base);
        let sources =
            ["old,copy".to_owned(), format!("old,{url}"), format!("{url},{}", behind.client().url())];
        for (index, sources) in sources.iter().enumerate() {
            for (folder, flag) in [("plain", String::new()), ("checked", format!("--checkpoint {recent}"))] {
                assert_says(&archive(&format!("{folder}-{index} --from {sources} {flag}")).ok(), &whole);
            }
        }
        // An archive of another chain does not have the block on which the node's build.
        let other = Home::new();
        let stranger = other.start();
        add_blocks(stranger.client(), base);
        other.on_folder(&format!("archive foreign --from {}", stranger.client().url())).ok();
        let foreign = other.scratch("foreign");
        let refusal =
            archive(&format!("mixed --from {},{url} --checkpoint {recent}", foreign.display())).failed(1);
        assert_says(&refusal, "does not have the checkpoint");

        network.stop(0);
        let deleted = format!("to {second_end} (pair");
        let prune = PRUNE_ALL.replace("--no-archive", "--archive copy");
        assert_says(&home.on_folder(&prune).ok(), &deleted);
        let unpruned = home.beside("unpruned");
        assert_says(&unpruned.on_folder(&prune).failed(1), "000000000001.run is missing");
        assert_says(&unpruned.on_folder(&format!("{prune} --archive old")).ok(), &deleted);
    }
}
