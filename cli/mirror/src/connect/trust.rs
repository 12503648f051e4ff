//! Verifies a server's certificate.
//!
//! rustls applies the Web PKI rules. These rules exclude three kinds of certificate that libpq accepts and that are
//! common on database servers: self-signed certificates, X.509 version 1 certificates, and certificates that have the
//! host name only in their common name. This module adds support for all three, and leaves everything else to rustls.
//!
//! Refusing them would make users turn verification off.

use std::sync::{Arc, LazyLock};

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{
    CryptoProvider, WebPkiSupportedAlgorithms, aws_lc_rs, verify_tls13_signature_with_raw_key,
};
use rustls::pki_types::{
    CertificateDer, CertificateRevocationListDer, ServerName, SignatureVerificationAlgorithm, UnixTime,
};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use x509_cert::der::oid::db::rfc4519::COMMON_NAME;
use x509_cert::der::{AnyRef, Decode as _, Encode as _, Reader as _, SliceReader};
use x509_cert::ext::pkix::name::GeneralName;
use x509_cert::ext::pkix::{BasicConstraints, NameConstraints, SubjectAltName};
use x509_cert::{Certificate, Version};

use super::error::ConnectError;

static ALGORITHMS: LazyLock<WebPkiSupportedAlgorithms> =
    LazyLock::new(|| crypto_provider().signature_verification_algorithms);

pub(super) fn crypto_provider() -> Arc<CryptoProvider> {
    Arc::new(aws_lc_rs::default_provider())
}

#[derive(Debug)]
pub(super) enum ServerTrust {
    Anyone,
    Issuer(Authorities),
    IssuerAndName(Authorities),
}

impl ServerTrust {
    pub(super) fn description(&self) -> &'static str {
        match self {
            Self::Anyone => "encrypted, server not verified",
            Self::Issuer(_) => "verify-ca",
            Self::IssuerAndName(_) => "verify-full",
        }
    }
}

#[derive(Debug)]
pub(super) struct Authorities {
    verifier: Arc<WebPkiServerVerifier>,
    roots: Vec<Certificate>,
    has_revocations: bool,
}

