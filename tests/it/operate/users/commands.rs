//! The commands of administrators and employees, also when they are misused.

use ledger_types::signature::Curve;
use tests::load::key;
use tests::node::Home;
use tests::user::{assert_says, assert_says_all};

use super::common::{ALPHA, closed};

#[test]
#[ignore = "needs ssh-agent"]
fn both_keys_can_be_in_an_agent() {
    let (_network, user) = closed(1);
    let printed = user.ok(&format!(
        r#"eval "$(ssh-agent -a "$HOME/agent" -s)" > /dev/null; trap 'kill $SSH_AGENT_PID' EXIT
           for it in ann admin; do
             ssh-keygen -q -t ed25519 -N '' -C $it -f $it && ssh-add -q $it && rm $it $it.pub
             dgt keygen $it --agent agent --agent-key $it --key-dir keys
           done
           keys=$(cat keys/admin.pub alpha/admin.pub beta/admin.pub gamma/admin.pub | paste -sd,)
           dgt proposal create sawtooth.settings.vote.authorized_keys=$keys {ALPHA}
           id=$(dgt proposal list -F csv | tail -n 1 | cut -d, -f1)
           for it in beta gamma; do dgt proposal vote $id accept --key $it/admin.priv; done
           dgt member set epsilon --no-nodes --key keys/admin.priv
           dgt member request epsilon ann --key keys/ann.priv | dgt member enrol - --key keys/admin.priv
           dgt bgt set a 1 --key keys/ann.priv"#
    ));
    assert_says(&printed, "enrolled epsilon/ann");
}

#[test]
#[ignore = "needs script"]
fn names_stand_for_keys_and_none_passes_for_another() {
    let (network, user) = closed(1);
    user.ok(&format!(
        "dgt keygen ann --key-dir . && dgt member enrol ann.priv --role teller {ALPHA}
         dgt container create t 'k LONG PRIMARY KEY' --writer member:alpha:teller --writer beta --key ann.priv
         dgt container put t k=1 --key beta/admin.priv
         dgt proposal create a.b=c --key gamma/admin.priv"
    ));
    let at_terminal = |command: &str| user.at_terminal(&format!("stty cols 160; {command}"), "").ok();
    assert_says(&at_terminal("dgt container list"), "alpha/ann");
    assert_says(&at_terminal("dgt container history t 1"), " beta ");
    assert_says(&at_terminal("dgt batch list"), "alpha/ann");
    assert_says(&at_terminal("dgt proposal list"), "proposed by gamma");
    let (piped, gamma) = (user.run("dgt proposal list"), user.read("gamma/admin.pub").trim().to_owned());
    assert_says(&piped.stderr, "proposed by gamma");
    assert_eq!((piped.stdout.lines().count(), piped.stdout.matches(&gamma).count()), (2, 2), "{piped:?}");
    assert_eq!(user.json("dgt proposal list")[0]["names"][&gamma], "gamma");
    let ann = user.read("ann.pub").trim().to_owned();
    assert_says(&user.ok("dgt container list"), &ann);
    let shown = || user.ok("dgt container show t");
    assert_says_all(
        &shown(),
        &[&format!("owner   {ann} (alpha/ann)"), ":teller (member:alpha:teller)", " (beta)"],
    );
    let id = user.json("dgt transaction list --signer alpha/ann")[0]["transaction_id"].take();
    assert_eq!(user.json(&format!("dgt transaction show {id}"))["signer"], "alpha/ann");

    // A key without a vote has no name, whatever it records.
    user.ok("dgt member set beta --no-nodes --force --key ann.priv");
    assert_says_all(&shown(), &["(alpha/ann)", " (beta)"]);
    // A member that imitates a name only loses its own.
    for imitation in ["alpha", "ALPHA", "a1pha", "al-pha"] {
        user.ok(&format!("dgt member set {imitation} --no-nodes --force --key beta/admin.priv"));
        assert_says(&shown(), "(alpha/ann)");
        assert!(!shown().contains(&format!(" ({imitation})")), "{}", shown());
    }
    user.refused("dgt member request al-pha x", "names that are too similar");
    let alpha = user.read("alpha/admin.pub");
    let like_key = format!("O{}", &alpha[1..16]);
    user.ok(&format!("dgt member set {like_key} --no-nodes --key beta/admin.priv"));
    assert!(!shown().contains(&like_key), "{}", shown());
    user.ok("dgt member set missing.pub --no-nodes --key beta/admin.priv");
    user.refused("dgt member request missing.pub x", "neither a public key nor a file");

    user.ok(&format!("dgt member remove ann {ALPHA}"));
    assert_says(&shown(), "(alpha/ann [removed])");
    for wrong in ["", "?key=", "?key=alpha", &format!("?key={ann},")] {
        let answer = network.client(0).try_get(&format!("/names{wrong}")).unwrap();
        assert_eq!(answer.json()["error"]["code"], 151, "{wrong}");
    }
}

