//! The codes that stand beside the texts of rejections, of waiting batches and of refusals, for programs to branch on.
//!
//! A rejection's text is hashed into its block, so the block cannot gain a code. But for the same reason the text never
//! changes, and the node derives the code from it.

use ledger_types::block::RejectionReason;

use crate::scalars::words;

words! {
    /// Why a batch is INVALID.
    RejectionCode {
        /// A row or a definition is not as the batch expected. Read it again, and decide anew.
        Conflict = "conflict",
        /// The transaction's deadline has passed.
        Expired = "expired",
        /// The signer's clock is too far ahead.
        Postdated = "postdated",
        /// The account, the seller or the pool has too little.
        InsufficientFunds = "insufficient_funds",
        /// The payment exceeds the account's limit, or follows its last one too soon.
        AboveLimit = "above_limit",
        /// An account is frozen or switched off.
        AccountBlocked = "account_blocked",
        /// The transfer id was used or cancelled before. The id's own route says what has become of it.
        TransferIdUsed = "transfer_id_used",
        /// Another command is pending under the transfer id.
        TransferIdPending = "transfer_id_pending",
        /// The command needs a transfer id.
        TransferIdMissing = "transfer_id_missing",
        /// The signer has approved the command before.
        AlreadyApproved = "already_approved",
        /// The command was to be executed now, but needs more approvals.
        ApprovalsMissing = "approvals_missing",
        /// The signer has cancelled since it signed the approval, or has rejected the order, or the order that the
        /// approval names is not pending.
        ApprovalVoid = "approval_void",
        /// The offer has been accepted before.
        OfferAccepted = "offer_accepted",
        /// The offer was cancelled, or has expired.
        OfferClosed = "offer_closed",
        /// The signer is no owner of the account or the container, or no writer.
        NotAuthorized = "not_authorized",
        /// A policy does not permit the signer.
        SignerNotPermitted = "signer_not_permitted",
        /// The settings do not permit the family, or have paused it.
        FamilyNotPermitted = "family_not_permitted",
        /// The network has no such family, or not in this version.
        UnknownFamily = "unknown_family",
        /// An address is malformed, or not among the inputs or outputs.
        BadAddress = "bad_address",
        /// A dependency is not committed.
        MissingDependency = "missing_dependency",
        /// The transaction was committed before, in another batch.
        Duplicate = "duplicate",
        /// A contract has run out of fuel.
        OutOfFuel = "out_of_fuel",
        /// The transaction exceeds another limit.
        TooLarge = "too_large",
        /// The family's code has failed.
        FamilyFailed = "family_failed",
        /// Another rule of the family, the contract or the processor, which the text names. A later version may give
        /// some of these a code of their own.
        Rule = "rule",
        /// The node no longer has the block with the reason.
        ReasonNotKept = "reason_not_kept",
        /// The idempotency key was used or cancelled before. The key's own route reports which.
        IdempotencyKeyUsed = "idempotency_key_used" as 27,
    } else Other as 26
}

/// The texts that have a code. `*` stands for a value, such as a name or an amount.
const REJECTIONS: [(&str, RejectionCode); 35] = {
    use RejectionCode::*;
    [
        // These come first, because a key is any text, and could complete another pattern.
        ("The idempotency key * has already been used", IdempotencyKeyUsed),
        ("The idempotency key * was cancelled", IdempotencyKeyUsed),
        ("conflict: row *", Conflict),
        ("conflict: * was altered since its definition was read", Conflict),
        ("* was altered since its definition was read; try again", Conflict),
        ("The committee has already changed in this block: try again", Conflict),
        ("The transaction has expired: *", Expired),
        ("The command was signed more than * s ago", Expired),
        ("the transaction was valid only until *", Expired),
        ("The command's timestamp is more than * s in the future", Postdated),
        ("The account has *, not *", InsufficientFunds),
        ("The * pool has *, not *", InsufficientFunds),
        ("The seller does not have *", InsufficientFunds),
        ("The amount is above the account's limit of *", AboveLimit),
        ("The account made its last payment less than * s ago", AboveLimit),
        ("The account * is frozen", AccountBlocked),
        ("The account is switched off", AccountBlocked),
        ("The seller's account is switched off", AccountBlocked),
        ("The transfer id * has already been used", TransferIdUsed),
        ("The transfer id * belongs to a different pending command", TransferIdPending),
        ("This command needs a transfer id", TransferIdMissing),
        ("The signer has already approved this", AlreadyApproved),
        ("The command must be executed now, but has only * approvals", ApprovalsMissing),
        ("The approval must be signed after the signer's latest cancellation", ApprovalVoid),
        ("The signer has rejected the order with the transfer id *", ApprovalVoid),
        ("The order that the approval names is not pending", ApprovalVoid),
        ("The offer * has already been accepted", OfferAccepted),
        ("The offer * was cancelled", OfferClosed),
        ("The offer * has expired", OfferClosed),
        ("The signer is not authorized for this account", NotAuthorized),
        ("The signer does not own *", NotAuthorized),
        ("* is not a writer of *", NotAuthorized),
        ("* is not the owner of *", NotAuthorized),
        ("Contract * ran out of fuel", OutOfFuel),
        ("The reason is in block *, which this node no longer has", ReasonNotKept),
    ]
};

