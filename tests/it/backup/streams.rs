//! Backup sets that leave the machine through standard output.

use std::net::TcpStream;
use std::process::{Child, Stdio};

use tests::front::{response_with, serve};
use tests::node::{Home, names};
use tests::page::Page;
use tests::testnet::free_ports;
use tests::tools;
use tests::user::assert_says;
use tests::wait::wait;

#[test]
fn a_streamed_set_restores_a_node_and_leaves_nothing_behind() {
    let home = Home::new();
    let node = home.start();
    let user = node.operator();
    user.ok("dgt bgt set alice 100 && dgt backup create - --compress > running.tar");
    node.stop();
    // A command that was killed has left this.
    user.ok("dgt backup create left && mv left $DGT_HOME/backup/dgt-in-transit-1700000000000");
    let ran = user.run("dgt backup create - | cat > stopped.tar");
    assert_says(&ran.stderr, "standard output: created");
    ran.ok();
    assert_eq!(names(&home.path().join("backup")), [""; 0]);
    assert!(!user.file("-").exists());

    let digests = home.digests();
    for set in ["running", "stopped"] {
        user.ok(&format!("mkdir {set} && tar -xf {set}.tar -C {set} && dgt backup verify {set}"));
        user.refused(&format!("dgt backup restore - < <(cat {set}.tar running.tar)"), "more data follows");
        user.ok(&format!("dgt backup restore - --replace < {set}.tar"));
        assert_eq!(home.digests()[..3], digests[..3], "{set}");
    }
}

#[test]
fn a_set_that_waits_for_its_stream_displaces_no_other_and_ends_with_the_node() {
    let home = Home::new();
    let node = home.start();
    let create = "dgt backup create $DGT_HOME/backup";
    let (waiting, own) = ("dgt-in-transit-1900000000000", "stream-1900000000000");
    node.operator().ok(&format!("{create}/monday; {create}/{waiting}; {create}/{own} --keep 2"));
    assert_eq!(names(&home.path().join("backup")), [waiting, "monday", own]);
    node.stop();
    home.start().stop();
    assert_eq!(names(&home.path().join("backup")), ["monday", own]);
}

#[test]
fn a_stream_that_is_cut_short_fails_and_is_no_set() {
    let home = Home::new();
    let node = home.start();
    let user = node.operator();
    user.ok("seq 5000 | sed 1iid | dgt container import t - --create && dgt backup create - > whole.tar");
    assert_says(&user.fails("dgt backup create - | head -c 1000 > /dev/null"), "the stream is incomplete");
    user.refused("dgt backup create - --incremental", "leave out");
    assert_eq!(names(&home.path().join("backup")), [""; 0]);
    node.stop();

    let digests = home.digests();
    let listed = user.ok("tar -tRf whole.tar");
    let starts =
        listed.lines().filter(|line| !line.contains("**")).map(|line| line[6..].split(':').next().unwrap());
    // Before each file, within its header, and within its content.
    for end in starts.flat_map(|block| [0, 100, 520].map(|more| block.parse::<u64>().unwrap() * 512 + more)) {
        user.ok(&format!("head -c {end} whole.tar > cut.tar"));
        user.fails("dgt backup restore - --replace < cut.tar");
    }
    assert_eq!(home.digests(), digests);
}

#[test]
fn a_url_is_never_taken_for_a_path() {
    let node = Home::new().start();
    let user = node.operator();
    for command in [
        "backup create nightly --url http://127.0.0.1:1 --fetch s3://bucket/sets",
        "backup create s3://bucket/cold",
        "archive s3://bucket/history --from $DGT_API_URL --network $DGT_HOME/etc/network.toml",
        "snapshot save s3://bucket/snapshot --from $DGT_API_URL --block $(printf %0128d 0)",
        "keys export s3://bucket/node.keys",
        "export state -o s3://bucket/state.jsonl",
    ] {
        assert_says(&user.run(&format!("dgt {command}")).failed(2), "is a URL");
        assert!(!user.file("s3:").exists(), "{command}");
    }
    assert_says(&user.run("dgt backup create vault:sets").failed(2), "is a folder on this machine");
}

