//! Signs declarations on behalf of a validator whose folder is on this machine.

use std::io::sink;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use dgt_client::api::RejectionCode;
use ledger_types::NetworkId;
use ledger_types::topology::Validator;
use txfamilies::topology::{Declaration, Membership};

use super::read_changeable;
use crate::connection::client::Connection;
use crate::connection::network_pin::pin_folder;
use crate::output::printable;
use crate::writing::commit::{BatchRejected, commit};
use crate::writing::governance;
use dgt::home::Home;
use dgt::home::network_file::read_network;
use dgt::home::signing_key::SigningKey;
use dgt::home::vote_keys::VoteKeys;

pub(crate) struct NodeSigner<'a> {
    connection: &'a Connection,
    /// The private key of `validator`.
    pub(crate) key: SigningKey,
    pub(crate) validator: Validator,
    pub(crate) keys: VoteKeys,
    pub(crate) membership: Membership,
    pub(crate) network_id: NetworkId,
}

impl<'a> NodeSigner<'a> {
    /// Fails unless the node at `connection` is in the same network as `home`, and the committee lists one of the vote
    /// keys in `home`.
    pub(crate) fn read(home: &Home, connection: &'a Connection) -> Result<Self> {
        let folder = home.path().display();
        let network_id = read_network(&home.network_file())?.lineage().current();
        ensure!(
            connection.network_id()? == network_id,
            "{folder} and the node at this URL belong to different networks. Choose another node with --url"
        );
        pin_folder(home);
        // Read the keys first, then the committee. A rotation renames the key files after the committee changes, so
        // this order ensures that the committee is never older than the key files.
        let keys = VoteKeys::read(home)?;
        let membership = read_changeable(connection)?;
        let committee = &membership.committee;
        let seat = keys
            .seat_in(committee)
            .and_then(|(id, key)| Some((committee.validator(id)?.clone(), key.private.clone())));
        let (validator, key) = seat.with_context(|| {
            format!("no vote key in {folder} is in the committee. Either the node has left the committee, or it has \
                 not joined yet")
        })?;
        Ok(Self { connection, key, validator, keys, membership, network_id })
    }

    /// The validator's name, escaped for printing.
    pub(crate) fn name(&self) -> String {
        printable(&self.validator.name)
    }

    /// Submits a declaration and waits until it is committed. Retries if the declaration is rejected because another
    /// committee change landed in the same block.
    pub(crate) fn declare(&self, declaration: &Declaration, wait: Duration) -> Result<()> {
        let deadline = Instant::now() + wait;
        loop {
            let batch = governance::sign(self.connection, &self.key, [declaration.clone().transaction()])?;
            let Err(error) = commit(&mut sink(), self.connection, &batch, &[], wait) else { return Ok(()) };
            let is_second_change = BatchRejected::code_of(&error) == Some(RejectionCode::Conflict);
            if !is_second_change || Instant::now() >= deadline {
                return Err(error);
            }
        }
    }
}
