//! The rules of xcert.

use ledger_types::family::{ApplyError, Context, FamilyDescription, TransactionFamily};
use ledger_types::proto::families::X509CertInfo;
use ledger_types::{Protocol, Rule, Transaction};

use super::payload::{Payload, Verb};
use super::state::{NAMESPACE, address, decode_certificates};
use crate::message_map;

#[derive(Clone, Copy, Debug)]
pub struct Xcert;

impl TransactionFamily for Xcert {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription {
            names: &["xcert"],
            version: "1.0",
            namespaces: &[NAMESPACE],
            commands: &["set", "upd", "crt"],
        }
    }

    fn since(&self) -> Protocol {
        Rule::Certificates.since()
    }

    fn takes_roles(&self) -> bool {
        true
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        let payload = Payload::decode(&transaction.payload, context.protocol())?;
        let signer = &transaction.header.signer_public_key;
        let address = address(&payload.owner);
        let stored = context.get(&address)?.map(|value| decode_certificates(&value));
        let mut certificates = stored.transpose()?.unwrap_or_default();
        let current = certificates.remove(&payload.owner);
        check(&payload, signer, current.as_ref()).map_err(ApplyError::Invalid)?;
        let next = X509CertInfo {
            owner_key: payload.owner.clone(),
            xcert: payload.certificate().into(),
            signer_key: current.map_or_else(|| signer.clone(), |current| current.signer_key),
        };
        certificates.insert(payload.owner, next);
        Ok(context.set(address, message_map::encode(&certificates))?)
    }
}

fn check(payload: &Payload, signer: &str, current: Option<&X509CertInfo>) -> Result<(), String> {
    let owner = &payload.owner;
    match (payload.verb, current) {
        (Verb::Set, Some(_)) => Err(format!("Verb is \"set\", but \"{owner}\" already has a certificate")),
        (Verb::Upd, None) => Err(format!("Verb is \"upd\", but \"{owner}\" has no certificate")),
        (_, Some(X509CertInfo { signer_key, .. })) if signer != signer_key && signer != owner => {
            Err(format!("Only the owner and {signer_key} may replace the certificate of \"{owner}\""))
        }
        _ => Ok(()),
    }
}
