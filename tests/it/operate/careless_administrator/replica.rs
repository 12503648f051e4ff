//! A replica that follows the archive and the members. It keeps running through other steps, until the chain goes back.

use tests::testnet::free_ports;
use tests::wait::wait;

use super::advice::{finish_rollback, rollback_in};
use super::checks::compare_chains;
use super::fleet::Fleet;
use super::machine::{Doubt, Machine, PORTS, cp};

impl Fleet {
    pub(super) fn follow(&mut self) {
        let mut replica = self.replica.take().unwrap_or_else(|| self.new_replica());
        replica.stop();
        cp(&self.network_path(), &replica.path("etc/network.toml"));
        let (source, height, base) = (self.source().unwrap(), self.witness.height(), self.lowest_base());
        let archive = if self.archived.is_some() { "archive," } else { "" };
        let sources = format!("--follow={archive}{}", self.urls());
        let replica = self.replica.insert(replica);
        let mut has_installed = false;
        wait("the replica has the newest block", || {
            if !replica.is_running() {
                replica.flags = vec![sources.clone()];
                let process = replica.spawn();
                replica.await_start(process);
            }
            if let Some(words) = replica.last_words.take() {
                let command = rollback_in(&words).unwrap_or_else(|| panic!("the replica gave up: {words}"));
                finish_rollback(replica, command, Some(&source));
                return Err(words);
            }
            let (reached, status) = (replica.client.head().height, replica.status().to_string());
            if reached < base && status.contains("dgt snapshot install") && !has_installed {
                replica.stop();
                replica.install(&source);
                has_installed = true;
            }
            if reached >= height { Ok(()) } else { Err(status) }
        });
        replica.forget_data();
        // A snapshot may have put its base above the blocks that the witness has seen.
        compare_chains(self);
        self.witness.compare(self.replica.as_mut().unwrap());
    }

    fn new_replica(&self) -> Machine {
        let mut replica = Machine::new(&self.outfit, 0, false, free_ports(PORTS.into()));
        replica.home.configure("api.address", format!("'127.0.0.1:{}'", replica.port + 1));
        replica.home.configure("api.login", false);
        // It may refuse to start, since it is not told of rollbacks.
        (replica.name, replica.doubt) = ("replica".to_owned(), Doubt::Restored);
        replica
    }
}
