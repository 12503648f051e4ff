//! Each algorithm works with the keys that suit it, and with no other.

use serde_json::json;
use tests::node::Home;
use tests::user::assert_says;

use super::{BASE64, HEXUPPER, TestKey, merged, openssl, with_keys};

const OF_RSA: [&str; 6] = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"];

fn p384(home: &Home) -> TestKey {
    let file = home.scratch("p384");
    openssl("genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-384 -out", &file, &[]);
    let public = openssl("pkey -pubout -outform DER -in", &file, &[]);
    let (x, y) = public[public.len() - 96..].split_at(48);
    let [x, y] = [x, y].map(|part| BASE64.encode(part));
    TestKey { file, jwk: json!({"kty": "EC", "kid": "p384", "crv": "P-384", "x": x, "y": y}) }
}

/// Its public key begins with a zero byte, which must not be dropped as that of a number would be.
fn ed25519(home: &Home) -> TestKey {
    let (der, file) = (home.scratch("ed25519.der"), home.scratch("ed25519"));
    let key = format!("302E020100300506032B657004220420{:064X}", 36);
    std::fs::write(&der, HEXUPPER.decode(key.as_bytes()).unwrap()).unwrap();
    std::fs::write(&file, openssl("pkey -inform DER -in", &der, &[])).unwrap();
    let public = openssl("pkey -pubout -outform DER -in", &file, &[]);
    let x = &public[public.len() - 32..];
    assert_eq!(x[0], 0);
    TestKey { file, jwk: json!({"kty": "OKP", "kid": "ed25519", "crv": "Ed25519", "x": BASE64.encode(x)}) }
}

#[test]
#[ignore = "needs openssl"]
fn an_algorithm_needs_a_key_of_its_type_and_curve_that_declares_no_other() {
    let home = Home::new();
    let (rsa, p256) = (TestKey::rsa(&home, "rsa", 2048), TestKey::p256(&home, "p256"));
    let (p384, ed25519) = (p384(&home), ed25519(&home));
    let cases: [(&TestKey, _, &[&str]); 9] = [
        (&rsa, json!({"alg": null}), &OF_RSA),
        (&rsa, json!({"kid": "only RS384", "alg": "RS384"}), &["RS384"]),
        (&p256, json!({"alg": null}), &["ES256"]),
        (&p256, json!({"kid": "wrong curve", "alg": "ES384"}), &[]),
        (&p384, json!({}), &["ES384"]),
        (&ed25519, json!({}), &["EdDSA", "Ed25519"]),
        (&ed25519, json!({"kid": "only EdDSA", "alg": "EdDSA"}), &["EdDSA"]),
        (&ed25519, json!({"kid": "key exchange", "crv": "X25519"}), &[]),
        (&ed25519, json!({"kid": "encrypting", "use": "enc"}), &[]),
    ];
    let published = cases.each_ref().map(|(key, changes, _)| merged(key.jwk.clone(), changes));
    let node = with_keys(home, &published.each_ref(), &[]);
    for ((key, _, accepted), jwk) in cases.iter().zip(&published) {
        for algorithm in OF_RSA.into_iter().chain(["ES256", "ES384", "EdDSA", "Ed25519"]) {
            let header = json!({"alg": algorithm, "kid": jwk["kid"]});
            let token = key.sign_with(&header, &json!({}));
            let response = node.send("GET /status", &token);
            if !accepted.contains(&algorithm) {
                assert_eq!(response.status, 401, "{header}: {response:?}");
                assert_says(&response.text, "names no key");
                continue;
            }
            assert_eq!(response.status, 200, "{header}: {response:?}");
            let other = key.sign_with(&header, &json!({"sub": "other"}));
            let forged =
                format!("{}.{}", other.rsplit_once('.').unwrap().0, token.rsplit_once('.').unwrap().1);
            assert_says(&node.send("GET /status", &forged).text, "invalid signature");
        }
    }
}
