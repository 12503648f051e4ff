//! The two signature schemes that clients can use. The length of the public key identifies the scheme.
//!
//! - secp256k1: ECDSA over the message's SHA-256; compact signatures (64 bytes) with low S; compressed keys (33 bytes).
//! - ed25519: keys of 32 bytes. Before protocol 3, exactly the signatures that `verify_strict` accepts. From then on,
//!   the equation is multiplied by the cofactor, which also admits signatures that their signer crafted with a torsion
//!   component. In return, many can be verified at once.

use std::sync::Arc;

use data_encoding::HEXLOWER;
use ed25519_dalek::Signer as _;
use thiserror::Error;
use zeroize::Zeroizing;

use crate::hash::sha256;
use crate::ids::fixed_bytes;
use crate::protocol::Protocol;
use crate::rule::Rule;
pub use crate::verifying::KeyTable;
use crate::verifying::{self, Equation};

fixed_bytes! {
    /// The 64 bytes of a signature: r and s (secp256k1), or R and s (ed25519).
    Signature, 64
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum SignatureError {
    #[error("a public key is 66 (secp256k1) or 64 (ed25519) lower-case hex characters")]
    KeyFormat,
    /// The bytes are not a point on the curve.
    #[error("the public key is not a valid {0} key")]
    KeyInvalid(Curve),
    /// Also returned for a secp256k1 signature with a high S value.
    #[error("the {0} signature does not verify")]
    Invalid(Curve),
    #[error("the ed25519 signature does not verify before protocol 3, because it has a torsion component")]
    Torsion,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Curve {
    /// ECDSA over secp256k1, which existing clients use.
    Secp256k1,
    /// The curve that `dgt`'s own tools use by default.
    Ed25519,
}

impl std::fmt::Display for Curve {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Secp256k1 => "secp256k1",
            Self::Ed25519 => "ed25519",
        })
    }
}

/// A client's public key. Well-formed, but not necessarily a point on its curve.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum PublicKey {
    /// In compressed form.
    Secp256k1([u8; 33]),
    Ed25519([u8; 32]),
}

impl PublicKey {
    /// Whether a signature can ever be valid under this key: the key is a point on its curve and is not of small order.
    pub fn is_usable(&self) -> bool {
        match self {
            Self::Ed25519(bytes) => verifying::ed25519_key(bytes).is_some_and(|key| !key.has_small_order),
            Self::Secp256k1(bytes) => verifying::secp256k1_key(bytes).is_some(),
        }
    }

    /// Whether some private key has this public key. Keys have no checksum, but of mistyped ones, 15 in 16 (ed25519) or
    /// 1 in 2 (secp256k1) fail this test.
    pub fn has_private_key(&self) -> bool {
        match self {
            Self::Ed25519(bytes) => verifying::ed25519_key(bytes).is_some_and(|key| key.has_prime_order()),
            Self::Secp256k1(_) => self.is_usable(),
        }
    }

    pub fn curve(&self) -> Curve {
        match self {
            Self::Secp256k1(_) => Curve::Secp256k1,
            Self::Ed25519(_) => Curve::Ed25519,
        }
    }

    /// Accepts only signatures that are valid under every protocol, and for stock libraries. Votes have this rule.
    pub fn verify(&self, message: &[u8], signature: &Signature) -> Result<(), SignatureError> {
        self.verify_under(Protocol::OLDEST, message, signature)
    }

    /// Verifies a client's signature.
    pub fn verify_under(
        &self,
        protocol: Protocol,
        message: &[u8],
        signature: &Signature,
    ) -> Result<(), SignatureError> {
        let claim = SignedMessage { key: self, message, signature: *signature };
        verify_all(protocol, [claim]).map_err(|(_, error)| error)
    }
}

/// A signature to verify, with its key and message.
#[derive(Clone, Copy, Debug)]
pub struct SignedMessage<'a> {
    pub key: &'a PublicKey,
    pub message: &'a [u8],
    pub signature: Signature,
}

