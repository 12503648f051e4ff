//! Runs the commands of docs/operate/hsm.md.

use std::os::unix::fs::PermissionsExt as _;

use tests::binary::run;
use tests::testnet::Testnet;
use tests::{tools, workspace};

use super::common::{Agent, programs, read};
use crate::membership::common::{assert_says, batch};

#[test]
#[ignore = "needs ssh-agent and SoftHSM"]
fn a_reader_moves_an_account_an_admin_key_and_a_vote_key() {
    ["ssh-agent", "softhsm2-util", "pkcs11-tool"].into_iter().for_each(tools::require);
    let network = Testnet::start(1, 1);
    let home = network.home(0);
    // This stands for the reader who types the passphrase.
    let askpass = home.scratch("askpass");
    run(home.at_home("sh").args(["-c", "printf '#!/bin/sh\\necho test-passphrase\\n' > askpass"])).ok();
    std::fs::set_permissions(&askpass, std::fs::Permissions::from_mode(0o700)).unwrap();
    let folders = [tests::binary::dgt().parent().unwrap().to_owned(), programs()];
    let path = std::env::join_paths(
        folders.into_iter().chain(std::env::split_paths(&std::env::var_os("PATH").unwrap())),
    );
    let path = path.unwrap();

    let page = read(workspace::root().join("docs/operate/hsm.md")).replace("\\\n", "");
    let blocks = page.split("```").skip(1).step_by(2).filter_map(|block| block.strip_prefix("sh\n"));
    let (mut exports, mut printed, mut agents) = (String::new(), String::new(), Vec::new());
    for line in blocks.flat_map(str::lines) {
        let mut shell = home.at_home("sh");
        shell.env("PATH", &path).env("DGT_API_URL", network.client(0).url()).env_remove("SSH_AUTH_SOCK");
        shell.env("SSH_ASKPASS", &askpass).env("SSH_ASKPASS_REQUIRE", "force").arg("-c");
        if line.starts_with("export ") {
            exports += &format!("{line}; ");
        } else if let Some(line) = line.strip_suffix(" &") {
            let socket = home.scratch(line.rsplit(' ').next().unwrap());
            agents.push(Agent::start(shell.arg(format!("{exports} exec {line}")), &socket));
        } else {
            printed += &run(shell.arg(format!("{exports} {line}"))).ok();
        }
    }
    assert_eq!(agents.len(), 3);
    for words in
        ["carol", "now votes with the key", "ms per signature", "deleted vote-0", "example.signed_in"]
    {
        assert_says(&printed, words);
    }
    assert!(read(home.path().join("keys/vote.priv")).starts_with("agent "));
    network.commit(0, &batch("with the HSM"));
}
