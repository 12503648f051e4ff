//! Parses the JWTs of identity providers (RFC 7519), and words their refusals.
//!
//! A token names its algorithm and key, but only a key of the provider can verify it, with an algorithm that the key
//! allows. Headers that bring or locate a key have no effect.
//!
//! The node verifies a signature and a few claims, and signs nothing, so it uses no library for this.
//! `jsonwebtoken` would need our own verifiers over `ring` anyway, or a second library of cryptography. It also
//! installs them for the whole process, which a program that embeds the node may need for itself. In return, each
//! further algorithm is our own work.

use api::LoginError;
use data_encoding::BASE64URL_NOPAD;
use serde_json::Value;

use super::jwk::Algorithm;

/// The kinds that a header's `typ` of the form KIND+jwt may name. A provider signs other kinds with the same keys.
const KINDS: [&str; 2] = ["at", "okta-internal-at"];
/// Keycloak names the kind in a claim `typ` instead.
const OTHER_KINDS: [&str; 3] = ["Logout", "Offline", "Refresh"];
/// Every logout token has this in its claim `events`, whatever its `typ`.
const LOGOUT_EVENT: &str = "http://schemas.openid.net/event/backchannel-logout";
/// How many characters of a value a refusal quotes.
const QUOTED: usize = 200;

/// A token whose signature is not verified yet.
pub(super) struct Jwt<'a> {
    pub(super) header: Value,
    pub(super) claims: Value,
    pub(super) signed: &'a str,
    pub(super) signature: Vec<u8>,
}

impl<'a> Jwt<'a> {
    pub(super) fn parse(token: &'a str) -> Result<Self, LoginError> {
        let [header, claims, signature] = match Vec::from_iter(token.split('.'))[..] {
            [header, claims, signature] => [header, claims, signature],
            [_, _, _, _, _] => return Err(refused("is encrypted; request one for this node's audience")),
            ref parts => {
                return Err(refused(&format!("is malformed: it needs 3 parts, and has {}", parts.len())));
            }
        };
        let bytes = |part: &str| BASE64URL_NOPAD.decode(part.as_bytes()).ok();
        let object = |part| serde_json::from_slice(&bytes(part)?).ok().filter(Value::is_object);
        let malformed = |part: &str| refused(&format!("is malformed: its {part} cannot be decoded"));
        Ok(Self {
            header: object(header).ok_or_else(|| malformed("header"))?,
            claims: object(claims).ok_or_else(|| malformed("claims"))?,
            signed: &token[..header.len() + 1 + claims.len()],
            signature: bytes(signature).ok_or_else(|| malformed("signature"))?,
        })
    }

    pub(super) fn algorithm(&self) -> Result<Algorithm, LoginError> {
        let header = &self.header;
        require(header["crit"].is_null(), "has critical extensions", header, "crit")?;
        let algorithm = header["alg"].as_str().and_then(Algorithm::named);
        algorithm
            .ok_or_else(|| refused_for(&format!("must use one of {}", Algorithm::names()), header, "alg"))
    }

    pub(super) fn check_kind(&self) -> Result<(), LoginError> {
        let (Self { header, claims, .. }, problem) = (self, "is not an access token");
        let media_type = header["typ"].as_str().map(str::to_ascii_lowercase);
        let kind =
            media_type.as_deref().and_then(|it| it.trim_start_matches("application/").strip_suffix("+jwt"));
        let is_known = kind.is_none_or(|kind| KINDS.contains(&kind));
        require(is_known, problem, header, "typ")?;
        require(OTHER_KINDS.iter().all(|kind| claims["typ"] != *kind), problem, claims, "typ")?;
        require(claims["events"].get(LOGOUT_EVENT).is_none(), problem, claims, "events")
    }
}

/// The field with this name, or at this JSON pointer.
pub(super) fn select<'a>(part: &'a Value, path: &str) -> Option<&'a Value> {
    if path.starts_with('/') { part.pointer(path) } else { part.get(path) }
}

pub(super) fn require(holds: bool, otherwise: &str, part: &Value, field: &str) -> Result<(), LoginError> {
    if holds { Ok(()) } else { Err(refused_for(otherwise, part, field)) }
}

pub(super) fn refused_for(reason: &str, part: &Value, field: &str) -> LoginError {
    refused(&format!("{reason}: it has {}", quote(part, &[field])))
}

pub(super) fn refused(reason: &str) -> LoginError {
    LoginError::Refused(format!("the JWT {reason}"))
}

/// What the header or the claims have in these fields.
pub(super) fn quote(part: &Value, fields: &[&str]) -> String {
    let quote = |field: &&str| {
        select(part, field).map_or_else(|| format!("no {field}"), |it| format!("{field} {}", excerpt(it)))
    };
    Vec::from_iter(fields.iter().map(quote)).join(", ")
}

/// The beginning of a value, in printable ASCII. Its sender chose it, and it ends up in logs and terminals.
pub(super) fn excerpt(value: &Value) -> String {
    let mut text = String::new();
    for character in value.to_string().chars() {
        match character {
            _ if text.len() >= QUOTED => return text + "...",
            ' '..='~' => text.push(character),
            _ => text.extend(character.escape_unicode()),
        }
    }
    text
}
