//! docs/operate/saved-states.md: switching a test network between states, with `dgt testnet` and, as
//! docs/reference/lmdb.md shows, with LMDB's tools.

use tests::node::{Home, Start};
use tests::page::Page;
use tests::testnet::free_ports;
use tests::tools;
use tests::user::{User, assert_says};

/// A network in the folder `net`, whose nodes are stopped even if the test fails.
struct Network {
    home: Home,
    user: User,
    urls: Vec<String>,
}

impl Network {
    fn up(clusters: u16, nodes: u16) -> Self {
        let home = Home::new();
        let (user, count) = (home.user(), clusters * nodes);
        let base = free_ports(u64::from(count) * 3);
        user.ok(&format!(
            "dgt testnet create --clusters {clusters} --nodes {nodes} --port-base {base} --out net"
        ));
        let urls = (0..count).map(|node| format!("http://127.0.0.1:{}", base + 3 * node + 1)).collect();
        let network = Self { home, user, urls };
        network.user.ok("dgt testnet up net");
        network
    }

    /// Two nodes, stopped in the state `second`, in which carol has 105. In the state `first`, she has 100.
    fn with_two_states() -> Self {
        let network = Self::up(1, 2);
        network.write("set carol 100");
        network.follow("save", "first");
        network.write("inc carol 5");
        network.check_carol(105);
        network.user.ok("dgt testnet down net; dgt testnet save net second");
        network
    }

    fn follow(&self, block: &str, name: &str) {
        self.user.ok(&recipe(block, name));
    }

    fn write(&self, words: &str) {
        write(&self.user, &self.urls, words);
    }

    fn check_carol(&self, value: u32) {
        check_carol(&self.user, &self.urls, value);
    }

    /// The checksums of a node's ledger and of the file that counts its starts.
    fn files_of(&self, node: u16) -> String {
        self.user.ok(&format!("cd net/dgt_clust/c1/dgt{node}; cksum data/*.lmdb keys/vote-generation"))
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        self.user.kill_testnet();
    }
}

fn recipe(block: &str, name: &str) -> String {
    let pages = ["docs/operate/saved-states.md", "docs/reference/lmdb.md"];
    Page { text: pages.map(|path| Page::read(path).text).concat() }.block(block).replace("NAME", name)
}

fn write(user: &User, urls: &[String], words: &str) {
    assert_eq!(user.json(&format!("dgt bgt {words} --url {}", urls[0]))["outcome"], "committed");
}

fn check_carol(user: &User, urls: &[String], value: u32) {
    for url in urls {
        user.wait_for(&format!("dgt bgt show carol --url {url}"), &format!("carol {value}\n"));
    }
}

/// Saves two states, and then switches to each of them twice. Each switch abandons a block that no state contains.
fn switch_back_and_forth(user: &User, urls: &[String], save: impl Fn(&str), restore: impl Fn(&str)) {
    write(user, urls, "set carol 100");
    save("first");
    write(user, urls, "inc carol 100");
    write(user, urls, "inc carol 100");
    save("second");
    for (name, value, added) in [("first", 100, 1), ("second", 300, 2), ("first", 100, 3), ("second", 300, 4)]
    {
        restore(name);
        check_carol(user, urls, value);
        write(user, urls, &format!("inc carol {added}"));
        check_carol(user, urls, value + added);
    }
}

fn discarding(recipe: &str, name: &str) -> String {
    recipe.replace(&format!(" {name}\n"), &format!(" {name} --discard\n"))
}

