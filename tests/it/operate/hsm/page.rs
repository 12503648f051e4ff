//! Runs the commands of docs/operate/hsm.md.

use tests::load::batch;
use tests::page::Page;
use tests::testnet::Testnet;
use tests::tools;
use tests::user::assert_says_all;

use super::common::{Agent, read, with_dgt_hsm};

mod long {
    use super::*;

    #[test]
    #[ignore = "needs ssh-agent and SoftHSM"]
    fn a_reader_moves_an_account_an_admin_key_and_a_vote_key() {
        ["ssh-agent", "softhsm2-util", "pkcs11-tool"].into_iter().for_each(tools::require);
        let network = Testnet::start(1, 1);
        let home = network.home(0);
        let user = with_dgt_hsm(network.user());
        // This stands for the reader who types the passphrase.
        user.ok("printf '#!/bin/sh\\necho test-passphrase\\n' > askpass; chmod 700 askpass");
        let user = user.with("SSH_ASKPASS", home.scratch("askpass")).with("SSH_ASKPASS_REQUIRE", "force");

        let commands = Page::read("docs/operate/hsm.md").all("sh").replace("\\\n", "");
        let (mut exports, mut printed, mut agents) =
            ("unset SSH_AUTH_SOCK; ".to_owned(), String::new(), Vec::new());
        for line in commands.lines() {
            if line.starts_with("export ") {
                exports += &format!("{line}; ");
            } else if let Some(line) = line.strip_suffix(" &") {
                let socket = home.scratch(line.rsplit(' ').next().unwrap());
                agents.push(Agent::start(&mut user.command(&format!("{exports} exec {line}")), &socket));
            } else {
                printed += &user.ok(&format!("{exports} {line}"));
            }
        }
        assert_eq!(agents.len(), 4);
        let all = ["carol", "now votes with the key", " agent    ", "deleted vote-0", "example.signed_in"];
        assert_says_all(&printed, &all);
        user.ok("dgt container show receipts");
        assert!(read(home.path().join("keys/vote.priv")).starts_with("agent "));
        network.commit(0, &batch("with the HSM"));
    }
}
