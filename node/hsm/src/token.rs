//! The device: finds the keys, and signs with them.

use std::path::Path;

use anyhow::{Context as _, Result, anyhow, bail};
use cryptoki::context::{CInitializeArgs, CInitializeFlags, Pkcs11};
use cryptoki::error::{Error, RvError};
use cryptoki::mechanism::Mechanism;
use cryptoki::mechanism::eddsa::{EddsaParams, EddsaSignatureScheme};
use cryptoki::object::{Attribute, AttributeType, KeyType, ObjectClass, ObjectHandle};
use cryptoki::session::Session;
use cryptoki::slot::{Slot, TokenInfo};
use cryptoki::types::AuthPin;

use crate::pin;

/// The beginning of a DER octet string of 32 bytes. Tokens give a public key with or without it.
const OCTET_STRING: [u8; 2] = [4, 32];

pub(crate) struct Token {
    session: Session,
    keys: Vec<TokenKey>,
}

pub(crate) struct TokenKey {
    pub(crate) label: String,
    pub(crate) public: [u8; 32],
    private: ObjectHandle,
}

impl Token {
    /// Only the keys with these labels can be used afterwards.
    pub(crate) fn open(module: &Path, label: &str, pin: &AuthPin, keys: &[String]) -> Result<Self> {
        let load = || {
            let library = Pkcs11::new(module)?;
            library.initialize(CInitializeArgs::new(CInitializeFlags::OS_LOCKING_OK)).map(|()| library)
        };
        let library = load().map_err(|error| anyhow!("loading {}: {error}", module.display()))?;
        let (slot, token) = find_token(&library, label)?;
        let session = library.open_ro_session(slot).context("opening a session")?;
        pin::log_in(&session, &token, pin)?;
        let find = |label: &String| find_key(&session, label).with_context(|| format!("key {label:?}"));
        Ok(Self { keys: keys.iter().map(find).collect::<Result<_>>()?, session })
    }

    pub(crate) fn keys(&self) -> &[TokenKey] {
        &self.keys
    }

    pub(crate) fn check(&self) -> Result<()> {
        self.session.get_session_info().map(drop).context("checking the session")
    }

    /// Returns `None` if the request is at fault, and an error if the device is.
    pub(crate) fn sign(&self, public: &[u8; 32], message: &[u8]) -> Result<Option<[u8; 64]>> {
        let Some(key) = self.keys.iter().find(|key| key.public == *public) else { return Ok(None) };
        let mechanism = Mechanism::Eddsa(EddsaParams::new(EddsaSignatureScheme::Pure));
        match self.session.sign(&mechanism, key.private, message) {
            Ok(signature) => {
                signature.try_into().ok().map(Some).context("the signature is not 64 bytes long")
            }
            Err(Error::Pkcs11(RvError::DataInvalid | RvError::DataLenRange, _)) => Ok(None),
            Err(error) => bail!("signing with the key {:?}: {error}", key.label),
        }
    }
}

/// The label must be unique, or the PIN might go to the wrong token.
fn find_token(library: &Pkcs11, label: &str) -> Result<(Slot, TokenInfo)> {
    let slots = library.get_slots_with_initialized_token().context("listing the tokens")?;
    let tokens = slots.into_iter().map(|slot| Ok((slot, library.get_token_info(slot)?)));
    let tokens: Vec<_> = tokens.collect::<Result<_>>().context("listing the tokens")?;
    let (mut found, others): (Vec<_>, Vec<_>) = tokens.into_iter().partition(|(_, it)| it.label() == label);
    match found.pop() {
        Some(token) if found.is_empty() => Ok(token),
        Some(_) => bail!("several tokens have the label {label:?}"),
        None => {
            let labels: Vec<&str> = others.iter().map(|(_, token)| token.label()).collect();
            bail!("no token has the label {label:?}; this user sees {labels:?}")
        }
    }
}

fn find_key(session: &Session, label: &str) -> Result<TokenKey> {
    let find = |class, half: &str| {
        let wanted = [
            Attribute::Class(class),
            Attribute::KeyType(KeyType::EC_EDWARDS),
            Attribute::Label(label.into()),
        ];
        match session.find_objects(&wanted)?[..] {
            [object] => Ok(object),
            [] => bail!("the token has no {half} Ed25519 key with this label"),
            _ => bail!("the token has several {half} keys with this label"),
        }
    };
    let private = find(ObjectClass::PRIVATE_KEY, "private")?;
    let point =
        session.get_attributes(find(ObjectClass::PUBLIC_KEY, "public")?, &[AttributeType::EcPoint])?;
    let public = match &point[..] {
        [Attribute::EcPoint(point)] => point.split_last_chunk(),
        _ => None,
    };
    let public = public.filter(|(before, _)| before.is_empty() || **before == OCTET_STRING);
    let (_, public) = public.context("it is not an Ed25519 key")?;
    Ok(TokenKey { label: label.to_owned(), public: *public, private })
}
