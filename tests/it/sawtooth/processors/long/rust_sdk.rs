use tests::processors::{Processor, Sdk, TALLY, address, tally};
use tests::testnet::Testnet;

use crate::sawtooth::processors::common::{batch, enable, rejection};

/// Two processors are no quorum, so every block needs both SDKs.
#[test]
#[ignore = "needs the processor that .ci/rust-processor builds"]
fn the_rust_sdk_agrees_with_the_python_sdk() {
    let mut network = Testnet::start_with_components(1, 4);
    let sdks = [Sdk::Rust, Sdk::Rust, Sdk::Python, Sdk::Python].into_iter().enumerate();
    let _processors =
        Vec::from_iter(sdks.map(|(index, sdk)| Processor::tally(sdk, &network.component(index))));
    enable(&network, TALLY);
    for index in 0..4 {
        network.commit(index, &batch([tally("alice"), tally("alice")]));
    }
    assert_eq!(rejection(&network, &batch([tally("")])), "a name has 1 to 64 bytes");

    network.stop(0);
    network.start_node(0);
    network.wait_registered(TALLY);
    network.commit(0, &batch([tally("alice")]));
    assert_eq!(network.client(0).value(address(TALLY, "alice")).unwrap(), "9");
    network.wait_same_head();
    network.stop_all();
    network.check_same_files();
}
