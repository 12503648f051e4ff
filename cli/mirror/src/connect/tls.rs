//! Builds a TLS client from `sslmode` and the certificate files.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::crypto::aws_lc_rs;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ClientConfig, SupportedProtocolVersion, version};
use tokio_postgres::config::SslNegotiation;
use tokio_postgres_rustls::MakeRustlsConnect;

use super::error::{ConnectError, ConnectResult};
use super::files;
use super::parameters::ConnectionParameters;
use super::trust::{Authorities, ServerTrust, crypto_provider};

/// The value of `sslrootcert` that selects the operating system's root certificates.
const SYSTEM_ROOTS: &str = "system";

const NEGOTIATIONS: [(&str, SslNegotiation); 2] =
    [("postgres", SslNegotiation::Postgres), ("direct", SslNegotiation::Direct)];

#[derive(Clone, Copy)]
pub(super) enum Encryption {
    Off,
    On,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum TlsMode {
    Disable,
    Allow,
    Prefer,
    Require,
    VerifyCa,
    VerifyFull,
}

const MODES: [(&str, TlsMode); 6] = [
    ("disable", TlsMode::Disable),
    ("allow", TlsMode::Allow),
    ("prefer", TlsMode::Prefer),
    ("require", TlsMode::Require),
    ("verify-ca", TlsMode::VerifyCa),
    ("verify-full", TlsMode::VerifyFull),
];

#[derive(Clone)]
pub(super) struct TlsPolicy {
    mode: TlsMode,
    versions: Vec<&'static SupportedProtocolVersion>,
    negotiation: SslNegotiation,
    sends_name: bool,
    sends_certificate: bool,
    roots: PathBuf,
    revocations: PathBuf,
    certificate: PathBuf,
    key: PathBuf,
}

impl TlsPolicy {
    pub(super) fn new(parameters: &ConnectionParameters) -> ConnectResult<Self> {
        let mode = match (parameters.text("sslrootcert"), parameters.choice("sslmode", &MODES)?) {
            (Some(SYSTEM_ROOTS), None | Some(TlsMode::VerifyFull)) => TlsMode::VerifyFull,
            // Public CAs issue certificates to anyone, so trusting them is safe only if the host name is checked.
            (Some(SYSTEM_ROOTS), Some(_)) => {
                return Err(ConnectError::permanent("sslrootcert=system needs sslmode=verify-full"));
            }
            (_, mode) => mode.unwrap_or(TlsMode::Prefer),
        };
        let negotiation =
            parameters.choice("sslnegotiation", &NEGOTIATIONS)?.unwrap_or(SslNegotiation::Postgres);
        // A server before version 17 fails the direct handshake, and the next attempt would then be unencrypted.
        if negotiation == SslNegotiation::Direct
            && matches!(mode, TlsMode::Disable | TlsMode::Allow | TlsMode::Prefer)
        {
            return Err(ConnectError::permanent(
                "sslnegotiation=direct needs sslmode=require, verify-ca or verify-full",
            ));
        }
        Ok(Self {
            mode,
            negotiation,
            sends_certificate: !parameters
                .text("sslcertmode")
                .is_some_and(|it| it.eq_ignore_ascii_case("disable")),
            versions: versions(parameters)?,
            sends_name: parameters.positive("sslsni", 1)?.is_some(),
            roots: parameters.path("sslrootcert", ".postgresql/root.crt"),
            revocations: parameters.path("sslcrl", ".postgresql/root.crl"),
            certificate: parameters.path("sslcert", ".postgresql/postgresql.crt"),
            key: parameters.path("sslkey", ".postgresql/postgresql.key"),
        })
    }

    pub(super) fn attempts(&self) -> &'static [Encryption] {
        match self.mode {
            TlsMode::Disable => &[Encryption::Off],
            TlsMode::Allow => &[Encryption::Off, Encryption::On],
            TlsMode::Prefer => &[Encryption::On, Encryption::Off],
            TlsMode::Require | TlsMode::VerifyCa | TlsMode::VerifyFull => &[Encryption::On],
        }
    }

    pub(super) fn negotiation(&self) -> SslNegotiation {
        self.negotiation
    }

