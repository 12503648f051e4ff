//! Commands that are easy to confuse.

/// Sets of commands, with what tells each from the others. The help of a top-level command shows its whole set.
pub(super) const NEIGHBOURS: [&[(&str, &str)]; 5] = [
    &[
        ("config", "One node's settings, such as its ports, which the node's operator chooses"),
        ("settings", "The whole network's settings, on the ledger. Members change them with `dgt proposal`"),
    ],
    &[
        ("keygen", "Creates a new key, with which a person or a program signs"),
        ("keys", "Saves a node's existing keys to a key bundle, and restores them from it"),
    ],
    &[
        ("operator", "Who may use one node's admin port, with a token"),
        ("client", "Who may use one node's REST interface, with a token"),
        ("identity", "Which keys may write to the ledger, on all nodes"),
        ("member", "Which nodes and users belong to a member, on all nodes"),
    ],
    &[
        ("backup", "One node's ledger, private values and configuration, to restore that node"),
        ("snapshot", "The state at one block, to start a node without the blocks before it"),
        ("archive", "Final blocks with their proofs, to keep old blocks or to let a replica follow offline"),
        ("dump", "One LMDB file as text, for `dgt load` or the standard LMDB tools"),
        ("export", "Blocks, transactions or state as JSON lines or CSV, for other programs to read"),
        ("container export", "One container's rows as CSV or .xlsx, for a spreadsheet or a later import"),
    ],
    &[
        ("deploy", "Writes the files that run a member's nodes"),
        ("contract deploy", "Puts a contract on the ledger"),
    ],
];
