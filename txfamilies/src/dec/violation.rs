//! A table of all the family's rules. Each entry has a name, the rule, and the error message for a command that breaks
//! the rule. The messages are hashed into blocks, so they must not change.

use std::fmt;

use ledger_types::NetworkId;
use ledger_types::family::ApplyError;

use super::command::CoinPool;
use super::decimal::Decimal;
use super::names::{AccountId, Label, TokenId};

/// Returns from the function with a [`Violation`] unless the condition holds.
macro_rules! require {
    ($condition:expr, $($violation:tt)+) => {
        if !$condition {
            return Err($crate::dec::violation::Violation::$($violation)+.into());
        }
    };
}
pub(super) use require;

macro_rules! rules {
    ($($topic:literal {
        $($name:ident $({ $($field:ident: $type:ty),+ })? $rule:literal $message:literal)+
    })+) => {
        /// The rule that a command breaks.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum Violation {
            $($(#[doc = $rule] $name $({ $($field: $type),+ })?,)+)+
        }

        impl fmt::Display for Violation {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    $($(Self::$name $({ $($field),+ })? => write!(f, $message),)+)+
                }
            }
        }

        #[cfg(test)]
        const TOPICS: &[(&str, &[(&str, &str)])] = &[$(($topic, &[$(($rule, $message)),+])),+];
    };
}

