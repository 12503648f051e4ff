//! A signed transaction. It keeps the header bytes that the client signed, so verification never has to re-encode them.

use std::sync::OnceLock;

use bytes::Bytes;
use prost::Message as _;
use thiserror::Error;

use crate::hash::{Hash, sha512, sha512_256};
use crate::ids::TransactionId;
use crate::limits;
use crate::proto::client as proto;
use crate::signature::{PublicKey, Signature, SignatureError, SignedMessage};

/// A structurally valid transaction. Its signature is checked later, either when its batch is verified or by
/// [`Transaction::verify_signature`].
#[derive(Clone, Debug)]
pub struct Transaction {
    /// The header's signature.
    pub id: TransactionId,
    pub header: proto::TransactionHeader,
    /// The header exactly as received: these bytes are signed, stored and served.
    pub header_bytes: Bytes,
    /// Opaque to everything but the family.
    pub payload: Bytes,
    /// The signer's public key, parsed from the header.
    pub signer: PublicKey,
    /// Caches [`Transaction::content_hash`].
    content_hash: OnceLock<Hash>,
}

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum TransactionError {
    #[error("header is not a TransactionHeader message")]
    HeaderNotDecodable,
    #[error("header_signature is not 128 lower-case hex characters")]
    IdFormat,
    #[error("signer_public_key: {0}")]
    SignerKey(SignatureError),
    #[error("header_signature: {0}")]
    Signature(SignatureError),
    #[error("payload_sha512 is not the SHA-512 of the payload")]
    PayloadHash,
    #[error("a dependency is empty")]
    EmptyDependency,
    #[error("{what} exceeds the limit of {limit}")]
    Limit {
        what: &'static str,
        /// The limit, in the unit that `what` names.
        limit: usize,
    },
}

impl Transaction {
    /// Like [`Batch::detach`](crate::Batch::detach).
    pub fn detach(&mut self) {
        self.header_bytes = Bytes::copy_from_slice(&self.header_bytes);
        self.payload = Bytes::copy_from_slice(&self.payload);
    }

    /// Checks the structure of a received transaction, but not its signature.
    pub fn from_proto(message: proto::Transaction) -> Result<Self, TransactionError> {
        let id = message.header_signature.parse().map_err(|_| TransactionError::IdFormat)?;
        Self::from_parts(id, message.header, message.payload)
    }

    /// Like [`Transaction::from_proto`], but takes the fields in their stored form.
    pub fn from_parts(
        id: TransactionId,
        header_bytes: Bytes,
        payload: Bytes,
    ) -> Result<Self, TransactionError> {
        let header = proto::TransactionHeader::decode(header_bytes.clone())
            .map_err(|_| TransactionError::HeaderNotDecodable)?;
        check_limits(&header, &payload)?;
        let signer = header.signer_public_key.parse().map_err(TransactionError::SignerKey)?;
        if header.dependencies.iter().any(String::is_empty) {
            return Err(TransactionError::EmptyDependency);
        }
        let hash = sha512(&[&payload]);
        if data_encoding::HEXLOWER.encode(&hash) != header.payload_sha512 {
            return Err(TransactionError::PayloadHash);
        }
        Ok(Self { id, header, header_bytes, payload, signer, content_hash: OnceLock::new() })
    }

    /// A transaction that nobody has signed, and that no block contains: a contract's call, or a simulation.
    pub fn unsigned(
        id: TransactionId,
        signer: PublicKey,
        header: proto::TransactionHeader,
        payload: Bytes,
    ) -> Self {
        let header = proto::TransactionHeader { signer_public_key: signer.to_string(), ..header };
        Self { id, header, header_bytes: Bytes::new(), payload, signer, content_hash: OnceLock::new() }
    }

    pub(crate) fn claim(&self) -> SignedMessage<'_> {
        SignedMessage { key: &self.signer, message: &self.header_bytes, signature: Signature(self.id.0) }
    }

    /// Accepts only a signature that is valid under every protocol.
    pub fn verify_signature(&self) -> Result<(), TransactionError> {
        self.signer.verify(&self.header_bytes, &Signature(self.id.0)).map_err(TransactionError::Signature)
    }

    /// Identifies the transaction independently of its signature, so that signing the same header again does not create
    /// a new transaction. The hash also covers the payload, because the header contains the payload's hash. The result
    /// is cached.
    pub fn content_hash(&self) -> Hash {
        *self.content_hash.get_or_init(|| sha512_256(&[b"dgt-txn-content", &self.header_bytes]))
    }
}

fn check_limits(header: &proto::TransactionHeader, payload: &Bytes) -> Result<(), TransactionError> {
    let each = |items: &[String]| items.iter().map(String::len).max().unwrap_or(0);
    let longest = each(&header.inputs).max(each(&header.outputs)).max(each(&header.dependencies));
    for (value, limit, what) in [
        (payload.len(), limits::PAYLOAD_BYTES, "the size of the payload, in bytes,"),
        (header.inputs.len(), limits::ADDRESSES_PER_TRANSACTION, "the number of inputs"),
        (header.outputs.len(), limits::ADDRESSES_PER_TRANSACTION, "the number of outputs"),
        (header.dependencies.len(), limits::ADDRESSES_PER_TRANSACTION, "the number of dependencies"),
        (longest, limits::ADDRESS_BYTES, "the length of an input, output or dependency, in bytes,"),
        (header.nonce.len(), limits::NONCE_BYTES, "the length of the nonce, in bytes,"),
        (header.family_name.len(), limits::FAMILY_NAME_BYTES, "the length of family_name, in bytes,"),
        (
            header.family_version.len(),
            limits::FAMILY_VERSION_BYTES,
            "the length of family_version, in bytes,",
        ),
    ] {
        if value > limit {
            return Err(TransactionError::Limit { what, limit });
        }
    }
    Ok(())
}
