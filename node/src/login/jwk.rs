//! One public key of an identity provider (RFC 7517), and the algorithms with which it verifies.

use data_encoding::BASE64URL_NOPAD;
use ring::signature::{
    ECDSA_P256_SHA256_FIXED, ECDSA_P384_SHA384_FIXED, ED25519, ED25519_PUBLIC_KEY_LEN,
    RSA_PKCS1_2048_8192_SHA256, RSA_PKCS1_2048_8192_SHA384, RSA_PKCS1_2048_8192_SHA512,
    RSA_PSS_2048_8192_SHA256, RSA_PSS_2048_8192_SHA384, RSA_PSS_2048_8192_SHA512, RsaParameters,
    RsaPublicKeyComponents, UnparsedPublicKey, VerificationAlgorithm,
};
use serde_json::Value;

static ALGORITHMS: [Algorithm; 10] = [
    Algorithm { name: "RS256", verifier: Verifier::Rsa(&RSA_PKCS1_2048_8192_SHA256) },
    Algorithm { name: "RS384", verifier: Verifier::Rsa(&RSA_PKCS1_2048_8192_SHA384) },
    Algorithm { name: "RS512", verifier: Verifier::Rsa(&RSA_PKCS1_2048_8192_SHA512) },
    Algorithm { name: "PS256", verifier: Verifier::Rsa(&RSA_PSS_2048_8192_SHA256) },
    Algorithm { name: "PS384", verifier: Verifier::Rsa(&RSA_PSS_2048_8192_SHA384) },
    Algorithm { name: "PS512", verifier: Verifier::Rsa(&RSA_PSS_2048_8192_SHA512) },
    Algorithm { name: "ES256", verifier: Verifier::Curve(Curve::P256, &ECDSA_P256_SHA256_FIXED) },
    Algorithm { name: "ES384", verifier: Verifier::Curve(Curve::P384, &ECDSA_P384_SHA384_FIXED) },
    Algorithm { name: "EdDSA", verifier: Verifier::Curve(Curve::Ed25519, &ED25519) },
    // RFC 9864 replaces EdDSA with names that include the curve.
    Algorithm { name: "Ed25519", verifier: Verifier::Curve(Curve::Ed25519, &ED25519) },
];

#[derive(Clone, Copy)]
pub(super) struct Algorithm {
    name: &'static str,
    verifier: Verifier,
}

#[derive(Clone, Copy)]
enum Verifier {
    Rsa(&'static RsaParameters),
    Curve(Curve, &'static dyn VerificationAlgorithm),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Curve {
    P256,
    P384,
    Ed25519,
}

impl Algorithm {
    pub(super) fn named(name: &str) -> Option<Self> {
        ALGORITHMS.iter().find(|algorithm| algorithm.name == name).copied()
    }

    /// The names of all algorithms, for messages.
    pub(super) fn names() -> String {
        let names: Vec<&str> = ALGORITHMS.iter().map(|algorithm| algorithm.name).collect();
        names.join(", ")
    }
}

enum KeyMaterial {
    Rsa(RsaPublicKeyComponents<Vec<u8>>),
    /// A point, in the encoding that `ring` expects for its curve.
    Point(Curve, Vec<u8>),
}

impl KeyMaterial {
    fn of(jwk: &Value) -> Option<Self> {
        let bytes =
            |name: &str| BASE64URL_NOPAD.decode(jwk[name].as_str()?.trim_end_matches('=').as_bytes()).ok();
        // Some providers add a sign byte to a number, and some drop the zeros with which a coordinate begins.
        let number = |name: &str| -> Option<Vec<u8>> {
            Some(bytes(name)?.into_iter().skip_while(|byte| *byte == 0).collect())
        };
        let coordinate = |name: &str, length: usize| -> Option<Vec<u8>> {
            let number = number(name)?;
            Some([vec![0; length.checked_sub(number.len())?], number].concat())
        };
        let uncompressed_point = |length: usize| -> Option<Vec<u8>> {
            Some([vec![4], coordinate("x", length)?, coordinate("y", length)?].concat())
        };
        match (jwk["kty"].as_str()?, jwk["crv"].as_str()) {
            ("RSA", _) => {
                let (n, e) = (number("n").filter(|modulus| modulus.len() >= 2048 / 8)?, number("e")?);
                Some(Self::Rsa(RsaPublicKeyComponents { n, e }))
            }
            ("EC", Some("P-256")) => Some(Self::Point(Curve::P256, uncompressed_point(32)?)),
            ("EC", Some("P-384")) => Some(Self::Point(Curve::P384, uncompressed_point(48)?)),
            ("OKP", Some("Ed25519")) => {
                // This `x` is no number, so a zero at its beginning belongs to it.
                let point = bytes("x").filter(|point| point.len() == ED25519_PUBLIC_KEY_LEN)?;
                Some(Self::Point(Curve::Ed25519, point))
            }
            _ => None,
        }
    }

    fn suits(&self, algorithm: Algorithm) -> bool {
        match (self, algorithm.verifier) {
            (Self::Rsa(_), Verifier::Rsa(_)) => true,
            (Self::Point(curve, _), Verifier::Curve(needed, _)) => *curve == needed,
            _ => false,
        }
    }
}

pub(super) struct ProviderKey {
    id: Option<String>,
    /// The names of those that suit the key, or only the one that its `alg` declares. Never empty.
    algorithms: Vec<&'static str>,
    material: KeyMaterial,
}

impl ProviderKey {
    /// `None` for a key of another kind or purpose. Providers publish those in the same set.
    pub(super) fn of(jwk: &Value) -> Option<Self> {
        let material = KeyMaterial::of(jwk)?;
        let suitable = ALGORITHMS.iter().filter(|algorithm| material.suits(**algorithm));
        let mut algorithms: Vec<&'static str> = suitable.map(|algorithm| algorithm.name).collect();
        if let Some(declared) = jwk["alg"].as_str() {
            algorithms.retain(|name| *name == declared);
        }
        let id = jwk["kid"].as_str().map(str::to_owned);
        (is_for_signatures(jwk) && !algorithms.is_empty()).then_some(Self { id, algorithms, material })
    }

    /// Whether it may have signed a token with this header.
    pub(super) fn matches(&self, algorithm: Algorithm, id: Option<&str>) -> bool {
        self.algorithms.contains(&algorithm.name) && id.zip(self.id.as_deref()).is_none_or(|(a, b)| a == b)
    }

    pub(super) fn verifies(&self, algorithm: Algorithm, message: &[u8], signature: &[u8]) -> bool {
        match (&self.material, algorithm.verifier) {
            (KeyMaterial::Rsa(key), Verifier::Rsa(parameters)) => {
                key.verify(parameters, message, signature).is_ok()
            }
            (KeyMaterial::Point(curve, point), Verifier::Curve(needed, scheme)) if *curve == needed => {
                UnparsedPublicKey::new(scheme, point).verify(message, signature).is_ok()
            }
            _ => false,
        }
    }
}

/// A key states its purpose in `use`, in `key_ops`, or not at all.
fn is_for_signatures(jwk: &Value) -> bool {
    let operations = jwk["key_ops"].as_array().filter(|operations| !operations.is_empty());
    jwk["use"].as_str().is_none_or(|purpose| purpose == "sig")
        && operations.is_none_or(|operations| operations.iter().any(|it| it == "verify" || it == "sign"))
}