impl Authorities {
    pub(super) fn new(
        roots: &[CertificateDer<'_>],
        revocations: Vec<CertificateRevocationListDer<'static>>,
    ) -> Result<Self, ConnectError> {
        let roots = roots.iter().filter_map(|der| Some((der.clone(), parse(der).ok()?)));
        // Drop roots that are expired or not yet valid, because rustls does not check their dates.
        let (encoded, roots): (Vec<_>, _) =
            roots.filter(|(_, root)| check_dates(root, UnixTime::now()).is_ok()).unzip();
        let mut store = RootCertStore::empty();
        store.add_parsable_certificates(encoded);
        if store.is_empty() {
            return Err(ConnectError::permanent("sslrootcert contains no currently valid certificate"));
        }
        let has_revocations = !revocations.is_empty();
        let verifier = WebPkiServerVerifier::builder_with_provider(store.into(), crypto_provider())
            .with_crls(revocations)
            .enforce_revocation_expiration()
            .build()
            .map_err(|error| ConnectError::permanent(error).context("sslcrl"))?;
        Ok(Self { verifier, roots, has_revocations })
    }

    fn check_issuer(
        &self,
        der: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        now: UnixTime,
    ) -> Result<(), Error> {
        let server = parse(der)?;
        // This shortcut bypasses rustls and its revocation check, so take it only if there is no revocation list.
        if !self.has_revocations {
            let is_version_1 = server.tbs_certificate().version() == Version::V1;
            if self.roots.iter().any(|root| *root == server || is_version_1 && has_issued(root, &server, der))
            {
                return check_dates(&server, now);
            }
        }
        match self.verifier.verify_server_cert(der, chain, host, &[], now) {
            // Ignore a name mismatch: rustls reports one only after it has accepted the chain. With `verify-full`,
            // `check_name` verifies the name separately.
            Ok(_) | Err(Error::InvalidCertificate(CertificateError::NotValidForNameContext { .. })) => Ok(()),
            Err(error) => Err(error),
        }
    }

    fn check_name(
        &self,
        der: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        host: &ServerName<'_>,
    ) -> Result<(), Error> {
        let chain: Vec<_> = chain.iter().map(parse).collect::<Result<_, _>>()?;
        // Ignore the common name if any CA has name constraints. rustls applies the constraints only to subject
        // alternative names, so a common name could evade them.
        let is_constrained = self.roots.iter().chain(&chain).any(has_name_constraints);
        match common_name(&parse(der)?, host).filter(|_| !is_constrained) {
            Some(name) if matches_host(&name, host) => Ok(()),
            Some(name) => Err(CertificateError::NotValidForNameContext {
                expected: host.to_owned(),
                presented: vec![format!("{name:?}")],
            }
            .into()),
            None => rustls::client::verify_server_name(&ParsedCertificate::try_from(der)?, host),
        }
    }
}

impl ServerCertVerifier for ServerTrust {
    fn verify_server_cert(
        &self,
        der: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        _ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if let Self::Issuer(authorities) | Self::IssuerAndName(authorities) = self {
            authorities.check_issuer(der, chain, host, now)?;
        }
        if let Self::IssuerAndName(authorities) = self {
            authorities.check_name(der, chain, host)?;
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        der: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let server = parse(der)?;
        let is_valid = ALGORITHMS.mapping.iter().any(|(scheme, algorithms)| {
            *scheme == signed.scheme && has_signed(&server, algorithms, message, signed.signature())
        });
        is_valid.then(HandshakeSignatureValid::assertion).ok_or(CertificateError::BadSignature.into())
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        der: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let key = parse(der)?.tbs_certificate().subject_public_key_info().to_der();
        let key = key.map_err(|_| CertificateError::BadEncoding)?;
        verify_tls13_signature_with_raw_key(message, &key.into(), signed, &ALGORITHMS)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        ALGORITHMS.supported_schemes()
    }
}

fn parse(der: &CertificateDer<'_>) -> Result<Certificate, Error> {
    Certificate::from_der(der).map_err(|_| CertificateError::BadEncoding.into())
}

fn check_dates(certificate: &Certificate, now: UnixTime) -> Result<(), Error> {
    let validity = certificate.tbs_certificate().validity();
    match now.as_secs() {
        now if now < validity.not_before.to_unix_duration().as_secs() => {
            Err(CertificateError::NotValidYet.into())
        }
        now if now > validity.not_after.to_unix_duration().as_secs() => Err(CertificateError::Expired.into()),
        _ => Ok(()),
    }
}

fn has_issued(root: &Certificate, server: &Certificate, der: &[u8]) -> bool {
    let is_authority = match root.tbs_certificate().get_extension::<BasicConstraints>() {
        Ok(Some((_, constraints))) => constraints.ca,
        _ => root.tbs_certificate().version() == Version::V1,
    };
    let is_signed = |content| has_signed(root, ALGORITHMS.all, content, server.signature().raw_bytes());
    is_authority
        && !has_name_constraints(root)
        && root.tbs_certificate().subject() == server.tbs_certificate().issuer()
        && signed_part(der).is_ok_and(is_signed)
}

/// The original bytes. Encoding the parsed certificate again could change the form of its dates.
fn signed_part(der: &[u8]) -> x509_cert::der::Result<&[u8]> {
    SliceReader::new(AnyRef::from_der(der)?.value())?.tlv_bytes()
}

fn has_signed(
    signer: &Certificate,
    algorithms: &[&dyn SignatureVerificationAlgorithm],
    message: &[u8],
    signature: &[u8],
) -> bool {
    let key = signer.tbs_certificate().subject_public_key_info();
    let Ok(key_type) = x509_cert::der::Any::encode_from(&key.algorithm) else { return false };
    algorithms.iter().any(|algorithm| {
        algorithm.public_key_alg_id().as_ref() == key_type.value()
            && algorithm.verify_signature(key.subject_public_key.raw_bytes(), message, signature).is_ok()
    })
}

fn has_name_constraints(authority: &Certificate) -> bool {
    !matches!(authority.tbs_certificate().get_extension::<NameConstraints>(), Ok(None))
}

/// The certificate's common name. Returns `None` if the certificate has a subject alternative name of the same kind as
/// `host` (DNS or IP), because that name takes precedence.
fn common_name(server: &Certificate, host: &ServerName<'_>) -> Option<String> {
    let is_same_kind = |name: &GeneralName| match host {
        ServerName::IpAddress(_) => matches!(name, GeneralName::IpAddress(_)),
        _ => matches!(name, GeneralName::DnsName(_)),
    };
    let alternatives = server.tbs_certificate().get_extension::<SubjectAltName>().ok()?;
    if alternatives.is_some_and(|(_, names)| names.0.iter().any(is_same_kind)) {
        return None;
    }
    let mut attributes = server.tbs_certificate().subject().iter();
    String::from_utf8(attributes.find(|attribute| attribute.oid == COMMON_NAME)?.value.value().to_vec()).ok()
}

/// Whether a name from a certificate matches `host`. A leading `*` matches exactly one DNS label.
fn matches_host(pattern: &str, host: &ServerName<'_>) -> bool {
    match (pattern.strip_prefix("*."), host) {
        (Some(domain), ServerName::DnsName(name)) => {
            name.as_ref().split_once('.').is_some_and(|(_, rest)| rest.eq_ignore_ascii_case(domain))
        }
        _ => pattern.eq_ignore_ascii_case(&host.to_str()),
    }
}
