//! TLS for nodes that are not behind a proxy. The certificate chain and its key come from PEM files.

use std::net::SocketAddr;
use std::ops::Range;
use std::sync::Arc;

use axum::extract::{ConnectInfo, Request};
use ledger_types::Hash;
use ledger_types::hash::sha256;
use parking_lot::RwLock;
use rustls::ServerConfig;
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use thiserror::Error;
use tokio_rustls::TlsAcceptor;
use x509_cert::der::Decode as _;
use x509_cert::time::Time;

/// A listener's TLS configuration. Supports TLS 1.2 and 1.3. Cheap to clone.
#[derive(Clone)]
pub struct Tls(Arc<RwLock<TlsCertificate>>);

impl Tls {
    pub fn new(certificate: TlsCertificate) -> Self {
        Self(Arc::new(RwLock::new(certificate)))
    }

    /// Serves another certificate to new connections. Open connections continue.
    pub fn replace(&self, certificate: TlsCertificate) {
        *self.0.write() = certificate;
    }

    /// The [`TlsCertificate::validity`] of the certificate that is served.
    pub fn validity(&self) -> Option<Range<u64>> {
        self.0.read().validity.clone()
    }

    /// The [`TlsCertificate::fingerprint`] of the certificate that is served.
    pub fn fingerprint(&self) -> Hash {
        self.0.read().fingerprint
    }

    pub(crate) fn acceptor(&self) -> TlsAcceptor {
        self.0.read().acceptor.clone()
    }
}

/// A certificate chain with its key.
pub struct TlsCertificate {
    acceptor: TlsAcceptor,
    /// When the chain's first certificate is valid, in milliseconds since 1970. `None` if its dates cannot be read:
    /// clients may accept a certificate that our parser does not.
    pub validity: Option<Range<u64>>,
    /// The SHA-256 of the chain's first certificate.
    pub fingerprint: Hash,
}

#[derive(Debug, Error)]
pub enum TlsError {
    #[error("no certificate chain: {0}")]
    Certificate(String),
    #[error("no private key: {0}")]
    Key(String),
    /// The key does not belong to the certificate, or the key type is not supported.
    #[error("cannot use the key with the certificate: {0}")]
    Pair(#[from] rustls::Error),
}

impl TlsCertificate {
    /// `chain` must begin with the node's own certificate, and `key` must be that certificate's private key.
    pub fn from_pem(chain: &[u8], key: &[u8]) -> Result<Self, TlsError> {
        let chain = CertificateDer::pem_slice_iter(chain).collect::<Result<Vec<_>, _>>();
        let chain = chain.map_err(|error| TlsError::Certificate(error.to_string()))?;
        let Some(own) = chain.first() else {
            return Err(TlsError::Certificate("the file contains no certificate".to_owned()));
        };
        let fingerprint = sha256(&[own]);
        let ms = |time: Time| time.to_unix_duration().as_secs() * 1000;
        let dates = x509_cert::Certificate::from_der(own).ok().map(|own| *own.tbs_certificate().validity());
        let validity = dates.map(|dates| ms(dates.not_before)..ms(dates.not_after));
        let key = PrivateKeyDer::from_pem_slice(key).map_err(|error| TlsError::Key(error.to_string()))?;
        let provider = Arc::new(aws_lc_rs::default_provider());
        let mut config = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_single_cert(chain, key)?;
        config.alpn_protocols = vec![b"http/1.1".to_vec()];
        Ok(Self { acceptor: TlsAcceptor::from(Arc::new(config)), validity, fingerprint })
    }
}

/// Marks a request that arrived over TLS, so that the links in the response use `https`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OverTls;

pub(crate) fn is_from_loopback(request: &Request) -> bool {
    let client = request.extensions().get::<ConnectInfo<SocketAddr>>();
    client.is_some_and(|client| client.ip().to_canonical().is_loopback())
}

/// Whether a token in this request was hidden from the network.
pub fn is_confidential(request: &Request) -> bool {
    is_from_loopback(request) || request.extensions().get::<OverTls>().is_some()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use rustls::crypto::{CryptoProvider, aws_lc_rs};
    use rustls::{ClientConfig, NamedGroup, RootCertStore};
    use tokio_rustls::TlsConnector;

    use super::TlsCertificate;

    #[tokio::test]
    async fn a_client_that_requires_a_post_quantum_key_exchange_connects() {
        let own = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        let (chain, key) = (own.cert.pem(), own.signing_key.serialize_pem());
        let server = TlsCertificate::from_pem(chain.as_bytes(), key.as_bytes()).unwrap();

        let mut roots = RootCertStore::empty();
        roots.add(own.cert.der().clone()).unwrap();
        let kx_groups = vec![aws_lc_rs::kx_group::X25519MLKEM768];
        let provider = CryptoProvider { kx_groups, ..aws_lc_rs::default_provider() };
        let config = ClientConfig::builder_with_provider(Arc::new(provider))
            .with_protocol_versions(&[&rustls::version::TLS13])
            .unwrap()
            .with_root_certificates(roots)
            .with_no_client_auth();

        let (near, far) = tokio::io::duplex(1 << 16);
        let connect = TlsConnector::from(Arc::new(config)).connect("localhost".try_into().unwrap(), near);
        let (client, _server) = tokio::try_join!(connect, server.acceptor.accept(far)).unwrap();
        let group = client.get_ref().1.negotiated_key_exchange_group().unwrap();
        assert_eq!(group.name(), NamedGroup::X25519MLKEM768);
    }
}
