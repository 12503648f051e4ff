"""A client for dgt, a permissioned ledger. Start with `Client`; `Wallet` pays, and `Container` holds rows."""

from ._client import Client, Result
from ._containers import Column, Container, Definition, RowChange
from ._errors import (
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
    TransferIdUsed,
    Unavailable,
    Unsupported,
    WouldBeRejected,
)
from ._events import Block
from ._keys import Actor, Curve, Key
from ._members import act_as, enrolment_request, id_of, role_key
from ._money import BalanceChange, Payment, PendingApproval, Wallet, account_of
from ._names import KeyName
from ._receipts import Receipt
from ._simulation import Simulation
from ._subscription import Event, EventBlock, Selector
from ._transactions import Batch, Transaction
from ._values import Value

__all__ = [
    "Actor",
    "BadAnswer",
    "BalanceChange",
    "Batch",
    "BehindWarning",
    "Block",
    "Client",
    "Column",
    "Container",
    "Curve",
    "Definition",
    "ErasureWarning",
    "Error",
    "Event",
    "EventBlock",
    "Incomplete",
    "IncompleteWarning",
    "Key",
    "KeyName",
    "NodeError",
    "OutcomeUnknown",
    "Payment",
    "PendingApproval",
    "PrunedWarning",
    "Receipt",
    "Rejected",
    "Result",
    "RowChange",
    "Selector",
    "Simulation",
    "SlipWarning",
    "Transaction",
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
