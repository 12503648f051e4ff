//! What `dgt contract events` selects and prints.

use serde_json::Value;
use tests::tls::certificate;
use tests::user::{assert_says, assert_says_all};

use super::common::{emitting, with_notes};

#[test]
#[ignore = "needs OpenSSL"]
fn the_command_selects_prints_and_resumes_over_tls_with_a_login() {
    let mut network = with_notes(1);
    let batch = emitting(&["one", "\u{1b}[2J\ntwo"]);
    network.commit(0, &batch);
    let url = network.client(0).url().replace("http", "https");
    network.stop(0);
    let home = network.home(0).clone();
    let (chain, key) = certificate(&home, "node");
    let token = home.on_folder("client add reader --role read").ok();
    let (chain_setting, key_setting) =
        (format!("api.tls_certificate={}", chain.display()), format!("api.tls_key={}", key.display()));
    network.start_with(0, &["--set", "api.login=true", "--set", &chain_setting, "--set", &key_setting]);
    let user = home.user().with("DGT_API_URL", &url).with("SSL_CERT_FILE", &chain);
    user.refused("dgt contract events notes", "needs a valid token");
    user.save("credentials", format!("{url} {token}"));
    let user = user.with("DGT_CREDENTIALS", "credentials");

    let events = |words: &str| user.ok(&format!("dgt contract events notes --once {words}"));
    let all = events("--from 0");
    let first = &batch.transactions[0].header_signature[..16];
    assert_says_all(&all, &[&format!("{first} contract/notes/stored by=notes one\n"), "\\u{1b}[2J\\ntwo\n"]);
    for (words, lines) in [
        ("stored other --where by=notes --matching 'by=^no'", 2),
        ("other", 0),
        ("--where by=note", 0),
        ("--matching by=x", 0),
    ] {
        assert_eq!(events(&format!("--from 0 {words}")).lines().count(), lines, "{words}");
    }
    let last: Value = serde_json::from_str(events("--from 0 -F json").lines().last().unwrap()).unwrap();
    assert_eq!(events(&format!("--from 0 --after {}", last["position"])), "");

    events("--from 0 --append log");
    let log = user.read("log");
    events("--append log");
    user.refused(
        "dgt contract events notes other --once --append log",
        "is for another contract, kind or filter",
    );
    assert_eq!(user.read("log"), log);
    assert_eq!(events("--from 100000"), "");

    user.refused("dgt contract events notes --matching 'by=('", "cannot be used");
    assert_says(&user.run("dgt contract events notes --after 7").failed(2), "HEIGHT:BLOCK_ID");
    assert_says(&user.ok("dgt contract events nodes --once 2>&1"), "there is no contract \"nodes\"");
}
