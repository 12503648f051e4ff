//! Where commands find their tokens, and where they send them (invariant L2).

use std::io::Write as _;
use std::os::unix::fs::MetadataExt as _;
use std::sync::mpsc::{Receiver, channel};

use dgt_client::{Client, Credentials, Error, Request};
use tests::admin::Administered;
use tests::front::{response, response_with, serve, serve_at};
use tests::login::Closed;
use tests::node::{Home, Start};
use tests::testnet::free_ports;
use tests::user::assert_says;

#[test]
fn a_command_says_which_line_is_missing_or_refused() {
    let node = Closed::start(&[]);
    let user = node.user();
    let (url, reader, writer) = (&node.url, node.add("reader", "read"), node.add("writer", "write"));
    let file = node.site.home.scratch(".dgt/credentials");
    user.refused("dgt status", &format!("add the line `{url} TOKEN` to {}", file.display()));
    node.save(format!("{url} {reader}\n"));
    user.ok(&format!("chmod 644 {}", file.display()));
    assert_eq!(user.run("dgt block list").stderr, "");
    assert_eq!(file.metadata().unwrap().mode() & 0o777, 0o600);
    user.ok("dgt block list");
    user.refused("dgt bgt set wallet 1", "requires the role write");
    user.refused("dgt bgt set wallet 1", &format!("the token came from {}, line 1", file.display()));
    node.save(format!("{url} {reader}\n{url} \n{url} {writer}\n"));
    user.ok("dgt bgt set wallet 1");
    node.save(format!("# old\n{url} dgt_old\n"));
    user.refused("dgt status", &format!("the token came from {}, line 2", file.display()));

    let named = |file| user.run(&format!("DGT_CREDENTIALS={file} dgt status"));
    assert_says(&named("other").failed(1), "reading other");
    user.save("other", format!("{url} {reader}"));
    assert_eq!(named("other").stderr, "");
    user.refused(&format!("dgt log --url {url}"), "is a node's REST interface");
}

#[test]
fn a_file_works_as_people_save_it_or_is_refused_without_showing_the_token() {
    let node = Closed::start(&[]);
    let (url, token) = (&node.url, node.add("reader", "read"));
    let line = format!("{url} {token}");
    for text in
        [format!("\u{feff}{line}\r\n"), format!("\n  {url}/\t{token}  # mine\n"), format!("# a\r{line}\r")]
    {
        node.save(text);
        node.user().ok("dgt status");
    }
    node.save([b"# M\xfcller\n", line.as_bytes()].concat());
    node.user().ok("dgt status");
    let wide = Vec::from_iter(format!("\u{feff}{line}").encode_utf16().flat_map(u16::to_le_bytes));
    node.save(&wide);
    node.user().ok("dgt status");
    for (text, reason) in [
        (wide[2..].to_vec(), "save the file as UTF-8"),
        (format!("\n{token} {url}").into(), "line 2: expected a URL"),
        (token.clone().into(), "line 1: expected a URL"),
        (format!("{url} Bearer {token}").into(), "line 1: expected a URL"),
        (format!("{url} \"{token}\"").into(), "line 1: the token contains quotes"),
        (format!("ftp://node {token}").into(), "line 1: expected http://"),
        (vec![b'#'; 2 << 20], "larger than 1 MiB"),
    ] {
        node.save(text);
        let error = node.user().fails("dgt status");
        assert!(error.contains(reason) && !error.contains(&token[4..]), "{reason}: {error}");
    }
}

/// A server that reports the `Authorization` header of each request, and answers with this head and that header.
fn server(head: String) -> (String, Receiver<Option<String>>) {
    let (sender, seen) = channel();
    let url = serve(move |request| {
        let header = request.header("authorization");
        sender.send(header.map(str::to_owned)).unwrap();
        response_with(&head, header.unwrap_or_default())
    });
    (url, seen)
}

