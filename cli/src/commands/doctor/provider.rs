//! Checks that the keys of each identity provider can be loaded.

use super::report::{Finding, Report};
use dgt::config::Settings;
use dgt::home::Home;
use dgt::login::{FetchRefusal, KeyCount, count_provider_keys};
use dgt::reason::reason;

pub(super) fn examine(report: &mut Report, home: &Home, settings: &Settings) {
    for KeyCount { label, setting, source, count } in count_provider_keys(settings) {
        let subject = label.as_ref().map_or_else(|| source.clone(), |label| format!("{label}: {source}"));
        match count {
            Ok(count) => report.add("jwt", format!("{subject}, usable keys: {count}"), Vec::new()),
            Err(error) => {
                let what = format!("JWTs cannot be checked with {setting} = {source:?}: {}", reason(&error));
                report.add("jwt", subject, vec![Finding::error(what, fix(home, label.as_deref(), &error))]);
            }
        }
    }
}

/// `label` is the issuer's name in `api.jwt.issuers`.
fn fix(home: &Home, label: Option<&str>, error: &anyhow::Error) -> String {
    let home = home.path().display();
    match (error.downcast_ref(), label) {
        (Some(FetchRefusal::Untrusted), Some(label)) => format!(
            "store the certificates of the provider's authorities with `dgt config put etc/{label}.pem --home {home} < \
             FILE`, set keys_authorities = \"{home}/etc/{label}.pem\" for this issuer, and restart the node"
        ),
        (Some(FetchRefusal::Untrusted), None) => format!(
            "store the certificates of the provider's authorities with `dgt config put etc/authorities.pem --home {home} \
             < FILE`, set SSL_CERT_FILE={home}/etc/authorities.pem for the node and for this command, and restart the \
             node"
        ),
        (Some(FetchRefusal::UnsupportedSignature), _) => {
            "have the certificates issued with RSA or ECDSA, and with SHA-256, SHA-384 or SHA-512. Until then, \
             download the keys regularly with curl, and name that file instead of the URL"
                .to_owned()
        }
        (Some(FetchRefusal::Denied(_)), Some(_)) => {
            "set keys_token_file of this issuer to a file with a current token that may read this URL".to_owned()
        }
        (Some(FetchRefusal::Denied(_)), None) | (None, _) => {
            "set it to the jwks_uri in the provider's /.well-known/openid-configuration, and let this machine reach \
             that URL"
                .to_owned()
        }
    }
}