/// How many ed25519 signatures are verified as one group. The limit bounds the work wasted on a group with an invalid
/// signature. Larger groups would be barely faster.
fn group_size(protocol: Protocol) -> usize {
    if protocol.has(Rule::CofactorSignatures) { 128 } else { 32 }
}

/// Verifies each signature according to its scheme. ed25519 signatures are cheaper to verify in groups than
/// individually. The error contains the index of the first invalid signature.
pub fn verify_all<'a>(
    protocol: Protocol,
    claims: impl IntoIterator<Item = SignedMessage<'a>>,
) -> Result<(), (usize, SignatureError)> {
    let mut group = Group { protocol, equations: Vec::new(), numbers: Vec::new() };
    for (number, claim) in claims.into_iter().enumerate() {
        match claim.check() {
            Ok(None) => {}
            Ok(Some(equation)) => group.add(number, equation)?,
            // The group's signatures are earlier, so a failure among them is reported first.
            Err(error) => return group.settle().and(Err((number, error))),
        }
    }
    group.settle()
}

/// Whether all signatures are valid under protocol 3. Unlike [`verify_all`], it spends no time on finding the invalid one.
pub(crate) fn are_valid<'a>(claims: impl Iterator<Item = SignedMessage<'a>>) -> bool {
    let equations: Result<Vec<Equation>, _> = claims.filter_map(|claim| claim.check().transpose()).collect();
    equations.is_ok_and(|equations| {
        equations.chunks(group_size(Rule::CofactorSignatures.since())).all(verifying::hold_together)
    })
}

/// Equations that have not been tested yet, and the indices of their signatures.
struct Group {
    protocol: Protocol,
    equations: Vec<Equation>,
    numbers: Vec<usize>,
}

impl Group {
    fn add(&mut self, number: usize, equation: Equation) -> Result<(), (usize, SignatureError)> {
        self.equations.push(equation);
        self.numbers.push(number);
        if self.equations.len() == group_size(self.protocol) { self.settle() } else { Ok(()) }
    }

    /// Tests the equations, and empties the group if all hold.
    fn settle(&mut self) -> Result<(), (usize, SignatureError)> {
        let Self { protocol, equations, numbers } = self;
        let first_bad = if !protocol.has(Rule::CofactorSignatures) {
            verifying::first_unequal(equations)
        } else if equations.len() > 1 && verifying::hold_together(equations) {
            None
        } else {
            equations.iter().position(|equation| !equation.holds_with_cofactor())
        };
        if let Some(bad) = first_bad {
            let is_early = !protocol.has(Rule::CofactorSignatures) && equations[bad].holds_with_cofactor();
            let error =
                if is_early { SignatureError::Torsion } else { SignatureError::Invalid(Curve::Ed25519) };
            return Err((numbers[bad], error));
        }
        equations.clear();
        numbers.clear();
        Ok(())
    }
}

impl SignedMessage<'_> {
    /// Verifies a secp256k1 signature. Of an ed25519 signature, it returns the equation that remains to be tested.
    fn check(&self) -> Result<Option<Equation>, SignatureError> {
        let curve = self.key.curve();
        let key_invalid = SignatureError::KeyInvalid(curve);
        let invalid = SignatureError::Invalid(curve);
        match self.key {
            PublicKey::Secp256k1(bytes) => {
                let key = verifying::secp256k1_key(bytes).ok_or(key_invalid)?;
                let signature =
                    secp256k1::ecdsa::Signature::from_compact(&self.signature.0).map_err(|_| invalid)?;
                let digest = secp256k1::Message::from_digest(sha256(&[self.message]).0);
                secp256k1::ecdsa::verify(&signature, digest, &key).map(|()| None).map_err(|_| invalid)
            }
            PublicKey::Ed25519(bytes) => {
                let key = verifying::ed25519_key(bytes).ok_or(key_invalid)?;
                Equation::new(key, self.message, &self.signature.0).map(Some).ok_or(invalid)
            }
        }
    }
}