    /// Reads the certificate and key files. Returns the TLS client and a description of what it verifies.
    pub(super) fn connector(&self) -> ConnectResult<(MakeRustlsConnect, &'static str)> {
        let trust = self.trust()?;
        let description = trust.description();
        let builder = ClientConfig::builder_with_provider(crypto_provider())
            .with_protocol_versions(&self.versions)
            .map_err(ConnectError::permanent)?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(trust));
        let mut config = match self.sends_certificate && self.certificate.exists() {
            true => builder.with_client_cert_resolver(Arc::new(self.identity()?)),
            false => builder.with_no_client_auth(),
        };
        config.enable_sni = self.sends_name;
        if self.negotiation == SslNegotiation::Direct {
            config.alpn_protocols = vec![b"postgresql".to_vec()];
        }
        Ok((MakeRustlsConnect::new(config), description))
    }

    fn trust(&self) -> ConnectResult<ServerTrust> {
        match self.mode {
            TlsMode::VerifyFull => self.authorities().map(ServerTrust::IssuerAndName),
            // As in libpq, if the root certificate file exists, the issuer is checked regardless of the mode.
            mode if mode == TlsMode::VerifyCa || self.roots.exists() => {
                self.authorities().map(ServerTrust::Issuer)
            }
            _ => Ok(ServerTrust::Anyone),
        }
    }

    fn authorities(&self) -> ConnectResult<Authorities> {
        let roots = match self.roots.as_os_str() == SYSTEM_ROOTS {
            true => rustls_native_certs::load_native_certs().certs,
            false => read_pem("sslrootcert", &self.roots)?,
        };
        let revocations = self.revocations.exists().then(|| read_pem("sslcrl", &self.revocations));
        Authorities::new(&roots, revocations.transpose()?.unwrap_or_default())
    }

    fn identity(&self) -> ConnectResult<SingleCertAndKey> {
        let key = read_key(&self.key).map_err(|error| error.context("sslkey"))?;
        let key =
            aws_lc_rs::sign::any_supported_type(&key).map_err(|error| files::unusable(&self.key, error))?;
        // Unlike `with_client_auth_cert`, `CertifiedKey::new` accepts X.509 version 1 certificates.
        Ok(CertifiedKey::new(read_pem("sslcert", &self.certificate)?, key).into())
    }
}

fn versions(parameters: &ConnectionParameters) -> ConnectResult<Vec<&'static SupportedProtocolVersion>> {
    const MINOR: [(&str, u8); 4] = [("TLSv1", 0), ("TLSv1.1", 1), ("TLSv1.2", 2), ("TLSv1.3", 3)];
    let lowest = parameters.choice("ssl_min_protocol_version", &MINOR)?.unwrap_or(2);
    let highest = parameters.choice("ssl_max_protocol_version", &MINOR)?.unwrap_or(3);
    match (lowest, highest) {
        (..=2, 2) => Ok(vec![&version::TLS12]),
        (..=2, 3) => Ok(vec![&version::TLS13, &version::TLS12]),
        (3, 3) => Ok(vec![&version::TLS13]),
        _ => Err(ConnectError::permanent("the range of TLS versions must include TLSv1.2 or TLSv1.3")),
    }
}

fn read_pem<T: PemObject>(keyword: &str, path: &Path) -> ConnectResult<Vec<T>> {
    let bytes = files::read(path).map_err(|error| error.context(keyword))?;
    let items: Option<Vec<T>> = T::pem_slice_iter(&bytes).map(Result::ok).collect();
    let items = items.filter(|items| !items.is_empty());
    items.ok_or_else(|| files::unusable(path, "it is not a PEM file of the right kind").context(keyword))
}

fn read_key(path: &Path) -> ConnectResult<PrivateKeyDer<'static>> {
    let file = path.metadata().map_err(|error| files::unusable(path, error))?;
    // A key file is allowed to be group-readable if root owns it.
    let forbidden = if file.uid() == 0 { 0o037 } else { 0o077 };
    if file.mode() & forbidden != 0 {
        return Err(files::not_private(path));
    }
    let bytes = files::read(path)?;
    let key = PrivateKeyDer::from_pem_slice(&bytes).or_else(|_| PrivateKeyDer::try_from(bytes));
    key.map_err(|_| {
        files::unusable(path, "it has no unencrypted private key; decrypt the key with openssl pkey")
    })
}
