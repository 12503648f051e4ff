//! What commands do with redirects, proxies, and passwords in URLs.

use std::os::unix::fs::PermissionsExt as _;

use tests::binary::run;
use tests::front::{response, serve};
use tests::node::{Home, Start};
use tests::testnet::{Testnet, free_ports};
use tests::user::{assert_says, assert_says_all};
use tests::wait::until;

#[test]
fn only_202_means_accepted_and_only_reads_follow_a_redirect() {
    let node = Home::new().start();
    let target = node.client().url().to_owned();
    let location = format!("{target}/batches");
    let node_url = target.clone();
    let swallows_posts =
        serve(
            move |request| {
                if request.posts_batches() { response("200 OK") } else { request.pass_to(&node_url) }
            },
        );
    let moved =
        serve(move |it| response(&format!("301 Moved Permanently\r\nlocation: {target}{}", it.target())));
    for (url, words) in [(&moved, location.as_str()), (&swallows_posts, "instead of 202")] {
        assert_says(&node.user().run(&format!("dgt bgt set alice 1 --wait 0 --url {url}")).failed(3), words);
    }
    assert_eq!(node.user().ok(&format!("dgt block list --url {moved}")), node.user().ok("dgt block list"));
}

#[test]
#[ignore = "slow"]
fn the_advice_of_an_import_names_the_node_that_still_works() {
    let node = Home::new().start();
    node.user().ok("dgt container create meters 'id LONG, PRIMARY KEY (id)'");
    node.user().save("meters.csv", "id\n1\n");
    // One node fails from the first post on. The other takes batches, but never decides them.
    let [failing, working] = ["502 Bad Gateway", "202 Accepted"].map(|status| {
        let node = node.client().url().to_owned();
        serve(move |request| if request.posts_batches() { response(status) } else { request.pass_to(&node) })
    });
    let import =
        format!("dgt container import meters meters.csv --wait 1 --url {failing} --fallback {working}");
    let error = node.home().user().run(&import).failed(3);
    assert!(error.contains("may still be committed") && error.trim_end().ends_with(&working), "{error}");
}

#[test]
fn an_unusable_proxy_is_not_bypassed() {
    let node = Home::new().start();
    // This short form of 127.0.0.1 is not recognized as the own machine.
    let url = node.client().url().replace("127.0.0.1", "127.1");
    let proxy = serve(|_| response("502 Bad Gateway"));
    for (start, words) in [
        ("socks5://", "ALL_PROXY names a SOCKS proxy"),
        ("htp://", "ALL_PROXY is not the URL"),
        (&format!("{proxy}#word@"), "ALL_PROXY has a password with #"),
    ] {
        let mut command = node.home().command();
        command
            .env_clear()
            .env("ALL_PROXY", proxy.replace("http://", start))
            .args(["block", "list", "--url", &url]);
        assert_says(&run(&mut command).failed(1), words);
        run(command.env("NO_PROXY", "127.1")).ok();
    }
}

#[test]
fn an_encoded_password_works_and_stays_private() {
    let network = Testnet::start(1, 1);
    let node = network.client(0).url().to_owned();
    let guarded = serve(move |request| match request.header("authorization") {
        // ann:s3cret@/#,
        Some("Basic YW5uOnMzY3JldEAvIyw=") => request.pass_to(&node),
        _ => response("401 Unauthorized"),
    });
    let url = guarded.replace("://", "://ann:s3cret%40%2F%23%2C@");
    let home = network.home(0).beside("new");
    let join = format!(
        "dgt join {url} --network-id {} --name new --address 127.0.0.1:{} --api 127.0.0.1:0 --home new",
        network.lineage(0).current(),
        free_ports(1)
    );
    assert!(!home.user().ok(&join).contains("s3cret"));
    let settings = home.path().join("etc/dgt.toml");
    assert_eq!(settings.metadata().unwrap().permissions().mode() & 0o777, 0o600);

    let joining = Start::as_settled(&home, &[]).set(&["api.login=false"]).serve();
    home.dgt(["bgt", "set", "alice", "1", "--url", &url]).ok();
    until("the new node has the block", || joining.client().head(), |head| head.height > 0);
    std::fs::set_permissions(&settings, std::fs::Permissions::from_mode(0o644)).unwrap();
    let api = joining.client().url().replace("http://", "--api=");
    let report = home.dgt(["doctor", "--home=new", &api, "--other", &url]).stdout;
    assert_says_all(&report, &["all users can read the password", &guarded]);
    assert!(!(report + &joining.stop()).contains("s3cret"));
}

#[test]
fn errors_quote_no_password() {
    let home = Home::new();
    let host = serve(|_| response("502 Bad Gateway")).replace("http://", "");
    std::fs::write(home.scratch("broken.toml"), format!("network.follow = http://ann:s3cret@{host}"))
        .unwrap();
    let mut leaks = Vec::new();
    for (line, words) in [
        ("config validate --follow htps://ann:s3cret@HOST", "expected an http"),
        ("config validate --follow http://ann:s3cret,s3cret@HOST", "%2C"),
        ("config validate --follow http://ann:12,s3cret@HOST", "%2C"),
        ("config validate --set http://ann:s3cret@HOST", "KEY=VALUE"),
        ("config validate --config broken.toml", "broken.toml:1"),
        ("config validate http://ann:s3cret@HOST", "unexpected argument"),
        ("archive out --from http://ann:s3cret,s3cret@HOST", "%2C"),
        ("feed --sql --from http://ann:s3cret@HOST?query", "expected an http"),
        ("join htps://ann:s3cret@HOST", "expected an http"),
        ("status --url http://HOST/s3cret@HOST", "%2F"),
        ("log --url http://HOST/s3cret@HOST", "%2F"),
        ("rotate --help", "DGT_API_URL"),
    ] {
        let user = home.user().with("DGT_API_URL", format!("ann:s3cret@{host}"));
        let ran = user.run(&format!("dgt {}", line.replace("HOST", &host)));
        let printed = ran.stdout + &ran.stderr;
        if printed.contains("s3cret") || !printed.contains(words) {
            leaks.push(format!("{line}: {printed}"));
        }
    }
    assert!(leaks.is_empty(), "{leaks:#?}");
}