#[test]
fn a_token_goes_only_to_the_url_of_its_line() {
    let (url, seen) = server("200 OK".to_owned());
    let (moved, seen_before) = server(format!("302 Found\r\nLocation: {url}/status"));
    let file = tempfile::NamedTempFile::new().unwrap();
    let ask = |url: &str, lines: &str| {
        std::fs::write(&file, lines).unwrap();
        let client = Client::builder(url).credentials(Credentials::file(file.path())).no_proxy().build()?;
        client.send(&Request::get("/status"))
    };
    let others = [url.replace("http:", "https:"), url.replace("127.0.0.1", "localhost"), moved.clone()];
    for (path, lines, expected) in [
        ("", others.map(|other| format!("{other} other\n")).concat(), None),
        ("/bank2", format!("{url}/bank other"), None),
        ("/bank/c1", format!("{url}/bank right\n{url} other"), Some("Bearer right")),
        ("", format!("{url} other\n{url} right"), Some("Bearer right")),
    ] {
        ask(&format!("{url}{path}"), &lines).unwrap();
        assert_eq!(seen.recv().unwrap().as_deref(), expected, "{lines}");
    }
    ask(&moved, &format!("{moved} right")).unwrap();
    assert_eq!([seen_before.recv().unwrap(), seen.recv().unwrap()], [Some("Bearer right".to_owned()), None]);
    ask(&moved.replace("//", &format!("//ann:dgt_{}@", "0".repeat(64))), "").unwrap();
    assert_eq!([seen_before.recv().unwrap().is_some(), seen.recv().unwrap().is_some()], [true, false]);
    let (quoting, _seen) = server("500 Oops".to_owned());
    assert_eq!(ask(&quoting, &format!("{quoting} a-long-test-token")).unwrap().body, b"Bearer ***");

    // A host name counts as another machine, even if it leads to this one.
    let other_machine = url.replace("127.0.0.1", "node.localhost");
    let exposed = ask(&other_machine, &format!("{other_machine} secret"));
    assert!(matches!(exposed, Err(Error::ExposedToken { .. })), "{exposed:?}");
    let with_password = Client::new(&other_machine.replace("//", &format!("//ann:dgt_{}@", "0".repeat(64))));
    assert!(matches!(with_password, Err(Error::ExposedToken { .. })), "{with_password:?}");
}

#[test]
fn commands_that_can_read_the_nodes_keys_need_no_token_until_it_stops() {
    let node = Closed::start(&["log.level=audit=debug"]);
    let api = node.url.strip_prefix("http://").unwrap();
    for url in [node.url.clone(), node.url.replace("127.0.0.1", "localhost")] {
        node.site.home.on_folder(&format!("status --url {url}")).ok();
    }
    node.user().ok(&format!("DGT_HOME=c1/dgt1 dgt bgt set a 1 --url {api}"));
    node.site.audited(&serde_json::json!({"path": "/batches", "client": "(own)"}));
    node.save(format!("{} dgt_old", node.url));
    let report = node.site.home.on_folder(&format!("doctor --api {api} --set api.login=true")).ok();
    assert!(!report.contains("token"), "{report}");

    let file = node.site.home.path().join("keys/own-token");
    assert_eq!(file.metadata().unwrap().mode() & 0o777, 0o600);
    let token = std::fs::read_to_string(&file).unwrap().split_whitespace().last().unwrap().to_owned();
    assert_eq!(node.send("GET /status", &token).status, 200);
    let Administered { node, home, .. } = node.site;
    node.stop();
    assert_eq!(Closed::start_in(home, &[]).send("GET /status", &token).status, 401);
}

#[test]
fn the_own_token_does_not_follow_localhost_to_another_programs_port() {
    let (home, port) = (Home::new(), free_ports(1));
    let address = format!("api.address=[::1]:{port}");
    let node =
        Start::as_settled(&home, &[]).set(&[&address, "admin.address=127.0.0.1:0", "api.login=true"]).serve();
    // `localhost` leads to this address on every machine, and to the node's only on some.
    let (sender, seen) = channel();
    serve_at(&format!("127.0.0.1:{port}"), move |request, mut client| {
        sender.send(request.head).unwrap();
        client.write_all(&response("500 Not the node"))
    });
    let written = node.operator().run(&format!("dgt bgt set a 1 --url localhost:{port}"));
    assert_eq!(seen.try_recv().ok(), None);
    written.ok();
    assert_eq!(node.operator().ok("cat $DGT_HOME/keys/own-*token | grep -c localhost || true"), "0\n");
}

#[test]
fn a_client_is_not_added_if_its_token_is_lost() {
    let site = Administered::start();
    let (user, add) = (site.home.user(), "DGT_HOME=c1/dgt1 dgt client add teller --role write");
    user.refused(&format!("{add} > /dev/full"), "teller was not added");
    user.ok(add);
    user.refused(add, "already exists; for a new token");
    assert_says(&site.home.on_folder("doctor").stdout, "lists clients, but api.login is off");
    assert_eq!(
        Vec::from_iter(site.home.on_folder("client list -F csv").ok().lines()),
        ["NAME,ROLE,PRIVATE", "teller,write,false"]
    );
    assert_says(&site.home.on_folder("client remove tellr").failed(1), "there is no client tellr");
}
