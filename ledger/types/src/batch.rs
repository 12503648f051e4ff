//! A batch: transactions that commit together or not at all, signed by one batcher.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use prost::Message as _;
use thiserror::Error;

use crate::codec::{CodecError, Decoder, Encoder};
use crate::ids::{BatchId, TransactionId};
use crate::limits;
use crate::proto::client as proto;
use crate::protocol::Protocol;
use crate::rule::Rule;
use crate::signature::{Curve, PublicKey, Signature, SignatureError, SignedMessage, are_valid, verify_all};
use crate::transaction::{Transaction, TransactionError};

/// A structurally valid batch. [`Batch::verify`] checks the signatures.
#[derive(Clone, Debug)]
pub struct Batch {
    /// The header's signature.
    pub id: BatchId,
    /// The batcher's public key, parsed from the header.
    pub signer: PublicKey,
    /// The header exactly as received: these bytes are signed, stored and served.
    pub header_bytes: Bytes,
    pub transactions: Vec<Transaction>,
}

/// A value whose signatures have been checked. The only ways to make one are [`Batch::verify`], its variants, and
/// [`Verified::of_final_block`]. Clones share the value.
#[derive(Clone, Debug)]
pub struct Verified<T>(Arc<T>);

impl<T> std::ops::Deref for Verified<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T> Verified<T> {
    /// Takes the value out, cloning it only if it is shared.
    pub fn into_inner(self) -> T
    where
        T: Clone,
    {
        Arc::unwrap_or_clone(self.0)
    }

    pub fn share(&self) -> Arc<T> {
        self.0.clone()
    }
}

impl Verified<Batch> {
    /// Wraps a batch from a block that this node has already finalized. The signatures were verified at that time.
    pub fn of_final_block(batch: Batch) -> Self {
        Self(Arc::new(batch))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum BatchError {
    #[error("batch header is not a BatchHeader message")]
    HeaderNotDecodable,
    #[error("batch header_signature is not 128 lower-case hex characters")]
    IdFormat,
    #[error(
        "{}, but a DER signature, which DGT's crypto backend openssl makes. Its keys cannot be used: set \
         CRYPTO_BACK=bitcoin, and make a key with `dgt keygen --key-type secp256k1`",
        Self::IdFormat
    )]
    DerSignature,
    #[error("batch signer_public_key: {0}")]
    SignerKey(SignatureError),
    #[error("batch header_signature: {0}")]
    Signature(SignatureError),
    #[error("transaction {index}: {error}")]
    Transaction { index: usize, error: TransactionError },
    /// The transaction's header specifies a batcher other than the batch's signer.
    #[error("transaction {index}: batcher_public_key is not the batch's signer")]
    Batcher { index: usize },
    #[error("transaction_ids has a duplicate")]
    DuplicateTransaction,
    #[error("transaction_ids are not the ids of the transactions in order")]
    TransactionIds,
    #[error("the number of transactions exceeds the limit of {}", limits::TRANSACTIONS_PER_BATCH)]
    TooManyTransactions,
    /// No block could hold the batch.
    #[error("the batch exceeds the {} bytes of a block", limits::BLOCK_BYTES)]
    TooLarge,
    #[error("stored batch: {0}")]
    Codec(#[from] CodecError),
}

impl BatchError {
    /// Whether the signature that was refused is valid from protocol 3 on.
    pub fn is_torsion(&self) -> bool {
        matches!(
            self,
            Self::Signature(SignatureError::Torsion)
                | Self::Transaction { error: TransactionError::Signature(SignatureError::Torsion), .. }
        )
    }
}

/// Whether the text is an ECDSA signature in DER and hex: a sequence of two integers, each after its tag and length.
fn is_der(text: &str) -> bool {
    let Ok(bytes) = data_encoding::HEXLOWER_PERMISSIVE.decode(text.as_bytes()) else { return false };
    let [0x30, _, 2, r_len, rest @ ..] = &bytes[..] else { return false };
    matches!(rest.get(usize::from(*r_len)..), Some([2, s_len, s @ ..]) if s.len() == usize::from(*s_len))
}

/// The field that a batch's header may have besides Sawtooth's. It is read apart from those, because releases accept a
/// header whatever it has under this number.
#[derive(prost::Message)]
#[doc(hidden)]
pub struct RoundField {
    #[prost(uint64, tag = "15")]
    pub round: u64,
}

impl Batch {
    /// Whether the header has a round above 0, with which the batcher asks that a rejection be final.
    pub fn has_round(&self) -> bool {
        RoundField::decode(&self.header_bytes[..]).is_ok_and(|field| field.round > 0)
    }

    /// Checks the structure of a received batch, but not its signatures. Drops the fields that are not signed: `trace`,
    /// `timestamp` and any unknown fields.
    pub fn from_proto(message: proto::Batch) -> Result<Self, BatchError> {
        let id = message.header_signature.parse().map_err(|_| match is_der(&message.header_signature) {
            true => BatchError::DerSignature,
            false => BatchError::IdFormat,
        })?;
        let transactions = message.transactions.into_iter().map(Transaction::from_proto);
        Self::from_parts(id, message.header, transactions)
    }

