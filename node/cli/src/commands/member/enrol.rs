//! `dgt member enrol`. It skips the users that it has enrolled before, so it can be repeated after an interruption.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Error, Result, bail, ensure};
use clap::Args;
use ledger_types::signature::Curve;
use ledger_types::user::UserRecord;
use ledger_types::{NetworkId, PublicKey};
use txfamilies::user::{Payload, Terms, Verb};

use super::admin::{Admin, AdminFlags, Expiry, TermFlags, label};
use super::request::Request;
use crate::ask::{confirm, tell};
use crate::holders::member_key;
use crate::names::Names;
use crate::users;
use dgt::home::keys::read_private;
use dgt::home::signing_key::SigningKey;
use dgt::text_file::{read_text, read_text_file};

/// The limit on standard input: about 150,000 requests.
const INPUT_BYTES: u64 = 64 << 20;

#[derive(Debug, Args)]
pub(crate) struct EnrolUsers {
    /// A file with a request from `dgt member request`, or - for any number of them on standard input. For a key that
    /// you hold yourself, its .priv file; the file's name is then the label.
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    terms: TermFlags,
    /// A former member's admin key, or its .pub file. Its users keep their labels, roles and expiries.
    #[arg(long, value_name = "KEY")]
    from: Option<String>,
    /// Also enrol keys that you have removed, or that a former member had enrolled.
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    admin: AdminFlags,
}

/// What a file offers for one key.
enum Applicant {
    Request(Box<Request>),
    /// A key that can sign here, and its label.
    Key(SigningKey, String),
}

impl EnrolUsers {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let applicants = self.applicants()?;
        self.terms.check(applicants.len())?;
        let from = self.from.as_deref().map(member_key).transpose()?;
        let mut admin = Admin::connect(&self.admin, false)?;
        let network = admin.node.network_id()?;
        let mut applicants = Vec::from_iter(applicants);
        applicants.sort_by(|(_, (_, one)), (_, (_, other))| one.label().cmp(other.label()));
        for (key, (file, applicant)) in &applicants {
            let old = users::record(&admin.node, key)?;
            self.plan(&mut admin, (applicant, old.as_ref()), (network, from))
                .with_context(|| format!("nothing was sent: {} in {}", applicant.label(), file.display()))?;
        }
        admin.check_labels().context("nothing was sent")?;
        if from.is_some() {
            // Whoever had the old key last has chosen these terms.
            admin.confirm("Enrol them like this?")?;
        }
        admin.commit(out)
    }

    /// Of several requests by one key, the last counts. Scripts may rely on that, so two labels are only a warning.
    fn applicants(&self) -> Result<BTreeMap<PublicKey, (&Path, Applicant)>> {
        let mut applicants = BTreeMap::new();
        for file in &self.files {
            for applicant in read(file)? {
                let (key, label) = (applicant.key(), applicant.label().to_owned());
                if let Some((_, earlier)) =
                    applicants.insert(key, (file.as_path(), applicant)).filter(|(_, it)| it.label() != label)
                {
                    let earlier = earlier.label();
                    tell(format_args!(
                        "warning: {earlier} and {label} have the same key, so only {label} is enrolled. Each user needs a key of its own"
                    ));
                    confirm("Go on?")?;
                }
            }
        }
        Ok(applicants)
    }

    fn plan(
        &self,
        admin: &mut Admin,
        (applicant, old): (&Applicant, Option<&UserRecord>),
        (network, from): (NetworkId, Option<PublicKey>),
    ) -> Result<()> {
        let mut terms = Terms { label: applicant.label().to_owned(), roles: [].into(), expires_ms: None };
        let whose = |key: PublicKey| Names::of(&admin.node, [key.to_string()]).beside(&key.to_string());
        match old {
            Some(old) if old.member == admin.member && !old.removed => return self.check_same(admin, old),
            Some(old) if old.member == admin.member => ensure!(
                self.force,
                "you have removed this key. Let its owner make a new one; if it was never in the wrong hands, add --force"
            ),
            Some(old) if admin.members.0.contains(&old.member) => {
                bail!("this key belongs to {}, whose key still votes", whose(old.member))
            }
            Some(old) if old.removed => bail!("{} has removed this key for good", old.member),
            Some(old) if Some(old.member) == from => terms = old.into(),
            Some(old) => ensure!(
                self.force,
                "{0} has enrolled this key. If that was your admin key, add `--from {0}` to keep the roles and the \
                 expiry; otherwise add --force",
                old.member
            ),
            None => {}
        }
        let request = match applicant {
            Applicant::Request(request) => (**request).clone(),
            Applicant::Key(key, label) => Request::sign((key, label.clone()), (network, admin.member), old)?,
        };
        let again = "its owner must run `dgt member request` again";
        ensure!(
            request.member == admin.member,
            "the request is for {}, not for {}",
            whose(request.member),
            admin.name
        );
        ensure!(
            request.network == network,
            "the request is for another network, or from before a rollback; {again}"
        );
        ensure!(request.sequence > old.map_or(0, |old| old.sequence), "the request is outdated; {again}");
        let verb = Verb::Enrol(self.terms.over(terms, admin.now_ms), request.signature);
        admin.plan(Payload { key: request.key, sequence: request.sequence, verb }, old)
    }

    /// Fails unless a repetition of this command would have left the record as it is.
    fn check_same(&self, admin: &Admin, old: &UserRecord) -> Result<()> {
        let (present, mut wanted) = (Terms::from(old), self.terms.over(old.into(), admin.now_ms));
        // The record does not tell whether a duration is the one that it was enrolled with.
        let keeps_expiry = matches!(self.terms.expires, Some(Expiry::After(_))) && old.expires_ms.is_some();
        if keeps_expiry {
            wanted.expires_ms = old.expires_ms;
        }
        let text = format!("{}/{present} is enrolled already", admin.name);
        let is_expired = admin.members.lapse(old, admin.now_ms).is_some();
        ensure!(!is_expired, "{text}, but has expired; `dgt member change --expires` renews it");
        ensure!(wanted == present, "{text}; `dgt member change` gives it other roles or a new expiry");
        let kept =
            if keeps_expiry { ", and keeps that expiry; `dgt member change` sets another" } else { "" };
        tell(format_args!("note: {text}{kept}"));
        Ok(())
    }
}

impl Applicant {
    fn key(&self) -> PublicKey {
        match self {
            Self::Request(request) => request.key,
            Self::Key(key, _) => key.public_key(),
        }
    }

    fn label(&self) -> &str {
        match self {
            Self::Request(request) => &request.label,
            Self::Key(_, label) => label,
        }
    }
}

fn read(file: &Path) -> Result<Vec<Applicant>> {
    let name = || file.display().to_string();
    if file.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("priv")) {
        let stem = file.file_stem().unwrap_or_default().to_string_lossy();
        let label = label(&stem).map_err(Error::msg).with_context(|| format!("rename {}", name()))?;
        return Ok(vec![Applicant::Key(read_private(file, Curve::Ed25519)?, label)]);
    }
    let is_input = file.as_os_str() == "-";
    let text = match is_input {
        true => read_text(std::io::stdin(), INPUT_BYTES).context("reading standard input")?,
        false => read_text_file(file)?,
    };
    let requests = Request::parse_all(&text).with_context(name)?;
    // An employee could otherwise slip in a second key, which would outlast the first one's removal.
    ensure!(
        is_input || requests.len() == 1,
        "{} has {} requests. If you mean them all, pass - and give the file as standard input",
        name(),
        requests.len()
    );
    Ok(requests.into_iter().map(Box::new).map(Applicant::Request).collect())
}
