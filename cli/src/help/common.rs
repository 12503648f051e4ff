//! What a new user needs first: a few lines to begin with, and the commands that most people use.

pub(super) const FIRST_STEPS: &[&str] = &[
    "dgt start  # runs a node; type the other lines in a second terminal",
    r#"dgt container create parts "id LONG PRIMARY KEY, name STRING""#,
    "dgt container put parts id=1 name=Bolt",
    r#"dgt query "SELECT * FROM parts""#,
];

/// The commands that `dgt` lists without arguments.
pub(super) const COMMON: [&str; 12] = [
    "start",
    "status",
    "doctor",
    "container",
    "query",
    "contract",
    "dec",
    "keygen",
    "testnet",
    "member",
    "proposal",
    "backup",
];
