//! Offline verification of proofs from every epoch, using the original network file.

use tests::binary::run;
use tests::node::Home;

use crate::epochs::common::{
    assert_says, batch_of_epoch, boundary, certificate, check_offline, in_epoch_3, network_file, network_id,
};

#[test]
#[ignore = "slow"]
fn the_first_network_file_proves_blocks_of_every_epoch() {
    let home = Home::new();
    home.start().stop();
    let first_file = std::fs::read_to_string(network_file(&home)).unwrap();
    let node = in_epoch_3(&home);
    let client = node.client();
    assert_eq!(std::fs::read_to_string(network_file(&home)).unwrap(), first_file);
    assert_eq!(client.get("/network")["data"]["network_file"], first_file);
    for epoch in 0..=3 {
        let shown = format!("epoch: {epoch}\n");
        let id = &batch_of_epoch(epoch).transactions[0].header_signature;
        let words = ["transaction", "proof", id, "--url", client.url(), "--network"];
        let proof = run(home.command().args(words).arg(network_file(&home))).ok();
        std::fs::write(home.scratch("proof.json"), proof).unwrap();
        assert_says(
            &home.dgt(["verify-proof", "proof.json", "--network-id", &network_id(client)]).ok(),
            &shown,
        );

        let last = if epoch < 3 { boundary(client, epoch + 1).id().to_string() } else { client.head().id };
        assert_says(&check_offline(&home, "verify-certificate", &certificate(client, &last)).ok(), &shown);
        let state =
            client.get(&format!("/state/{}?proof=true&head={last}", txfamilies::intkey::address("epoch 2")));
        assert_says(&check_offline(&home, "verify-proof", &state).ok(), &shown);
    }

    let bare = client.get(&format!("/blocks/{}/certificate?from_epoch=3", client.head().id));
    assert_says(
        &check_offline(&home, "verify-certificate", &bare).failed(1),
        "the proof of epoch 1 is missing",
    );
    std::fs::write(home.scratch("epochs.json"), client.get("/network").to_string()).unwrap();
    check_offline(&home, "verify-certificate --epochs epochs.json", &bare).ok();
    node.stop();
}