struct Server(Child);

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
#[ignore = "needs rclone"]
fn the_manuals_recipe_keeps_encrypted_sets_in_a_bucket() {
    let home = Home::new();
    let node = home.start();
    let address = format!("127.0.0.1:{}", free_ports(1));
    let user = node
        .operator()
        .with_programs(tools::installed("rclone/bin"))
        .with("S3_URL", format!("http://{address}"))
        .with("S3_REGION", "eu-central-1")
        .with("S3_KEY", "test-key")
        .with("S3_SECRET", "test-secret")
        .with("PASSPHRASE", "test-passphrase");
    user.ok("mkdir disk && dgt bgt set alice 100");
    let mut serve =
        user.command(&format!("rclone serve s3 disk --addr {address} --auth-key test-key,test-secret"));
    let _server = Server(serve.stderr(Stdio::null()).spawn().unwrap());
    wait("the S3 server", || TcpStream::connect(&address).map_err(|error| error.to_string()));

    let page = Page::read("docs/reference/backups.md");
    user.ok(&page.block("rclone"));
    user.ok(&page.block("upload"));
    assert_eq!(user.ok("find disk -type f | wc -l; grep -rl lmdb.dump disk || true"), "1\n");
    // A night on which the backup fails must not replace the set.
    user.fails(&page.block("upload").replace("--compress", "--incremental"));

    // A set that lacks something is the newest all the same, but displaces no other.
    user.ok("rclone touch vault:2001-01-01.tar --timestamp 2001-01-01T03:00:00");
    user.ok("dgt bgt set bob 7 && ln -s nowhere $DGT_HOME/etc/lost.pem");
    user.refused(&page.block("upload"), "the set lacks etc/lost.pem");
    let sets = user.ok("rclone lsf vault:");
    assert!(sets.contains("2001-01-01.tar") && !sets.contains("unfinished"), "{sets}");
    user.ok("rm $DGT_HOME/etc/lost.pem");
    user.ok(&page.block("upload"));
    assert!(!user.ok("rclone lsf vault:").contains("2001-01-01.tar"));
    node.stop();

    let digests = home.digests();
    user.ok("rm -r $DGT_HOME/data/*; cp $DGT_HOME/etc/network.toml .");
    user.ok(&page.block("download"));
    assert_eq!(home.digests()[..3], digests[..3]);
}

#[test]
#[ignore = "needs rclone"]
fn the_manuals_recipe_creates_a_bucket_in_its_region() {
    for (region, location) in [("eu-central-1", Some("eu-central-1")), ("us-east-1", None)] {
        // Like AWS, this mock checks the region in each signature, and the location of a new bucket.
        let url = serve(move |request| {
            let signed = request.header("authorization").and_then(|header| header.split('/').nth(2));
            let body = String::from_utf8_lossy(&request.body);
            let named = body.split("<LocationConstraint>").nth(1).and_then(|rest| rest.split('<').next());
            let code = if signed != Some(region) {
                "AuthorizationHeaderMalformed"
            } else if request.head.starts_with("PUT ") && named != location {
                "IllegalLocationConstraintException"
            } else {
                return response_with("200 OK", "");
            };
            response_with("400 Bad Request", format!("<Error><Code>{code}</Code></Error>"))
        });
        let user = Home::new().user().with_programs(tools::installed("rclone/bin"));
        let secrets = "S3_KEY=test-key S3_SECRET=test-secret PASSPHRASE=test-passphrase";
        let recipe = Page::read("docs/reference/backups.md").block("rclone");
        user.ok(&format!("S3_URL={url} S3_REGION={region} {secrets}\n{recipe}"));
    }
}