#[test]
fn a_missing_node_folder_is_refused_and_not_created() {
    let user = Home::new().user();
    user.ok("dgt testnet create --clusters 1 --nodes 2 --out net; dgt testnet save net first
         mv net/dgt_clust/c1/dgt2 moved; mkdir site; cp net/network.toml site");
    user.refused("dgt testnet restore net first --discard", "dgt2 does not exist");
    assert_eq!(user.ok("ls net/dgt_clust/c1"), "dgt1\n");

    // A real network's folder has a network file too.
    user.refused("dgt testnet save site first", "dgt1 does not exist");
    user.refused("dgt testnet restore site first", "there is no state first");
    user.refused("dgt testnet forget site first", "there is no state first");
    assert_eq!(user.ok("ls -A site"), "network.toml\n");
}

#[test]
#[ignore = "slow"]
fn nothing_is_overwritten_without_a_flag_and_a_damaged_state_changes_nothing() {
    let network = Network::with_two_states();
    let user = &network.user;
    let states = user.json("dgt testnet states net");
    assert_eq!([&states[0]["name"], &states[1]["name"]], ["first", "second"]);
    assert_eq!([&states[0]["height"], &states[1]["height"]], [1, 2]);
    assert_eq!(user.ok("stat -c %a net/states"), "700\n");
    user.refused("dgt testnet save net first", "--replace");
    user.refused("dgt testnet restore net third", "the saved states are first, second");
    assert_says(&user.run("dgt testnet forget net ../keys").failed(2), "letters");

    // The present state is saved, so no flag is needed. Settings are no part of a state.
    user.ok("echo '# mine' >> net/dgt_clust/c1/dgt1/etc/dgt.toml");
    network.follow("restore", "first");
    assert_says(&user.read("net/dgt_clust/c1/dgt1/etc/dgt.toml"), "# mine");
    network.write("inc carol 7");
    user.refused("dgt testnet save net third", "c1-1 is running");
    user.ok("dgt testnet down net --only c1-1");
    user.refused("dgt testnet restore net first --discard", "c1-2 is running");
    user.ok("dgt testnet down net");
    let before = [1, 2].map(|node| network.files_of(node));
    // It has the same height as `second`.
    user.refused("dgt testnet restore net first", "at height 2, is not saved");

    user.ok("cd net/states; for copy in flipped short foreign escaping; do cp -R first $copy; done
         printf x | dd of=flipped/c1-2/data/block-01.lmdb bs=1 seek=9000 conv=notrunc
         rm short/c1-2/keys/vote-generation
         sed -i -E '/\"network\":/s/[0-9a-f]{8}\"/00000000\"/' foreign/state.json
         sed -i 's,keys/vote.pub,keys/../../vote.pub,' escaping/state.json");
    for (name, cause) in [
        ("flipped", "data/block-01.lmdb of c1-2 has changed"),
        ("short", "vote-generation"),
        ("foreign", "another network"),
        ("escaping", "is no file of a state"),
    ] {
        user.refused(&format!("dgt testnet restore net {name} --discard"), cause);
    }
    user.refused("dgt testnet states net", "escaping is not listed");
    assert_eq!([1, 2].map(|node| network.files_of(node)), before);

    user.ok(
        "dgt testnet save net second --replace; dgt testnet restore net first; dgt testnet forget net first",
    );
    user.refused("dgt testnet restore net first", "there is no state first");
    user.ok("dgt testnet restore net second --discard; dgt testnet up net");
    network.check_carol(107);
}

#[test]
#[ignore = "needs strace"]
fn a_restore_that_is_killed_between_two_nodes_leaves_none_that_starts() {
    tools::require("strace");
    let network = Network::with_two_states();
    let user = &network.user;
    let kill =
        "strace -f -o /dev/null -e inject=/^unlink:signal=KILL -P $PWD/net/dgt_clust/c1/dgt2/keys/net.pub";
    assert_ne!(user.run(&format!("{kill} dgt testnet restore net first")).code, Some(0));
    user.ok("cmp net/states/first/c1-1/data/block-01.lmdb net/dgt_clust/c1/dgt1/data/block-01.lmdb");
    let advice = "dgt testnet restore DIR first";
    for node in ["net/dgt_clust/c1/dgt1", "net/dgt_clust/c1/dgt2"] {
        assert_says(&Start::as_settled(&network.home.beside(node), &[]).refusal(), advice);
    }
    user.refused("dgt testnet up net", advice);
    user.refused("dgt testnet save net second --replace", advice);
    network.follow("restore", "first");
    network.write("inc carol 1");
    network.check_carol(101);
}

mod long {
    use tests::docker::{Project, Release, compose_program, image, nodes, require_docker, write_project};
    use tests::node::{Home, folder};
    use tests::tools;

    use super::*;

    #[test]
    #[ignore = "needs the LMDB tools"]
    fn two_clusters_switch_between_stock_dumps() {
        tools::require("mdb_load");
        let network = Network::up(2, 4);
        let (dump, load) =
            (|name: &str| network.follow("dump", name), |name: &str| network.follow("load", name));
        switch_back_and_forth(&network.user, &network.urls, dump, load);
    }

    /// Runs a command again and again, and kills it one call later each time, until it completes.
    fn kill_at_each_step(network: &Network, command: &str, prepare: &str, check: impl Fn()) {
        tools::require("strace");
        for (calls, stride) in [("/^rename", 1), ("/^unlink", 1), ("fsync", 7)] {
            for call in (1..).step_by(stride) {
                network.user.ok(prepare);
                let kill = format!("strace -f -o /dev/null -e inject={calls}:signal=KILL:when={call}");
                let ran = network.user.run(&format!("{kill} {command}"));
                assert!(matches!(ran.code, Some(0 | 137) | None), "{ran:?}");
                check();
                if ran.code == Some(0) {
                    assert!(call > 1, "{command} was never killed at {calls}");
                    break;
                }
            }
        }
    }

    #[test]
    #[ignore = "needs strace"]
    fn kills_at_every_step_lose_no_state_and_mix_none() {
        let network = Network::with_two_states();
        let user = &network.user;
        let [first, second] = ["first", "second"].map(|name| {
            user.ok(&format!("dgt testnet restore net {name}"));
            [1, 2].map(|node| network.files_of(node))
        });
        let is_one_state = |nodes: &[u16]| {
            let has = |state: &[String; 2]| {
                nodes.iter().all(|node| network.files_of(*node) == state[usize::from(*node) - 1])
            };
            has(&first) || has(&second)
        };

        kill_at_each_step(
            &network,
            "dgt testnet restore net first",
            "dgt testnet restore net second",
            || {
                let may_start = |node: &u16| {
                    !user.file(&format!("net/dgt_clust/c1/dgt{node}/keys/unfinished-switch")).exists()
                };
                assert!(is_one_state(&Vec::from_iter([1, 2].into_iter().filter(may_start))));
            },
        );

        let prepare = "dgt testnet restore net first; dgt testnet save net either --replace; dgt testnet restore net second";
        kill_at_each_step(&network, "dgt testnet save net either --replace", prepare, || {
            assert_eq!([1, 2].map(|node| network.files_of(node)), second);
            assert_eq!(user.json("dgt testnet states net --strict").as_array().unwrap().len(), 3);
            user.ok("dgt testnet restore net either");
            assert!(is_one_state(&[1, 2]));
        });
    }

    fn switch_with_compose(save: &str, restore: &str) {
        require_docker();
        let folder = folder();
        write_project(&folder, 2, 2);
        let project = Project::new(&folder, "net/docker-compose.yml");
        let user = Home::within(&folder, "net")
            .user()
            .with("COMPOSE_PROJECT_NAME", project.name())
            .with("DOCKER_CONFIG", std::env::home_dir().unwrap_or_default().join(".docker"))
            .with("DGT_IMAGE", image(Release::This));
        let nodes = nodes(&user.read("net/docker-compose.yml"), "127.0.0.1");
        let urls = Vec::from_iter(nodes.iter().map(|(_, client)| client.url().to_owned()));
        let follow = |script: String| {
            user.ok(&format!("cd net\n{}", script.replace("docker-compose", compose_program())));
        };
        project.compose(&["up", "--detach"]);
        switch_back_and_forth(
            &user,
            &urls,
            |name| follow(recipe(save, name)),
            |name| follow(discarding(&recipe(restore, name), name)),
        );
    }

    #[test]
    #[ignore = "needs Docker"]
    fn volumes_switch_between_saved_states() {
        switch_with_compose("compose-save", "compose-restore");
    }

    #[test]
    #[ignore = "needs Docker and the LMDB tools"]
    fn volumes_switch_between_stock_dumps() {
        tools::require("mdb_load");
        switch_with_compose("compose-dump", "compose-load");
    }

    #[test]
    #[ignore = "needs the LMDB tools"]
    fn a_load_into_newer_files_is_named() {
        tools::require("mdb_load");
        let network = Network::up(1, 1);
        let user = &network.user;
        network.write("set carol 100");
        network.follow("dump", "first");
        network.write("inc carol 100");
        let node = "net/dgt_clust/c1/dgt1";
        user.ok(&format!(
            "dgt testnet down net
         for dump in net/dumps/first/dgt_clust/c1/dgt1/*.dump; do
           mdb_load -n -f $dump {node}/data/$(basename $dump .dump)
         done"
        ));
        let named = "mdb_load has merged a dump of height 1 into the newer block-01.lmdb";
        user.refused(&format!("dgt next-start --trust-vote-store --home {node}"), named);
        user.refused("dgt testnet up net", named);
        user.refused("dgt testnet save net merged", named);
        let start = || Start::as_settled(&network.home.beside(node), &[]);
        assert_says(&start().refusal(), named);

        network.follow("load", "first");
        network.write("inc carol 1");
        network.check_carol(101);
    }

    #[test]
    #[ignore = "slow"]
    fn two_clusters_switch_between_saved_states() {
        let network = Network::up(2, 4);
        let restore = |name: &str| drop(network.user.ok(&discarding(&recipe("restore", name), name)));
        switch_back_and_forth(&network.user, &network.urls, |name| network.follow("save", name), restore);
        network.user.ok("dgt testnet down net; dgt verify --home net/dgt_clust/c2/dgt4");
    }
}
