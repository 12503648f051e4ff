//! Somebody with a key, an account and a home folder of their own.

use ledger_types::signature::Curve;
use tests::client::Client;
use tests::epochs::network_id;
use tests::money::Payer;
use tests::node::Home;
use tests::user::User;

pub(super) struct Customer {
    /// Has the key as `m0.priv`, with which drivers sign.
    pub(super) user: User,
    pub(super) payer: Payer,
}

impl Customer {
    pub(super) fn at(node: &Client) -> Self {
        let user = Home::new().user().asking(node).pinning_if_remote(node, || network_id(node));
        user.ok("dgt keygen m0 --key-dir .");
        let key = dgt_client::parse_key(Curve::Ed25519, &user.read("m0.priv")).unwrap();
        Self { user, payer: Payer::of(key) }
    }
}
