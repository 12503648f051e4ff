//! Test networks whose nodes have component ports.

use super::Testnet;
use crate::binary::{self};
use crate::processors::wait_registered;

impl Testnet {
    /// Like [`Self::create`], with a component port on each node.
    pub fn create_with_components(clusters: u16, nodes: u16) -> Self {
        Self::create_as(binary::dgt(), clusters, nodes, Some("--component"))
    }

    /// Like [`Self::start`], with a component port on each node.
    pub fn start_with_components(clusters: u16, nodes: u16) -> Self {
        let mut network = Self::create_with_components(clusters, nodes);
        network.start_all();
        network.wait_ready();
        network
    }

    /// The URL of a node's component port.
    pub fn component(&self, index: usize) -> String {
        let settings = std::fs::read_to_string(self.home(index).path().join("etc/dgt.toml"));
        let settings = settings.expect("reading the node's settings");
        let address = settings.split_once("[component]").and_then(|(_, rest)| rest.split('"').nth(1));
        format!("tcp://{}", address.expect("the node should have a component port"))
    }

    /// Waits until every running node has a processor for the family.
    pub fn wait_registered(&self, family: &str) {
        self.running().into_iter().for_each(|index| wait_registered(self.client(index), family, true));
    }
}