rules! {
    "Every command" {
        Malformed "A payload is a CBOR map of at most 32 KiB."
            "The payload is not a CBOR map of at most 32 KiB"
        MissingField { field: &'static str } "All required fields are present. An optional field may be null."
            "The payload has no field {field}"
        InvalidField { field: &'static str, expected: &'static str } "Each field has a valid type and value."
            "The field {field} must be {expected}"
        AmbiguousField "A field that appears at several nesting levels of `Value` has the same value at each."
            "The payload has two different values for one field"
        UnknownVerb "The verb is one that `/tx_families` lists."
            "The dec family has no such verb"
        Unsupported { reason: &'static str } "Roles, tips, heartbeats, counters and asset types are not supported."
            "Not supported: {reason}"
        ForeignDid "Any DID (decentralized identifier) in a payload is the network's DID. There is only one coin."
            "This network has one DID, did:notary:30563010:000000000"
        ForeignEmitter "If the payload names an `emitter`, it must be the transaction's signer."
            "The emitter is not the signer"
        ForeignNetwork { named: NetworkId } "A command that names a network is valid only on that network."
            "The command was signed for another network, {named}"
        Expired { valid: u64 } "A command expires after `valid` seconds (default: an hour, maximum: a day)."
            "The command was signed more than {valid} s ago"
        Postdated "A command's timestamp is at most 5 minutes after the block's time."
            "The command's timestamp is more than 300 s in the future"
        Unbalanced "No command changes the sum of all coins, or makes a token's holdings differ from its supply."
            "The command would create or lose coins or tokens"
        Unreadable "Each state value is a valid record of the kind expected at its address."
            "The state contains an invalid dec record"
    }
    "Amounts and names" {
        NotANumber "An amount is an integer, a double, or decimal text such as `10.25`."
            "Amount must be a number"
        OutOfRange "An amount is not negative, and is less than 2^63 units."
            "Amount is out of range"
        TooFine { decimals: u8 } "An amount is a whole number of units. It is never rounded."
            "Amount has more than {decimals} decimals"
        Imprecise "A double has at most 15 significant digits, because longer input may have been rounded."
            "Amount has more than 15 significant digits; send it as text"
        Zero "A transferred amount is not zero."
            "Amount must be more than 0"
        InvalidAccount "An account's checksum is correct."
            "An account must be 0x followed by 44 lower-case hex characters, ending in a valid checksum"
        InvalidLabel "Names, invoice numbers and transfer ids are short."
            "A name or id must have 1 to 64 bytes"
        InvalidToken "A token's id is short, and differs from the coin's."
            "A token id must be 3 to 12 characters from A-Z and 0-9, and must not be DEC"
    }
    "The coin" {
        NoCoin "The coin must be issued (`emission`) before any other command is valid."
            "The emission has not been made yet"
        SecondEmission "The coin can be issued only once."
            "The emission has already been made"
        NotAVoter "Only the keys that vote on settings may vote on `emission` and `appoint`."
            "The signer is not one of the network's voters"
        Shares "The sale pool receives whatever is not allocated to the other two pools."
            "The shares of the foundation and minting pools add up to more than 100 percent"
        PoolTooLow { pool: CoinPool, has: Decimal, needs: Decimal } "A pool pays no more than it has."
            "The {pool} pool has {has}, not {needs}"
        FoundationPayee "The foundation pool belongs to the consortium."
            "The foundation pool pays only the consortium's account"
        NotTheConsortium "Only the signers of the consortium's account may burn coins."
            "Only the consortium's account can burn coins"
        NoBurnsLeft "The emission sets how many times coins can be burnt."
            "All burns that the emission allows have been made"
        NoFaucet "The faucet needs the setting `dgt.dec.faucet`."
            "This network has no faucet"
        FaucetLimit { most: Decimal } "`dgt.dec.faucet` limits the amount per request."
            "The faucet gives at most {most} at once"
    }
    "Accounts and payments" {
        NotTheOwner { account: AccountId } "An account belongs to its key, unless it was opened with other owners."
            "The signer does not own {account}"
        AlreadyOpen "An account can be opened only once, and only before its first order or `cancel`."
            "The account already exists"
        OpensConsortium "The consortium's account belongs to the coin's signers."
            "The consortium's account cannot be opened"
        NoAccount { account: AccountId } "`opts` needs an account that was opened or has received a payment."
            "There is no account {account}"
        LimitBound { bound: Decimal } "If an account's limit is capped, it must be within the cap and not 0 (no limit)."
            "The limit must be more than 0 and at most {bound}"
        PeriodBound { bound: u64 } "An account's spend period is at least the minimum set for the account."
            "The spend period must be at least {bound} s"
        Frozen { account: AccountId } "A frozen account can receive funds, but not give orders or sell. From protocol 6 on, it can cancel, and from 7 on reject."
            "The account {account} is frozen"
        SwitchedOff "An account that is switched off cannot send coins or tokens."
            "The account is switched off"
        BalanceTooLow { has: Decimal, needs: Decimal } "An account pays no more coins or tokens than it has."
            "The account has {has}, not {needs}"
        AboveLimit { limit: Decimal } "The amount of a payment or hold does not exceed the account's limit."
            "The amount is above the account's limit of {limit}"
        TooSoon { period: u64 } "After a payment or hold, an account must wait for its spend period before the next."
            "The account made its last payment less than {period} s ago"
        NotTheAdmin "Only the coin's admin may govern accounts (freeze or limit them) and create aliases."
            "Only the coin's admin can do this"
        Ungovernable "The admin governs only ordinary users' accounts."
            "The admin can govern neither the consortium's account nor its own"
        AliasTaken "An alias is never reassigned to another account, even after it is disabled."
            "The alias is taken"
        NoAlias "Only an alias in use can be disabled."
            "There is no such alias"
    }
    "Approvals" {
        InvalidSigners "Owners, issuers and signers each form an m-of-n group of distinct accounts."
            "There must be 1 to 16 distinct signers, and the threshold must be between 1 and their number"
        NotASigner "Only current owners may approve an account's commands. Only current issuers may approve a payout."
            "The signer is not authorized for this account"
        NoTid "`burn`, `cancel` and commands that need several approvals have a transfer id."
            "This command needs a transfer id"
        TidUsed { tid: Label } "A payer cannot reuse a transfer id for 7 days, or ever with `once`. The pools are one payer."
            "The transfer id {tid} has already been used"
        TooManyTids "Before protocol 6, or without `record_only`, an account uses at most 1,000 transfer ids in 7 days."
            "The account has used 1000 transfer ids in the last 7 days"
        DifferentCommand { tid: Label } "All approvals must be for the same command, and within 7 days of the first."
            "The transfer id {tid} belongs to a different pending command"
        ApprovedTwice "Each signer's approval counts only once."
            "The signer has already approved this"
        TooManyPending "An owner can be the initiator of at most 100 pending commands."
            "The signer has already initiated 100 commands that await approval"
        NotNow { approvals: usize, needed: usize } "A command with `now` never waits for more approvals."
            "The command must be executed now, but has only {approvals} of {needed} approvals"
        Cancelled "If several approvals are needed, `cancel` also voids the signer's earlier, uncounted approvals."
            "The approval must be signed after the signer's latest cancellation"
    }
    "Sales" {
        ForeignTargetId "A target's id is derived from its creator's key and its name."
            "The target's id is not derived from the signer's key and the target's name"
        TargetExists "A target can be created only once."
            "The target already exists"
        TargetName { name: Label } "`pay` takes a target's id. Under protocol 2, the error is that of an invalid account."
            "The target {name} must be given by its id, which is 0x and 44 hex characters with a valid checksum"
        NoTarget "`invoice` and `pay` need an existing target."
            "There is no such target"
        SharedTarget "Only an account owned solely by its own key can create or buy a target."
            "A target must belong to an account with one key"
        NotTheSeller "Only a target's owner may set its invoice."
            "The signer does not own the target"
        NotForSale "A purchase requires and consumes an unexpired invoice."
            "The target is not for sale"
        WrongPayee "The buyer pays the target's owner."
            "The owner of the target must be paid"
        WrongPrice { price: Decimal } "The buyer pays the exact price."
            "The price is {price}"
        WrongInvoice "If the invoice has a number, the payment must include it."
            "The invoice number does not match"
        WrongCustomer "If an invoice names a customer, only that account may pay it."
            "The invoice is for another customer"
    }
    "Holds" {
        HoldParties "A hold's payer, payee and optional arbiter differ. From protocol 5 on, the payee may be the arbiter."
            "Payer, payee and arbiter must be different accounts"
        HoldTime "A hold lasts at most 366 days."
            "A hold must end in the future, within 366 days"
        HoldExists { name: Label } "A payer's holds have different names."
            "The payer already has a hold {name}"
        NoHold { name: Label } "A hold can be released or refunded only once."
            "The payer has no hold {name}"
        DifferentHold "A command for one hold does not apply to a later hold of the same name."
            "The hold has another payee, or was made by another transaction"
        MayNotRelease "A release pays the payee, so the payee cannot order it."
            "Only the payer or the arbiter can release a hold"
        MayNotRefund "A refund pays the payer, so the payer cannot order it until the hold expires."
            "A hold can be refunded only by the payee, by the arbiter, or by the payer after it expires"
    }
    "Tokens" {
        TokenExists { token: TokenId } "A token's id belongs to the first account that defines it."
            "The token {token} already exists"
        NoToken { token: TokenId } "A token is defined before it is used."
            "There is no token {token}"
        NotTheIssuer "Only the account that defined a token may mint it."
            "Only the token's issuer can mint it"
        WrongKind "A command's quantity matches the token's kind."
            "A fungible token needs an amount, and a unique token needs an item"
        AboveCap { cap: Decimal } "A token's supply stays within its cap."
            "The token's supply would exceed its cap of {cap}"
        ItemExists { item: Label } "An item is minted once, even if it has been burnt."
            "The item {item} has already been minted"
        NotTheHolder { item: Label } "Only the holder of an item may transfer or burn it."
            "The account does not hold the item {item}"
    }
    "Version 1.1" {
        OnceWithoutOrder "Version 1.1 takes only an order with a transfer id, and from protocol 7 on such a payout or `cancel`."
            "Only an account's order with a transfer id can be sent with once"
    }
    "Holds for one call" {
        HoldForCall "From protocol 6 on, a contract takes a hold that is named after a call only in that call."
            "The hold can be released only by the call that its owners have approved"
    }
    "Trades and claims" {
        UnknownField "A payload of `dgt_trade`, `dgt_claim` or `dgt_run` has only the fields of its verb."
            "The payload has a field that its verb does not take"
        TradeParties "An account does not trade with itself."
            "Seller and buyer must be different accounts"
        OfferTime "An offer lasts at most 366 days."
            "An offer must end in the future, within 366 days"
        NoOffer { id: Label } "An offer is open once the seller's owners have approved it."
            "The seller has opened no offer {id} for this account"
        OfferAccepted { id: Label } "An offer is accepted only once."
            "The offer {id} has already been accepted"
        OfferCancelled { id: Label } "Until an offer is accepted, any one owner of the seller can cancel it."
            "The offer {id} was cancelled"
        OfferExpired { id: Label } "An offer is accepted before its end."
            "The offer {id} has expired"
        DifferentTerms { offered: String } "The buyer repeats the offer's token, quantity and price."
            "The offer is {offered}"
        SellerSwitchedOff "The seller is neither frozen nor switched off when its offer is accepted."
            "The seller's account is switched off"
        SellerLacks { lot: String } "An offer reserves nothing, so the seller must have the tokens when it is accepted."
            "The seller does not have {lot}"
        NotClaimable "A member claims only an account that exists, and is not the consortium's."
            "The account does not exist, or is the consortium's"
        SameOwners "A claim changes the account's owners."
            "The account already has these owners"
        NoClaim "Other members vote only for the claim that the account's own member has made, within 30 days."
            "The account's member has made no such claim"
    }
    "From protocol 7 on" {
        NotPending "An approval with `approves` joins only the pending order that began with that transaction."
            "The order that the approval names is not pending"
        PayeeIsPools "No coins or tokens go to the reserved account of the pools, except by a contract's command."
            "The payee is the reserved account of the pools, which nobody owns"
    }
    "Rejections" {
        RejectedBySigner { tid: Label } "An owner that has rejected a pending order cannot approve that order."
            "The signer has rejected the order with the transfer id {tid}"
    }
    "Payment runs" {
        RunMalformed "A payload of `dgt_run` is a CBOR map of at most 128 KiB."
            "The payload is not a CBOR map of at most 128 KiB"
        RunLength "A run has at most 500 lines. A longer list is split into parts."
            "A run must have 1 to 500 lines"
        RunParts "A list has at most 100 parts."
            "The part must be from 1 to the number of parts, which is at most 100"
        PartId { part: u8 } "The first part has the list's transfer id `ID`, and part n has `ID.n`."
            "The transfer id of part {part} must end in .{part}"
        RunClosed { id: Label } "A later part needs the list's id `ID` to be free for the first part, or paid by that part."
            "The run's id {id} is void or used for something else, so no part can pay. Enter the list under a new id"
        CancelOfPart "`cancel` withdraws no approval of a split run, because the other parts could still pay."
            "The id is one part of a run, and a cancellation would leave the others pending. Reject the run instead"
        CancelBesideRun "A `cancel` that withdraws no approval would not stop a line of a pending run that its signer has approved."
            "The signer has approved a pending run, which may pay this id despite a cancellation. Reject the id or the run instead"
        InLine { number: usize, cause: Box<Violation> } "One bad line rejects the run. The error names the first."
            "Line {number} of the run: {cause}"
        LineHasRunId { tid: Label } "No line has the transfer id of the run, or of another part of its list."
            "The id {tid} is that of the run or of one of its parts"
        LineRepeated { tid: Label } "The lines of a run have different transfer ids."
            "The id {tid} is also in an earlier line"
        LineToPayer "No line pays the run's own account."
            "The payee is the payer"
        LineUsed { tid: Label } "A line's id has never paid, and is not void."
            "The id {tid} is used or void"
        LinePending { tid: Label } "No order is pending under a line's id."
            "An order with the id {tid} awaits approval"
    }
}

impl std::error::Error for Violation {}

impl From<Violation> for ApplyError {
    fn from(violation: Violation) -> Self {
        Self::Invalid(violation.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::TOPICS;

    const PAGE_HEAD: &str = "# Rules of the family dec\n\nA command that breaks a rule changes nothing. Its batch is \
        INVALID, with the rule's error as the message. [Money](../build/money.md) explains the commands.\n";
    /// From here on, the page is written by hand.
    const PAGE_TAIL: &str = "\n## The record of a hold\n";

    /// `DGT_BLESS=1` updates the page. Review the diff before you commit it.
    #[test]
    #[allow(clippy::disallowed_methods, reason = "this test never runs during block execution")]
    fn the_rules_page_matches_the_table() {
        let mut expected = String::from(PAGE_HEAD);
        for (topic, rules) in TOPICS {
            expected += &format!("\n## {topic}\n| rule | error |\n|---|---|\n");
            expected.extend(rules.iter().map(|(rule, message)| format!("| {rule} | `{message}` |\n")));
        }
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/money-rules.md");
        let found = std::fs::read_to_string(page).unwrap();
        expected.extend([PAGE_TAIL, found.split_once(PAGE_TAIL).unwrap().1]);
        if std::env::var_os("DGT_BLESS").is_some() {
            std::fs::write(page, &expected).unwrap();
        }
        assert_eq!(std::fs::read_to_string(page).unwrap(), expected);
    }
}
