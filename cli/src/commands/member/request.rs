//! `dgt member request`.

use std::io::Write;
use std::path::PathBuf;

use anyhow::{Result, bail, ensure};
use clap::Args;
use dgt_client::{Client, EnrolmentRequest};

use super::admin::label;
use crate::ask::tell;
use crate::connection::client::Connection;
use crate::connection::signing_network::check_network;
use crate::parties::member_ids::admin_keys;
use crate::parties::names::{self, Names};
use crate::parties::users;
use crate::writing::signing::{client_key, require_write_protocol};

#[derive(Debug, Args)]
pub(crate) struct RequestEnrolment {
    /// The member: its name, its admin key, or a .pub file with that key.
    member: String,
    /// Your name on the ledger, such as teller-7. The label is stored permanently, so avoid a person's name.
    #[arg(value_parser = label)]
    label: String,
    /// Your private key file [default: ~/.dgt/keys/default.priv].
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    #[command(flatten)]
    connection: Connection,
}

impl RequestEnrolment {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let node = &self.connection;
        require_write_protocol(node)?;
        node.ask(Client::ready)?;
        let (member, members) = (names::member(node, &self.member)?, users::members(node)?);
        let signer = client_key(self.key.as_deref())?;
        let key = signer.public_key();
        check_network(node, &key)?;
        let is_admin = members.0.contains(&key) || admin_keys(node)?.has_had_a_replacement(&key);
        ensure!(!is_admin, "this is a member's admin key; a user needs a key of its own");
        let old = users::record(node, &key)?;
        let names = Names::of(node, [key, member].map(|key| key.to_string()));
        let (own, company) = (names.beside(&key.to_string()), names.beside(&member.to_string()));
        let is_voting = members.0.contains(&member);
        match &old {
            Some(old) if old.member == member && !old.removed => bail!("{own} is enrolled already"),
            // Users sign for their company's next admin key while the present one still votes.
            Some(old)
                if old.member != member
                    && (old.removed || (is_voting && members.0.contains(&old.member))) =>
            {
                bail!(
                    "{own} belongs to another member permanently, so you cannot enrol this key. Make a new key \
                     with `dgt keygen`"
                )
            }
            _ if !is_voting => {
                tell(
                    "note: that member cannot enrol you until its admin key is authorized to vote on settings",
                );
            }
            _ => {}
        }
        let request =
            EnrolmentRequest::sign((&signer, self.label), (node.network_id()?, member), old.as_ref())?;
        writeln!(out, "{request}")?;
        tell(format_args!(
            "Send this request for the key {key} to the administrator of {company}, who runs `dgt member enrol FILE`."
        ));
        Ok(())
    }
}
