//! `dgt member request`, and the text that it prints.

use std::fmt;
use std::io::Write;
use std::path::PathBuf;

use anyhow::{Context as _, Error, Result, bail, ensure};
use clap::Args;
use dgt_client::Client;
use ledger_types::user::UserRecord;
use ledger_types::{NetworkId, Protocol, PublicKey, Signature};
use txfamilies::BatchSigner as _;
use txfamilies::user::consent;

use super::admin::label;
use crate::ask::tell;
use crate::client::Connection;
use crate::families::require_protocol;
use crate::member_ids::admin_keys;
use crate::names::{self, Names};
use crate::signing::client_key;
use crate::users;
use dgt::home::signing_key::SigningKey;

const MARK: &str = "dgt-request";

/// A key's consent to one enrolment. It has no secret.
#[derive(Clone)]
pub(super) struct Request {
    /// Only a suggestion, which the signature does not cover.
    pub(super) label: String,
    pub(super) key: PublicKey,
    pub(super) member: PublicKey,
    pub(super) network: NetworkId,
    pub(super) sequence: u64,
    pub(super) signature: Signature,
}

impl Request {
    /// `old` is the key's present record.
    pub(super) fn sign(
        (signer, label): (&SigningKey, String),
        (network, member): (NetworkId, PublicKey),
        old: Option<&UserRecord>,
    ) -> Result<Self> {
        let (key, sequence) = (signer.public_key(), old.map_or(1, |old| old.sequence.saturating_add(1)));
        let signature = signer.try_sign(consent(network, &member, &key, sequence).as_bytes())?;
        Ok(Self { label, key, member, network, sequence, signature })
    }

    /// All requests in a text. Any white space separates the words, because mail programs break long lines. No error
    /// quotes the text, which may be a private key.
    pub(super) fn parse_all(text: &str) -> Result<Vec<Self>> {
        // Files that are joined may each have a byte-order mark, and lack their last line break.
        let words = text.split(|it: char| it.is_whitespace() || it == '\u{feff}').filter(|it| !it.is_empty());
        let mut words = words.flat_map(|word| match word.strip_suffix(MARK) {
            Some(signature) if signature.parse::<Signature>().is_ok() => vec![signature, MARK],
            _ => vec![word],
        });
        ensure!(words.clone().next().is_some(), "it is empty; did `dgt member request` fail?");
        let requests =
            std::iter::from_fn(|| Some(Vec::from_iter(words.by_ref().take(7))).filter(|it| !it.is_empty()));
        let parse = |(words, number): (Vec<&str>, u32)| {
            let [MARK, label, key, member, network, sequence, signature] = &words[..] else {
                bail!(
                    "request {number} is not the 7 words that `dgt member request` prints, beginning with {MARK}; \
                     other text must go, and a public key alone is not enough"
                );
            };
            super::admin::label(label).map_err(Error::msg).with_context(|| format!("request {number}"))?;
            let parsed = || {
                let (key, member) = (key.parse().ok()?, member.parse().ok()?);
                let (network, sequence) = (network.parse().ok()?, sequence.parse().ok()?);
                let signature: Signature = signature.parse().ok()?;
                PublicKey::verify(&key, consent(network, &member, &key, sequence).as_bytes(), &signature)
                    .ok()?;
                Some(Self { label: (*label).to_owned(), key, member, network, sequence, signature })
            };
            parsed().with_context(|| format!("the request of {label} is damaged: its key has not signed it"))
        };
        requests.zip(1..).map(parse).collect()
    }
}

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { label, key, member, network, sequence, signature } = self;
        write!(f, "{MARK} {label} {key} {member} {network} {sequence} {signature}")
    }
}

#[derive(Debug, Args)]
pub(crate) struct RequestEnrolment {
    /// The member: its name, its admin key, or a .pub file with that key.
    member: String,
    /// What the ledger calls you, such as teller-7. It stays there for ever, so avoid a person's name.
    #[arg(value_parser = label)]
    label: String,
    /// Your private key file [default: ~/.dgt/keys/default.priv, created if missing].
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    #[command(flatten)]
    connection: Connection,
}

impl RequestEnrolment {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let node = &self.connection;
        require_protocol(node, Protocol::V4, "users need")?;
        node.ask(Client::ready)?;
        let (member, members) = (names::member(node, &self.member)?, users::members(node)?);
        let signer = client_key(self.key.as_deref())?;
        let key = signer.public_key();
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
                bail!("{own} belongs to another member for good; make a new key with `dgt keygen`")
            }
            _ if !is_voting => tell("warning: that member can enrol you only once its key votes on settings"),
            _ => {}
        }
        let request = Request::sign((&signer, self.label), (node.network_id()?, member), old.as_ref())?;
        writeln!(out, "{request}")?;
        tell(format_args!(
            "Send this request for the key {key} to the administrator of {company}, who runs `dgt member enrol FILE`."
        ));
        Ok(())
    }
}