impl std::fmt::Display for PublicKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&match self {
            Self::Secp256k1(bytes) => HEXLOWER.encode(bytes),
            Self::Ed25519(bytes) => HEXLOWER.encode(bytes),
        })
    }
}

impl std::fmt::Debug for PublicKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "PublicKey({self})")
    }
}

impl std::str::FromStr for PublicKey {
    type Err = SignatureError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let bytes = match text.len() {
            64 | 66 => HEXLOWER.decode(text.as_bytes()).map_err(|_| SignatureError::KeyFormat)?,
            _ => return Err(SignatureError::KeyFormat),
        };
        match bytes.len() {
            32 => bytes.try_into().map(Self::Ed25519),
            _ => bytes.try_into().map(Self::Secp256k1),
        }
        .map_err(|_| SignatureError::KeyFormat)
    }
}

/// A private key, wiped from memory when dropped. Tools use this type for signing, and a node uses it for its own keys,
/// such as the vote key and the net key.
#[derive(Clone)]
pub struct PrivateKey {
    secret: Zeroizing<[u8; 32]>,
    /// Deriving it takes as long as a signature, and a batch names it three times.
    public: PublicKey,
    /// `None` for secp256k1. It wipes itself, too.
    ed25519: Option<Arc<ed25519_dalek::SigningKey>>,
}

impl PrivateKey {
    /// Fails if a secp256k1 secret is zero or is not below the group order. Any bytes are a valid ed25519 secret.
    pub fn from_bytes(curve: Curve, secret: [u8; 32]) -> Result<Self, SignatureError> {
        let (public, ed25519) = match curve {
            Curve::Secp256k1 => {
                let pair = secp256k1::Keypair::from_secret_bytes(secret);
                let pair = pair.map_err(|_| SignatureError::KeyInvalid(curve))?;
                (PublicKey::Secp256k1(pair.public_key().serialize()), None)
            }
            Curve::Ed25519 => {
                let key = ed25519_dalek::SigningKey::from_bytes(&secret);
                (PublicKey::Ed25519(key.verifying_key().to_bytes()), Some(Arc::new(key)))
            }
        };
        Ok(Self { secret: Zeroizing::new(secret), public, ed25519 })
    }

    pub fn secret_bytes(&self) -> &[u8; 32] {
        &self.secret
    }

    pub fn public_key(&self) -> PublicKey {
        self.public
    }

    /// Signs a message. Both schemes are deterministic (RFC 6979, RFC 8032).
    pub fn sign(&self, message: &[u8]) -> Signature {
        if let Some(key) = &self.ed25519 {
            return Signature(key.sign(message).to_bytes());
        }
        let digest = secp256k1::Message::from_digest(sha256(&[message]).0);
        let key = secp256k1::SecretKey::from_secret_bytes(*self.secret);
        let key = key.expect("invariant: validated on construction");
        Signature(secp256k1::ecdsa::sign(digest, &key).serialize_compact())
    }
}

impl std::fmt::Debug for PrivateKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "PrivateKey(of {})", self.public_key())
    }
}

#[cfg(test)]
mod tests {
    use super::{
        Curve, PrivateKey, Protocol, PublicKey, Signature, SignatureError, SignedMessage, group_size,
        verify_all,
    };

    #[test]
    fn both_schemes_sign_and_verify_and_detect_a_changed_bit() {
        for curve in [Curve::Secp256k1, Curve::Ed25519] {
            let key = PrivateKey::from_bytes(curve, [7; 32]).unwrap();
            let public: PublicKey = key.public_key().to_string().parse().unwrap();
            let signature = key.sign(b"message");
            public.verify(b"message", &signature).unwrap();
            assert!(public.verify(b"messagf", &signature).is_err());
            for byte in 0..64 {
                let mut bytes = signature.0;
                bytes[byte] ^= 1;
                assert!(public.verify(b"message", &Signature(bytes)).is_err(), "{curve} byte {byte}");
            }
        }
    }

