//! Where commands find their tokens, and where they send them (invariant L2).

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::os::unix::fs::MetadataExt as _;
use std::sync::mpsc::{Receiver, channel};

use dgt_client::{Client, Credentials, Error, Request};
use tests::binary::run;

use crate::login::common::Closed;
use crate::operations::common::{Site, assert_says, on_folder};

#[test]
fn a_command_says_which_line_is_missing_or_refused() {
    let node = Closed::start(&[]);
    let (url, reader, writer) = (&node.url, node.add("reader", "read"), node.add("writer", "write"));
    let file = node.site.home.scratch(".dgt/credentials");
    assert_says(&node.dgt("status").failed(1), &format!("add the line `{url} TOKEN` to {}", file.display()));
    node.save(format!("{url} {reader}\n"));
    node.dgt("block list").ok();
    assert_says(&node.dgt("bgt set wallet 1").failed(1), "requires the role write");
    node.save(format!("{url} {reader}\n{url} \n{url} {writer}\n"));
    node.dgt("bgt set wallet 1").ok();
    node.save(format!("# old\n{url} dgt_old\n"));
    assert_says(&node.dgt("status").failed(1), &format!("it is from {}, line 2", file.display()));

    let named =
        |file| run(node.site.home.command().args(["status", "--url", url]).env("DGT_CREDENTIALS", file));
    assert_says(&named("other").failed(1), "reading other");
    std::fs::write(node.site.home.scratch("other"), format!("{url} {reader}")).unwrap();
    assert_eq!(named("other").stderr, "");
    assert_says(&node.dgt(&format!("log --url {url}")).failed(1), "is a node's REST interface");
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
        node.dgt("status").ok();
    }
    node.save([b"# M\xfcller\n", line.as_bytes()].concat());
    node.dgt("status").ok();
    let wide = Vec::from_iter(format!("\u{feff}{line}").encode_utf16().flat_map(u16::to_le_bytes));
    for (text, reason) in [
        (wide, "save the file as UTF-8"),
        (format!("\n{token} {url}").into(), "line 2: expected a URL"),
        (token.clone().into(), "line 1: expected a URL"),
        (format!("{url} Bearer {token}").into(), "line 1: expected a URL"),
        (format!("{url} \"{token}\"").into(), "line 1: the token has quotes"),
        (format!("ftp://node {token}").into(), "line 1: expected http://"),
        (vec![b'#'; 2 << 20], "larger than 1 MiB"),
    ] {
        node.save(text);
        let error = node.dgt("status").failed(1);
        assert!(error.contains(reason) && !error.contains(&token[4..]), "{reason}: {error}");
    }
}

/// A server that reports the `Authorization` header of each request, and answers with this head and that header.
fn server(head: String) -> (String, Receiver<Option<String>>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let (sender, seen) = channel();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let lines =
                BufReader::new(&stream).lines().map_while(Result::ok).take_while(|line| !line.is_empty());
            let header =
                lines.filter_map(|line| Some(line.strip_prefix("authorization: ")?.to_owned())).last();
            let quote = header.clone().unwrap_or_default();
            sender.send(header).unwrap();
            write!(stream, "HTTP/1.1 {head}\r\nConnection: close\r\n\r\n{quote}").unwrap();
        }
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
        on_folder(&node.site.home, &format!("status --url {url}")).ok();
    }
    run(node.site.home.command().args(["bgt", "set", "a", "1", "--url", api]).env("DGT_HOME", "c1/dgt1"))
        .ok();
    node.site.audited(&serde_json::json!({"path": "/batches", "client": "(own)"}));
    node.save(format!("{} dgt_old", node.url));
    let report = on_folder(&node.site.home, &format!("doctor --api {api} --set api.login=true")).ok();
    assert!(!report.contains("token"), "{report}");

    let file = node.site.home.path().join("keys/own-token");
    assert_eq!(file.metadata().unwrap().mode() & 0o777, 0o600);
    let token = std::fs::read_to_string(&file).unwrap().split_whitespace().last().unwrap().to_owned();
    assert_eq!(node.send("GET /status", &token).status, 200);
    let Site { node, home, .. } = node.site;
    node.stop();
    assert_eq!(Closed::start_in(home, &[]).send("GET /status", &token).status, 401);
}

#[test]
fn a_client_is_not_added_if_its_token_is_lost() {
    let site = Site::start();
    let add = || {
        let mut command = site.home.command();
        command.args(["client", "add", "teller", "--role", "write"]).env("DGT_HOME", site.home.path());
        command
    };
    let full = std::fs::File::options().write(true).open("/dev/full").unwrap();
    assert_says(&run(add().stdout(full)).failed(1), "teller was not added");
    assert_says(&run(&mut add()).stderr, "needs no token, unless");
    assert_says(&run(&mut add()).failed(1), "already exists; for a new token");
    assert_says(&on_folder(&site.home, "doctor").stdout, "lists clients, but api.login is off");
    assert_eq!(
        Vec::from_iter(on_folder(&site.home, "client list -F csv").ok().lines()),
        ["NAME,ROLE,PRIVATE", "teller,write,false"]
    );
    assert_says(&on_folder(&site.home, "client remove tellr").failed(1), "there is no client tellr");
}
