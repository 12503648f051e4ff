//! The topics under which `/docs`, the manual and client generators group the routes.

use serde_json::{Value, json};

/// Every route belongs to one topic, which is its tag in the OpenAPI description.
#[derive(Clone, Copy)]
pub(crate) enum Topic {
    Node,
    Containers,
    Private,
    Payments,
    Tokens,
    Transactions,
    Events,
    Proofs,
    State,
    Blocks,
    Network,
    Replication,
}

impl Topic {
    /// In the order in which readers see them: what applications need comes first.
    pub(crate) const ALL: [Self; 12] = [
        Self::Node,
        Self::Containers,
        Self::Private,
        Self::Payments,
        Self::Tokens,
        Self::Transactions,
        Self::Events,
        Self::Proofs,
        Self::State,
        Self::Blocks,
        Self::Network,
        Self::Replication,
    ];

    /// Generators name their classes after the tags, so a released name must not change.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Node => "Node",
            Self::Containers => "Containers",
            Self::Private => "Private values",
            Self::Payments => "Payments",
            Self::Tokens => "Tokens",
            Self::Transactions => "Transactions",
            Self::Events => "Events",
            Self::Proofs => "Proofs",
            Self::State => "State",
            Self::Blocks => "Blocks",
            Self::Network => "Network",
            Self::Replication => "Replication",
        }
    }

    fn description(self) -> &'static str {
        match self {
            Self::Node => "Check the health and the status of this node.",
            Self::Containers => "Read the ledger's tables, called containers, by key or with SQL.",
            Self::Private => "Write and read the values of private columns, which stay off the ledger.",
            Self::Payments => "Read balances, statements and the status of payments in the network's coin.",
            Self::Tokens => "Read the tokens that members have issued, their holders, and open offers.",
            Self::Transactions => {
                "Submit batches of signed transactions, and read their statuses and receipts."
            }
            Self::Events => "Follow events and new blocks, as a stream or by long poll.",
            Self::Proofs => {
                "Get evidence that can be verified without trusting the node. To prove a row or a state value, read \
                 it with `proof=true`."
            }
            Self::State => "Read the raw values that transactions have stored, by address.",
            Self::Blocks => "Browse the chain.",
            Self::Network => "Look up the network's validators, members and transaction families.",
            Self::Replication => {
                "Download the ledger for a replica or a new node. Applications do not need this."
            }
        }
    }

    /// The topic as an OpenAPI tag.
    pub(crate) fn describe(self) -> Value {
        json!({"name": self.name(), "description": self.description()})
    }
}