impl RejectionCode {
    /// The code of a rejection as its block has it.
    #[doc(hidden)]
    pub fn of(reason: RejectionReason, message: &str) -> Self {
        match (reason, Self::of_text(message)) {
            (RejectionReason::Family, code) | (_, code @ (Self::Expired | Self::OutOfFuel)) => code,
            (RejectionReason::UnknownFamily, _) => Self::UnknownFamily,
            (RejectionReason::Unauthorized | RejectionReason::BadAddress, _) => Self::BadAddress,
            (RejectionReason::MissingDependency, _) => Self::MissingDependency,
            (RejectionReason::DuplicateTransaction, _) => Self::Duplicate,
            (RejectionReason::Panic, _) => Self::FamilyFailed,
            (RejectionReason::Limit, _) => Self::TooLarge,
            (RejectionReason::FamilyNotPermitted, _) => Self::FamilyNotPermitted,
            (RejectionReason::SignerNotPermitted, _) => Self::SignerNotPermitted,
        }
    }

    /// What the text alone tells.
    #[doc(hidden)]
    pub fn of_text(message: &str) -> Self {
        REJECTIONS.iter().find(|(pattern, _)| fits(message, pattern)).map_or(Self::Rule, |(_, code)| *code)
    }
}

/// Whether a text has a pattern's words in their order. A value at the very beginning is one word without a colon, so
/// that a text which merely quotes the pattern, as a row's or a contract's may after its name, does not fit.
fn fits(text: &str, pattern: &str) -> bool {
    let Some((first, others)) = pattern.split_once('*') else { return text == pattern };
    let Some(rest) = text.strip_prefix(first) else { return false };
    if first.is_empty() {
        return rest.find([' ', ':']).is_some_and(|at| fits(&rest[at..], others));
    }
    match others.split_once('*') {
        Some((middle, last)) => rest.split_once(middle).is_some_and(|(_, rest)| rest.ends_with(last)),
        None => rest.ends_with(others),
    }
}

words! {
    /// Why a batch is still PENDING, or UNKNOWN again.
    WaitingCode {
        /// It has yet to leave its node for the other validators.
        Unsent = "unsent",
        /// A dependency is not committed yet.
        Dependency = "dependency",
        /// Its queue in the pool is full.
        QueueFull = "queue_full",
        /// Its family's processor is absent, or has failed.
        Processor = "processor",
        /// It was too slow to execute, and is tried again later.
        Slow = "slow",
        /// Other batches go first.
        Turn = "turn",
        /// The node has dropped it. Another node may still have it.
        Dropped = "dropped",
    } else Other
}

words! {
    /// What lies behind an error whose number has several causes.
    ErrorCause {
        /// Error 31: the pool has room, but earlier batches have yet to leave the node.
        LinksFull = "links_full",
        /// Error 15: no source of this replica has confirmed the batches. They may still be committed.
        NotForwarded = "not_forwarded",
        /// Error 30: a policy does not permit a signer.
        SignerNotPermitted = "signer_not_permitted",
        /// Error 31: a member has used up its budget, or is suspended. The field `over_budget` has the details.
        OverBudget = "over_budget" as 4,
        /// Error 31: the validators' disks are nearly full, so only governance is admitted.
        DiskReserve = "disk_reserve" as 5,
    } else Other as 3
}