    #[test]
    fn an_invalid_signature_is_reported_before_a_later_invalid_key() {
        let key = PrivateKey::from_bytes(Curve::Ed25519, [7; 32]).unwrap();
        let public = key.public_key();
        let no_point = PublicKey::Ed25519([2; 32]);
        let signature = key.sign(b"message");
        let claim = |key, message| SignedMessage { key, message, signature };
        let good = claim(&public, b"message");
        let bad = claim(&public, b"messagf");
        let other = claim(&no_point, b"message");
        let [invalid, no_key] =
            [SignatureError::Invalid, SignatureError::KeyInvalid].map(|error| error(Curve::Ed25519));
        for protocol in [Protocol::V2, Protocol::V3] {
            assert_eq!(verify_all(protocol, [good, bad, other]), Err((1, invalid)));
            assert_eq!(verify_all(protocol, [good, other, bad]), Err((1, no_key)));
            // Put the invalid signature at the edges of each group, and from there on everywhere.
            let size = group_size(protocol);
            for at in [0, 1, size - 1, size, 2 * size - 1, 2 * size] {
                let mut claims = vec![good; 2 * size + 1];
                assert_eq!(verify_all(protocol, claims.clone()), Ok(()));
                claims[at] = bad;
                assert_eq!(verify_all(protocol, claims.clone()), Err((at, invalid)));
                claims[at..].fill(bad);
                assert_eq!(verify_all(protocol, claims), Err((at, invalid)));
            }
        }
    }

    #[test]
    #[ignore = "slow"]
    fn the_first_invalid_signature_is_reported_across_both_schemes() {
        let keys =
            [Curve::Secp256k1, Curve::Ed25519].map(|curve| PrivateKey::from_bytes(curve, [7; 32]).unwrap());
        let publics = keys.clone().map(|key| key.public_key());
        for pattern in 0..3u32.pow(5) {
            // The kind of each signature: 0 = valid, 1 = s is above the group order, 2 = signed over another message.
            let kinds: Vec<u32> = (0..5).map(|place| pattern / 3u32.pow(place) % 3).collect();
            for curves in 0..2usize.pow(5) {
                let curve_of = |number: usize| curves >> number & 1;
                let signatures: Vec<Signature> = kinds
                    .iter()
                    .enumerate()
                    .map(|(number, kind)| match kind {
                        0 => keys[curve_of(number)].sign(b"message"),
                        1 => Signature([0xff; 64]),
                        _ => keys[curve_of(number)].sign(b"another"),
                    })
                    .collect();
                let claims = signatures.iter().enumerate().map(|(number, signature)| SignedMessage {
                    key: &publics[curve_of(number)],
                    message: b"message",
                    signature: *signature,
                });
                let first = kinds.iter().position(|kind| *kind != 0);
                let expected =
                    first.map(|number| (number, SignatureError::Invalid(publics[curve_of(number)].curve())));
                for protocol in [Protocol::V2, Protocol::V3] {
                    assert_eq!(verify_all(protocol, claims.clone()).err(), expected, "{kinds:?} {curves:b}");
                }
            }
        }
    }

    #[test]
    fn a_public_key_is_lower_case_hex_of_one_of_two_lengths() {
        let key = PrivateKey::from_bytes(Curve::Secp256k1, [7; 32]).unwrap().public_key().to_string();
        assert!(key.to_uppercase().parse::<PublicKey>().is_err());
        assert!(key[..65].parse::<PublicKey>().is_err());
        assert!(format!("04{}", "11".repeat(64)).parse::<PublicKey>().is_err());
    }

    #[test]
    fn a_small_order_ed25519_key_never_verifies() {
        let identity = PublicKey::Ed25519({
            let mut point = [0; 32];
            point[0] = 1;
            point
        });
        let mut signature = [0; 64];
        signature[0] = 1;
        assert!(identity.verify(b"anything", &Signature(signature)).is_err());
    }
}
