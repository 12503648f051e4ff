//! The payload: the text `name,action,space`.

use ledger_types::family::ApplyError;

use super::address::address;
use crate::client::UnsignedTransaction;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    Create,
    Take {
        /// The space to mark. Spaces are numbered 1 to 9, row by row.
        space: u8,
    },
    Delete,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payload {
    /// The name of the game. It must not be empty or contain `,` or `|`.
    pub name: String,
    pub action: Action,
}

impl Payload {
    pub fn encode(&self) -> Vec<u8> {
        match self.action {
            Action::Create => format!("{},create,", self.name),
            Action::Take { space } => format!("{},take,{space}", self.name),
            Action::Delete => format!("{},delete,", self.name),
        }
        .into_bytes()
    }

    /// Decodes a payload. The `space` field is ignored unless the action is `take`. The error messages match
    /// Sawtooth's.
    pub fn decode(bytes: &[u8]) -> Result<Self, ApplyError> {
        let malformed = || ApplyError::invalid("Invalid payload serialization");
        let text = std::str::from_utf8(bytes).map_err(|_| malformed())?;
        let mut fields = text.split(',');
        let (Some(name), Some(action), Some(space), None) =
            (fields.next(), fields.next(), fields.next(), fields.next())
        else {
            return Err(malformed());
        };
        if name.is_empty() {
            return Err(ApplyError::invalid("Name is required"));
        }
        if name.contains('|') {
            return Err(ApplyError::invalid("Name cannot contain \"|\""));
        }
        let action = match action {
            "" => return Err(ApplyError::invalid("Action is required")),
            "create" => Action::Create,
            "delete" => Action::Delete,
            "take" => match space.trim_ascii().parse() {
                Ok(space @ 1..=9) => Action::Take { space },
                _ => return Err(ApplyError::invalid("Space must be an integer from 1 to 9")),
            },
            other => return Err(ApplyError::invalid(format!("Invalid action: {other}"))),
        };
        Ok(Self { name: name.to_owned(), action })
    }

    /// Builds a transaction with this payload. It declares the game's address as both input and output.
    pub fn transaction(&self) -> UnsignedTransaction {
        UnsignedTransaction::new("xo", "1.0", &[address(&self.name)], self.encode())
    }
}
