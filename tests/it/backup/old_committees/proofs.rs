//! Offline verification of proofs from every epoch, using the original network file.

use tests::epochs::{boundary, certificate, check_offline, network_file, network_id};
use tests::node::Home;
use tests::user::assert_says;

use crate::backup::old_committees::common::{batch_of_epoch, in_epoch_3};

#[test]
#[ignore = "slow"]
fn the_first_network_file_proves_blocks_of_every_epoch() {
    let home = Home::new();
    home.start().stop();
    let first_file = std::fs::read_to_string(network_file(&home)).unwrap();
    let node = in_epoch_3(&home);
    let (client, user) = (node.client(), node.user());
    assert_eq!(std::fs::read_to_string(network_file(&home)).unwrap(), first_file);
    assert_eq!(client.get("/network")["data"]["network_file"], first_file);
    for epoch in 0..=3 {
        let shown = format!("epoch: {epoch}\n");
        let id = &batch_of_epoch(epoch).transactions[0].header_signature;
        user.ok(&format!("dgt transaction proof {id} --network c1/dgt1/etc/network.toml > proof.json"));
        assert_says(
            &user.ok(&format!("dgt verify-proof proof.json --network-id {}", network_id(client))),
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
    user.save("epochs.json", client.get("/network").to_string());
    check_offline(&home, "verify-certificate --epochs epochs.json", &bare).ok();
    node.stop();
}
