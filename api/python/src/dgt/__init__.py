"""A client for dgt, a permissioned ledger. Start with `Client`; `Wallet` pays, and `Container` holds rows."""

from ._accounts import account_of
from ._balance_changes import BalanceChange
from ._client import Client, Result
from ._containers import Column, Container, Definition, RowChange
from ._errors import (
    AlreadyPaid,
    BadAnswer,
    BehindWarning,
    ErasureWarning,
    Error,
    HeldWithoutCall,
    Incomplete,
    IncompleteWarning,
    NodeError,
    NoSnapshotWarning,
    OutcomeUnknown,
    PeriodWarning,
    PrunedWarning,
    Rejected,
    Risky,
    SlipWarning,
    StillPending,
    TransferIdUsed,
    Unavailable,
    UncheckedWarning,
    Unsupported,
    UserError,
    WouldBeRejected,
)
from ._events import Block
from ._keys import Actor, Curve, Key
from ._members import act_as, enrolment_request, id_of, role_account, role_key
from ._money import Wallet
from ._names import KeyName
from ._orders import Order
from ._outcomes import Done, Offered, Outcome, Payment, PendingApproval
from ._past import Moment, NamedBlock, Statement, StatementLine
from ._receipts import Receipt
from ._simulation import Simulation
from ._streams import Subscription
from ._subscription import Event, EventBlock, Selector
from ._tokens import Holding, Offer, Token, offers, pending_orders, token, token_holders, tokens
from ._transactions import Batch, Draft, Transaction
from ._transfers import Cancellation, Execution, PendingOrder, Transfer
from ._users import User, UserChange, enrol, remove_user, user, users
from ._values import Value

__all__ = [
    "Actor",
    "AlreadyPaid",
    "BadAnswer",
    "BalanceChange",
    "Batch",
    "BehindWarning",
    "Block",
    "Cancellation",
    "Client",
    "Column",
    "Container",
    "Curve",
    "Definition",
    "Done",
    "Draft",
    "ErasureWarning",
    "Error",
    "Event",
    "EventBlock",
    "Execution",
    "HeldWithoutCall",
    "Holding",
    "Incomplete",
    "IncompleteWarning",
    "Key",
    "KeyName",
    "Moment",
    "NamedBlock",
    "NoSnapshotWarning",
    "NodeError",
    "Offer",
    "Offered",
    "Order",
    "Outcome",
    "OutcomeUnknown",
    "Payment",
    "PendingApproval",
    "PendingOrder",
    "PeriodWarning",
    "PrunedWarning",
    "Receipt",
    "Rejected",
    "Result",
    "Risky",
    "RowChange",
    "Selector",
    "Simulation",
    "SlipWarning",
    "Statement",
    "StatementLine",
    "StillPending",
    "Subscription",
    "Token",
    "Transaction",
    "Transfer",
    "TransferIdUsed",
    "Unavailable",
    "UncheckedWarning",
    "Unsupported",
    "User",
    "UserChange",
    "UserError",
    "Value",
    "Wallet",
    "WouldBeRejected",
    "account_of",
    "act_as",
    "enrol",
    "enrolment_request",
    "id_of",
    "offers",
    "pending_orders",
    "remove_user",
    "role_account",
    "role_key",
    "token",
    "token_holders",
    "tokens",
    "user",
    "users",
]
