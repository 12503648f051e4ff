//! TLS for nodes that are not behind a proxy. The certificate chain and its key come from PEM files.

use std::sync::Arc;

use rustls::ServerConfig;
use rustls::crypto::ring;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use thiserror::Error;
use tokio_rustls::TlsAcceptor;

/// A listener's TLS configuration. Supports TLS 1.2 and 1.3. Cheap to clone.
#[derive(Clone)]
pub struct Tls(pub(crate) TlsAcceptor);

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

impl Tls {
    /// `chain` must begin with the node's own certificate, and `key` must be that certificate's private key.
    pub fn from_pem(chain: &[u8], key: &[u8]) -> Result<Self, TlsError> {
        let chain = CertificateDer::pem_slice_iter(chain).collect::<Result<Vec<_>, _>>();
        let chain = chain.map_err(|error| TlsError::Certificate(error.to_string()))?;
        if chain.is_empty() {
            return Err(TlsError::Certificate("the file contains no certificate".to_owned()));
        }
        let key = PrivateKeyDer::from_pem_slice(key).map_err(|error| TlsError::Key(error.to_string()))?;
        let mut config = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()))
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_single_cert(chain, key)?;
        config.alpn_protocols = vec![b"http/1.1".to_vec()];
        Ok(Self(TlsAcceptor::from(Arc::new(config))))
    }
}

/// Marks a request that arrived over TLS, so that the links in the response use `https`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OverTls;
