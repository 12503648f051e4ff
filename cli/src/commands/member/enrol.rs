//! `dgt member enrol`. It skips the users that it has enrolled before, so it can be repeated after an interruption.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Error, Result, ensure};
use clap::Args;
use dgt_client::{Enrolment, EnrolmentRequest};
use ledger_types::signature::Curve;
use ledger_types::user::UserRecord;
use ledger_types::{NetworkId, PublicKey};
use txfamilies::user::Terms;

use super::admin::{Admin, AdminFlags, TermFlags, label};
use crate::ask::tell;
use crate::outcome::{RefusalCode, refusal};
use crate::parties::holders::member_key;
use crate::parties::users;
use dgt::home::keys::read_private;
use dgt::home::signing_key::SigningKey;
use dgt::text_file::{read_text, read_text_file};

/// The limit on standard input: about 150,000 requests.
const INPUT_BYTES: u64 = 64 << 20;

#[derive(Debug, Args)]
pub(crate) struct EnrolUsers {
    /// A file with a request from `dgt member request`, or - to read any number of requests from standard input. To
    /// enrol a key that you hold yourself, give its private key file; the file's name becomes the label.
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    terms: TermFlags,
    /// Take over the users of this former member, given by its admin key or .pub file. The users keep their labels,
    /// roles and expiries.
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
    Request(Box<EnrolmentRequest>),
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
        admin.check_four_eyes(self.terms.sole_approval).context("nothing was sent")?;
        if from.is_some() {
            // Whoever had the old key last has chosen these terms.
            admin.review_terms()?;
        }
        admin.commit(out)
    }

    /// Of several requests by one key, the last counts. They must have the same label.
    fn applicants(&self) -> Result<BTreeMap<PublicKey, (&Path, Applicant)>> {
        let mut applicants = BTreeMap::new();
        for file in &self.files {
            for applicant in read(file)? {
                let (key, label) = (applicant.key(), applicant.label().to_owned());
                if let Some((_, earlier)) =
                    applicants.insert(key, (file.as_path(), applicant)).filter(|(_, it)| it.label() != label)
                {
                    let earlier = earlier.label();
                    let message = format!(
                        "nothing was sent: {earlier} and {label} have the same key. Each user needs a key of its own"
                    );
                    return Err(refusal(RefusalCode::Usage, message));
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
        let enrolment = self.terms.enrolment(self.force);
        let terms = admin.plan.terms((applicant.label(), old), (&enrolment, from));
        let Some(terms) = terms.map_err(|error| admin.in_words(error))? else {
            old.into_iter().for_each(|old| note_enrolled(admin, &enrolment, old));
            return Ok(());
        };
        let request = match applicant {
            Applicant::Request(request) => (**request).clone(),
            Applicant::Key(key, label) => {
                EnrolmentRequest::sign((key, label.clone()), (network, admin.plan.member), old)?
            }
        };
        admin.plan.enrol((&request, old), terms, network).map_err(|error| admin.in_words(error))
    }
}

fn note_enrolled(admin: &Admin, enrolment: &Enrolment, user: &UserRecord) {
    let keeps_expiry = enrolment.keeps_expiry_of(user);
    let kept = if keeps_expiry { ", and keeps that expiry; `dgt member change` sets another" } else { "" };
    tell(format_args!("note: {}/{} is enrolled already{kept}", admin.name, Terms::from(user)));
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
    let own_key = || {
        let key = read_private(file, Curve::Ed25519)?;
        let stem = file.file_stem().unwrap_or_default().to_string_lossy();
        let label = label(&stem).map_err(Error::msg).with_context(|| format!("rename {}", name()))?;
        Ok(vec![Applicant::Key(key, label)])
    };
    let has_extension = |wanted| file.extension().is_some_and(|own| own.eq_ignore_ascii_case(wanted));
    if has_extension("priv") || has_extension("der") {
        return own_key();
    }
    let is_input = file.as_os_str() == "-";
    let text = match is_input {
        true => read_text(std::io::stdin(), INPUT_BYTES).context("reading standard input")?,
        false => read_text_file(file)?,
    };
    if !is_input && text.contains("PRIVATE KEY-----") {
        return own_key();
    }
    let requests = EnrolmentRequest::parse_all(&text).map_err(Error::msg).with_context(name)?;
    // An employee could otherwise slip in a second key, which would outlast the first one's removal.
    ensure!(
        is_input || requests.len() == 1,
        "{} contains {} requests, but a file may contain only one. To enrol them all, pass - as the file name, and \
         give the file as standard input",
        name(),
        requests.len()
    );
    Ok(requests.into_iter().map(Box::new).map(Applicant::Request).collect())
}