    fn from_parts(
        id: BatchId,
        header_bytes: Bytes,
        transactions: impl ExactSizeIterator<Item = Result<Transaction, TransactionError>>,
    ) -> Result<Self, BatchError> {
        if transactions.len() > limits::TRANSACTIONS_PER_BATCH {
            return Err(BatchError::TooManyTransactions);
        }
        let header =
            proto::BatchHeader::decode(header_bytes.clone()).map_err(|_| BatchError::HeaderNotDecodable)?;
        let signer = header.signer_public_key.parse().map_err(BatchError::SignerKey)?;
        // Do not use `collect`: collecting `Result`s loses the size hint, so the vector would reallocate as it grows.
        let mut checked = Vec::with_capacity(transactions.len());
        for (index, transaction) in transactions.enumerate() {
            let transaction = transaction.map_err(|error| BatchError::Transaction { index, error })?;
            if transaction.header.batcher_public_key != header.signer_public_key {
                return Err(BatchError::Batcher { index });
            }
            checked.push(transaction);
        }
        let transactions = checked;
        if header.transaction_ids.iter().collect::<BTreeSet<_>>().len() != header.transaction_ids.len() {
            return Err(BatchError::DuplicateTransaction);
        }
        let ids = header.transaction_ids.iter().map(|id| id.parse::<TransactionId>().ok());
        if !ids.eq(transactions.iter().map(|transaction| Some(transaction.id))) {
            return Err(BatchError::TransactionIds);
        }
        let batch = Self { id, signer, header_bytes, transactions };
        if batch.encoded_len() > limits::BLOCK_BYTES {
            return Err(BatchError::TooLarge);
        }
        Ok(batch)
    }

    /// Like [`Self::verify_under`], but accepts only signatures that are valid under every protocol.
    pub fn verify(self) -> Result<Verified<Self>, BatchError> {
        self.verify_under(Protocol::OLDEST)
    }

    /// Verifies the signatures of the batch and of every transaction. The error names the first invalid signature.
    pub fn verify_under(self, protocol: Protocol) -> Result<Verified<Self>, BatchError> {
        verify_all(protocol, self.claims()).map_err(|(number, error)| match number.checked_sub(1) {
            None => BatchError::Signature(error),
            Some(index) => BatchError::Transaction { index, error: TransactionError::Signature(error) },
        })?;
        Ok(Verified(Arc::new(self)))
    }

    /// Gives each batch the verdict of [`Self::verify_under`] protocol 3. Those with only ed25519 signatures are tested
    /// in one sum. If that fails, it was in vain, and each is verified by itself.
    pub fn verify_together(batches: Vec<Self>) -> Vec<Result<Verified<Self>, BatchError>> {
        let is_summed = |batch: &Self| batch.claims().all(|claim| claim.key.curve() == Curve::Ed25519);
        let holds = are_valid(batches.iter().filter(|batch| is_summed(batch)).flat_map(Self::claims));
        let verdict = |batch: Self| match holds && is_summed(&batch) {
            true => Ok(Verified(Arc::new(batch))),
            false => batch.verify_under(Rule::CofactorSignatures.since()),
        };
        batches.into_iter().map(verdict).collect()
    }

    fn claims(&self) -> impl Iterator<Item = SignedMessage<'_>> {
        let own =
            SignedMessage { key: &self.signer, message: &self.header_bytes, signature: Signature(self.id.0) };
        std::iter::once(own).chain(self.transactions.iter().map(Transaction::claim))
    }

    /// Copies the batch's bytes out of the buffer they were read from. The buffer may be far larger than the batch, and
    /// would otherwise stay in memory for as long as the batch does.
    pub fn detach(&mut self) {
        self.header_bytes = Bytes::copy_from_slice(&self.header_bytes);
        self.transactions.iter_mut().for_each(Transaction::detach);
    }

    /// The number of bytes that [`Batch::encode`] writes.
    pub fn encoded_len(&self) -> usize {
        let transactions =
            self.transactions.iter().map(|t| 64 + 4 + t.header_bytes.len() + 4 + t.payload.len());
        64 + 4 + self.header_bytes.len() + 4 + transactions.sum::<usize>()
    }

    /// Writes the batch in its storage format (ledger/FORMAT.md, "batch").
    pub fn encode(&self, writer: &mut Encoder) {
        writer.reserve(self.encoded_len()).raw(&self.id.0).bytes(&self.header_bytes);
        let count = u32::try_from(self.transactions.len()).expect("invariant: at most 1,000 transactions");
        writer.u32(count);
        for transaction in &self.transactions {
            writer.raw(&transaction.id.0).bytes(&transaction.header_bytes).bytes(&transaction.payload);
        }
    }

    /// Reads the stored form and checks the batch's structure, but not its signatures.
    pub fn decode(reader: &mut Decoder) -> Result<Self, BatchError> {
        let id = BatchId(reader.array("batch id")?);
        let header_bytes = reader.bytes("batch header")?;
        let count = reader.count(64 + 4 + 4, "transaction count")?;
        let mut parts = Vec::with_capacity(count);
        for _ in 0..count {
            parts.push((
                TransactionId(reader.array("transaction id")?),
                reader.bytes("transaction header")?,
                reader.bytes("payload")?,
            ));
        }
        let transactions =
            parts.into_iter().map(|(id, header, payload)| Transaction::from_parts(id, header, payload));
        Self::from_parts(id, header_bytes, transactions)
    }

    /// The protobuf message, as clients submit it.
    pub fn to_proto(&self) -> proto::Batch {
        let transactions = self.transactions.iter().map(|transaction| proto::Transaction {
            header: transaction.header_bytes.clone(),
            header_signature: transaction.id.to_string(),
            payload: transaction.payload.clone(),
        });
        proto::Batch {
            header: self.header_bytes.clone(),
            header_signature: self.id.to_string(),
            transactions: transactions.collect(),
            trace: false,
            timestamp: 0,
        }
    }
}