#[test]
fn a_policy_that_defeats_its_purpose_needs_force() {
    let node = Home::new().beside("dgt_clust/c1/dgt1").start();
    let user = node.user();
    user.ok("dgt proposal create sawtooth.identity.allowed_keys=$(cat dgt_clust/c1/dgt1/keys/admin.pub)");
    let said = |words: &str| user.ok(&format!("dgt identity {words} 2>&1"));
    let late_denial =
        format!("policy create p 'PERMIT_KEY member:*' 'DENY_KEY {}'", key(Curve::Ed25519, "x").public_key());
    let refusal = user.run(&format!("dgt identity {late_denial}")).failed(2);
    assert_says(&refusal, "may have no effect: the first matching entry decides");
    let only_tellers = "policy create p 'PERMIT_KEY member:*:teller'";
    assert_says(&said(only_tellers), "member:*:teller has no user yet");
    assert!(!said("role create transactor.transaction_signer.bgt p").contains("warning"));
    for words in ["role create transactor p", only_tellers] {
        let refusal = user.run(&format!("dgt identity {words}")).failed(2);
        assert_says(&refusal, "The admin key then cannot enrol or change those users");
        said(&format!("{words} --force"));
    }
    assert!(!said("policy create p 'PERMIT_KEY member:*'").contains("warning"));
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn one_command_enrols_500_keys_and_can_be_repeated() {
        let (_network, user) = closed(1);
        user.ok("mkdir keys");
        for number in 0..500 {
            let key = key([Curve::Ed25519, Curve::Secp256k1][number % 2], &number.to_string());
            user.save(&format!("keys/atm-{number}.priv"), data_encoding::HEXLOWER.encode(key.secret_bytes()));
            user.save(&format!("keys/atm-{number}.pub"), key.public_key().to_string());
        }
        let enrol = |files: &str| format!("dgt member enrol {files} --role atm --expires 1y {ALPHA}");
        assert_eq!(user.ok(&enrol("keys/atm-1?.priv")).lines().count(), 10);
        // A reader that goes away does not stop it.
        user.ok(&format!("{} | head -n 1", enrol("keys/*.priv")));
        assert_eq!(user.ok(&enrol("keys/*.priv")), "");
        let corrected = user.ok(&format!("{} 2>&1", enrol("keys/atm-1.priv").replace("1y", "1d")));
        assert!(corrected.contains("keeps that expiry; `dgt member change`"), "{corrected}");
        let listed = user.json("dgt member users alpha");
        assert_eq!(listed.as_array().unwrap().iter().filter(|it| it["roles"][0] == "atm").count(), 500);
        user.ok("dgt bgt set cash 1 --key keys/atm-499.priv");

        // The same command must not bring back a user who was removed since.
        user.ok(&format!("dgt member remove keys/atm-7.pub alpha/atm-8 {ALPHA}"));
        user.refused(
            &enrol("keys/*.priv"),
            "nothing was sent: atm-7 in keys/atm-7.priv: you have removed this key",
        );
        assert_eq!(user.ok(&enrol("keys/*.priv --force")).lines().count(), 2);
    }

    #[test]
    #[ignore = "slow"]
    fn mistakes_are_named_before_anything_is_sent() {
        let (network, user) = closed(1);
        user.ok("dgt keygen ann --key-dir . && dgt keygen bob --key-dir . && dgt keygen other --key-dir .
             dgt member request alpha ann --key ann.priv > ann.request
             dgt member request beta.pub bob --key bob.priv > bob.request
             dgt member request alpha Ann --key other.priv > twin.request
             cat ann.request twin.request > two; cp ann.priv secret; touch empty; cut -c -300 ann.request > cut; sed 's/ 1 / 2 /' ann.request > edited");
        let height = network.client(0).head().height;
        for (words, error) in [
            ("ann.request bob.request", "the request is for "),
            ("ann.request twin.request", "another key already has the name alpha/"),
            ("ann.pub", "A public key alone is not enough"),
            ("two", "two contains 2 requests"),
            ("empty", "it is empty"),
            ("cut", "the request of ann is damaged"),
            ("edited", "the request of ann is damaged"),
            ("ann.request --expires 2020-01-01", "is in the past"),
            ("ann.request --expires 9999y", "before the year 10000"),
            ("ann.request twin.request --label x", "for a single user"),
            ("beta/admin.priv", "is a member"),
        ] {
            user.refused(&format!("dgt member enrol {words} {ALPHA}"), error);
        }
        assert!(
            !user.fails(&format!("dgt member enrol secret {ALPHA}")).contains(user.read("secret").trim())
        );
        user.save("words", "a ".repeat(30 << 20));
        user.refused(
            &format!("ulimit -d 262144; dgt member enrol - {ALPHA} < words"),
            "request 1 is not the 7 words",
        );
        user.refused("dgt member enrol ann.request --key ann.priv", "is not authorized to have users");
        user.refused("dgt member request alpah ann", "did you mean \"alpha\"?");
        assert_says(
            &user.run("dgt member request alpha $(cat bob.pub)").failed(2),
            "must not look like a key",
        );
        assert_eq!(network.client(0).head().height, height);

        // As a mail program and an editor on Windows leave it.
        let mailed = format!("\u{feff}{}\r\n", user.read("ann.request").replace(' ', " \r\n"));
        user.save("mailed", mailed.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>());
        user.ok(&format!("dgt member enrol - --role teller {ALPHA} < mailed"));
        user.refused(
            &format!("dgt member enrol ann.request --role boss {ALPHA}"),
            "expiry with `dgt member change`",
        );
        user.refused("dgt member request beta ann --key ann.priv", "belongs to another member");
        for (name, cause) in [("ann", "no user"), ("alpha/ann", "not a user"), ("ann.pub", "no user")] {
            user.refused(&format!("dgt member remove {name} --key beta/admin.priv"), cause);
        }
        user.refused(&format!("dgt member remove ann anne {ALPHA}"), "did you mean \"ann\"?");
        user.ok(&format!(
            "dgt bgt set a 1 --key ann.priv && dgt member remove ann {ALPHA} && dgt member remove ann {ALPHA}"
        ));
        user.refused(&format!("dgt member enrol ann.request --force {ALPHA}"), "the request is outdated");
        user.refused(&format!("dgt member change ann --role boss {ALPHA}"), "alpha/ann has been removed");
    }
}
