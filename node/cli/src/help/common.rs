//! What a new user needs first: three lines to begin with, and the commands that most people use.

pub(super) const FIRST_STEPS: &[&str] = &[
    "dgt start              # runs a node, and prints its dashboard's address",
    "dgt bgt set alice 100  # in a second terminal: writes a wallet to the ledger",
    "dgt bgt show alice     # reads it back",
];

/// The commands that `dgt` lists without arguments, and the examples in their help.
pub(super) const COMMON: [(&str, &[&str]); 12] = [
    (
        "start",
        &[
            "dgt start                                   # a network of one node",
            "dgt start --home a1 --network network.toml  # a node of a larger network",
        ],
    ),
    ("status", &["dgt status", "dgt status --url http://127.0.0.1:8109"]),
    ("doctor", &["dgt doctor", "dgt doctor --home net/dgt_clust/c1/dgt1"]),
    (
        "container",
        &[
            r#"dgt container create parts "id LONG PRIMARY KEY, name STRING""#,
            "dgt container put parts id=1 name=Bolt",
            "dgt container rows parts",
            "dgt container import bookings march.csv --create",
        ],
    ),
    (
        "query",
        &[
            r#"dgt query "SELECT * FROM parts""#,
            r#"dgt query "SELECT name FROM parts WHERE id = ?" -p 1 -F csv"#,
        ],
    ),
    (
        "contract",
        &[
            "dgt contract new token",
            "cd token",
            "dgt contract test",
            "dgt contract deploy",
            r#"dgt contract call token '{"balance": {}}' --dry-run"#,
        ],
    ),
    (
        "dec",
        &[
            "dgt dec emission coin.toml --key net/keys/admin.priv  # issues the coin, once",
            "dgt dec send bob.pub 100.25 --tid bob-1042 --once --key alice.priv",
            "dgt dec balance bob.pub",
        ],
    ),
    (
        "keygen",
        &[
            "dgt keygen clerk              # writes to ~/.dgt/keys",
            "dgt keygen alice --key-dir .  # writes alice.priv and alice.pub here",
        ],
    ),
    (
        "testnet",
        &[
            "dgt testnet create --clusters 1 --nodes 4 --out net",
            "dgt testnet up net",
            "dgt testnet status net",
            "dgt testnet down net",
        ],
    ),
    (
        "member",
        &[
            "dgt member init alpha --node a1=dgt.alpha.example:8101",
            "dgt member request alpha teller-7 > teller-7.request  # run by the new user",
            "dgt member enrol teller-7.request --role teller --key alpha/admin.priv",
        ],
    ),
    (
        "proposal",
        &[
            "dgt proposal create rehearsal.color=blue --key alpha/admin.priv",
            "dgt proposal list",
            "dgt proposal vote ID accept --key beta/admin.priv",
        ],
    ),
    (
        "backup",
        &[
            "dgt backup create dgt_clust/c1/dgt1/backup/monday --compress",
            "dgt backup verify dgt_clust/c1/dgt1/backup/monday",
            "dgt keys export node.keys  # a set has no keys",
            "dgt keys import node.keys  # on a new machine; never start the old node again",
            "dgt backup restore SET --network network.toml",
        ],
    ),
];
