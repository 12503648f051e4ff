//! `dgt member replace-key`. It skips what is done, so it can be repeated after an interruption.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use dgt_client::Client;
use ledger_types::admin_keys::{Step, consent, consent_to_vote};
use ledger_types::{PublicKey, Rule, setting};
use txfamilies::BatchSigner as _;

use crate::ask::{confirm_or_refuse, has_person, tell};
use crate::connection::client::{Connection, UrlFlag};
use crate::connection::settings::require_rule;
use crate::local::local_node::HomeFlag;
use crate::outcome::Report;
use crate::parties::member_ids::{admin_keys, id_of};
use crate::parties::{belongings, names, users};
use crate::proposals::Voting;
use crate::proposals::replacement::{name_of, warn_of_opening};
use crate::reading::voters::Voters;
use dgt::home::keys::{ADMIN, KeyFiles, generate, read_private};
use dgt::home::signing_key::SigningKey;

#[derive(Debug, Args)]
pub(crate) struct ReplaceKey {
    /// The new private key's file, such as alpha/admin-2031.priv. It is created if it is missing.
    #[arg(value_name = "NEW", required_unless_present = "open")]
    new: Option<PathBuf>,
    /// Use this if the current key of this member is lost or stolen: print the proposal with which the other members
    /// replace the key.
    #[arg(long, value_name = "MEMBER", conflicts_with = "key")]
    lost: Option<String>,
    /// Keep the key, but let the other members replace it by vote from now on. That cannot be undone.
    #[arg(long, conflicts_with_all = ["new", "lost"])]
    open: bool,
    #[command(flatten)]
    url: UrlFlag,
    #[command(flatten)]
    how: Voting,
}

impl ReplaceKey {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let node = &self.url.or(HomeFlag::default());
        require_rule(node, Rule::ReplacedAdminKeys, "replacing an admin key in one step needs")?;
        // A node that is behind could take a retired key for the present one.
        node.ask(Client::ready)?;
        let all = admin_keys(node)?;
        ensure!(
            self.new.as_deref().is_none_or(|file| file.extension().is_none_or(|it| it != "pub")),
            "the new key must sign its consent, so give its .priv file"
        );
        let existing = self
            .new
            .as_deref()
            .filter(|file| file.exists())
            .map(|file| read_private(file, ADMIN))
            .transpose()?;
        if let Some(key) = existing
            .as_ref()
            .map(SigningKey::public_key)
            .filter(|key| all.is_later(key) && !all.is_retired(key))
        {
            let id = all.id_of(&key);
            ensure!(self.member(node)? == id, "{key} is the admin key of another member: make a new key");
            let name = name_of(node, &id);
            writeln!(out, "unchanged: {key} is the admin key of {name} already")?;
            return Ok(belongings::warn_of_open_for_member(node, id, &name));
        }
        let id = match &self.lost {
            Some(member) => names::voting_member(node, member)?,
            None => id_of(node, &self.how.key(node)?)?,
        };
        let name = name_of(node, &id);
        let Some(file) = &self.new else {
            return match all.line(&id) {
                Some(_) => {
                    writeln!(out, "unchanged: the other members can replace the admin key of {name}")?;
                    Ok(Report::default())
                }
                None => self.take(out, node, Step { id, new: None }),
            };
        };
        ensure!(
            self.lost.is_none() || all.line(&id).is_some(),
            "no vote can replace the key of {name}, because that member has never run `dgt member replace-key`. A \
             member permits such a vote only by running that command. Admit a new member instead, as described \
             in docs/reference/new-member-key.md"
        );
        ensure!(
            self.lost.is_none() || Voters::read(node)?.keys.len() >= 3,
            "a vote to replace the key of {name} needs two other members, but the network has fewer. First admit \
             another member. The admission needs a vote too, so it is possible only if the remaining admin keys \
             have enough votes without the lost key"
        );
        let new = existing.map_or_else(|| create(file), Ok)?;
        let key = new.public_key();
        ensure!(
            key != id && !all.is_in_a_line(&key),
            "{} is or was an admin key, so it cannot become the new key. Pass the name of a file that does not exist \
             yet, and dgt creates a new key there",
            file.display()
        );
        ensure!(
            users::record(node, &key)?.is_none(),
            "{} is or was a user's key, so it cannot become an admin key. Pass the name of a file that does not \
             exist yet, and dgt creates a new key there",
            file.display()
        );
        let consent = if self.lost.is_some() { consent_to_vote } else { consent };
        let step =
            Step { id, new: Some((key, new.try_sign(consent(node.network_id()?, &id, &key).as_bytes())?)) };
        if self.lost.is_none() {
            let report = self.take(out, node, step)?;
            let when = match admin_keys(node).is_ok_and(|all| all.present(&id) == key) {
                true => "From now on",
                false => "The old key signs until that is applied. Afterwards",
            };
            tell(format_args!(
                "{when}, sign with --key {}. Keep the old key in a safe: a rollback can make the old key valid again",
                file.display()
            ));
            return Ok(report);
        }
        tell(format_args!("Give this command to another member, and confirm the key {key} with each voter:"));
        writeln!(out, "dgt proposal create '{}={step}'", setting::ADMIN_KEYS)?;
        Ok(Report::default())
    }

    /// The member that the options mean, also if `--key` is retired by now.
    fn member(&self, node: &Connection) -> Result<PublicKey> {
        match &self.lost {
            Some(member) => names::member(node, member),
            None => id_of(node, &read_private(&self.how.key_file()?, ADMIN)?),
        }
    }

    fn take(&self, out: &mut dyn Write, node: &Connection, step: Step) -> Result<Report> {
        // Nothing may keep a script from revoking a key.
        if warn_of_opening(node, &step.id)? && has_person() {
            confirm_or_refuse("Go on?", "")?;
        }
        self.how.create_or_accept(out, node, setting::ADMIN_KEYS.to_owned(), step.to_string())
    }
}

/// The key is on the disk before anything is sent.
fn create(file: &Path) -> Result<SigningKey> {
    let name = file.file_name().and_then(|name| name.to_str()?.strip_suffix(".priv"));
    let name = name
        .with_context(|| format!("{}: the name of a new key's file must end with .priv", file.display()))?;
    let folder = file.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let (files, key) = (KeyFiles::new(folder, name), generate(ADMIN)?);
    ensure!(
        !files.public.exists(),
        "{} exists without its .priv file, and a new key would overwrite that public key. Choose another file name",
        files.public.display()
    );
    files.write(&key, false)?;
    tell(format_args!("created a new key: {}", file.display()));
    Ok(key)
}
