use std::fmt;

/// The node accepts no longer message.
const MESSAGE_BYTES: usize = 1024;

/// The result of a contract, or of a step in it.
pub type Result<T = (), E = Error> = std::result::Result<T, E>;

/// Why a transaction is rejected. Its sender sees the message after the contract's name.
///
/// Texts convert to it, so `.ok_or("No such part")?` works. Tests can compare it with a text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error(String);

impl Error {
    /// Cuts the message after 1,024 bytes.
    pub fn new(message: impl Into<String>) -> Self {
        let mut message = message.into();
        message.truncate(message.floor_char_boundary(MESSAGE_BYTES));
        Self(message)
    }

    /// The message, without the contract's name.
    pub fn message(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Error {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl std::error::Error for Error {}

impl From<&str> for Error {
    fn from(message: &str) -> Self {
        Self::new(message)
    }
}

impl From<String> for Error {
    fn from(message: String) -> Self {
        Self::new(message)
    }
}

impl From<serde_json::Error> for Error {
    fn from(error: serde_json::Error) -> Self {
        Self::new(error.to_string())
    }
}

impl PartialEq<&str> for Error {
    fn eq(&self, message: &&str) -> bool {
        self.0 == *message
    }
}

/// Returns an [`Error`] with a message, which is written as for `format!`.
#[macro_export]
macro_rules! reject {
    ($($message:tt)+) => {
        return ::core::result::Result::Err($crate::Error::new(::std::format!($($message)+)))
    };
}

/// Returns an [`Error`] unless a condition holds: `ensure!(amount <= balance, "You have only {balance}")`.
#[macro_export]
macro_rules! ensure {
    ($condition:expr, $($message:tt)+) => {
        match $condition {
            true => {}
            false => $crate::reject!($($message)+),
        }
    };
}
