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
    Incomplete,
    IncompleteWarning,
    NodeError,
    OutcomeUnknown,
    PrunedWarning,
    Rejected,
    SlipWarning,
    StillPending,
    TransferIdUsed,
    Unavailable,
    Unsupported,
    WouldBeRejected,
)
from ._events import Block
from ._keys import Actor, Curve, Key
from ._members import act_as, enrolment_request, id_of, role_key
from ._money import Wallet
from ._names import KeyName
from ._outcomes import Payment, PendingApproval
from ._receipts import Receipt
from ._simulation import Simulation
from ._streams import Subscription
from ._subscription import Event, EventBlock, Selector
from ._transactions import Batch, Transaction
from ._transfers import Cancellation, Execution, Order, PendingOrder, Transfer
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
    "ErasureWarning",
    "Error",
    "Event",
    "EventBlock",
    "Execution",
    "Incomplete",
    "IncompleteWarning",
    "Key",
    "KeyName",
    "NodeError",
    "Order",
    "OutcomeUnknown",
    "Payment",
    "PendingApproval",
    "PendingOrder",
    "PrunedWarning",
    "Receipt",
    "Rejected",
    "Result",
    "RowChange",
    "Selector",
    "Simulation",
    "SlipWarning",
    "StillPending",
    "Subscription",
    "Transaction",
    "Transfer",
    "TransferIdUsed",
    "Unavailable",
    "Unsupported",
    "Value",
    "Wallet",
    "WouldBeRejected",
    "account_of",
    "act_as",
    "enrolment_request",
    "id_of",
    "role_key",
]
