//! The rules that each protocol adds. Code tests a rule by name, as in `protocol.has(Rule::FinalRejections)`, so that
//! only this table knows the numbers.
//!
//! The rules of a released protocol are frozen. A new rule goes under the newest protocol, if that is still open.

use crate::protocol::Protocol;

/// Declares [`Rule`], and the protocol that introduced each variant.
macro_rules! rules {
    ($($protocol:ident { $($(#[$doc:meta])+ $rule:ident,)+ })+) => {
        /// A rule that holds from some protocol on.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum Rule {
            $($($(#[$doc])+ $rule,)+)+
        }

        impl Rule {
            /// The first protocol that has this rule.
            pub const fn since(self) -> Protocol {
                match self {
                    $($(Self::$rule)|+ => Protocol::$protocol,)+
                }
            }
        }
    };
}

rules! {
    V2 {
        /// The members change the committee, with the family `dgt_topology`.
        CommitteeChanges,
        /// Policies and roles decide who may sign, and nothing blocks governance.
        Permissions,
        /// The family `container`.
        Containers,
        /// The family `dec`.
        Money,
        /// The family `xcert`.
        Certificates,
        /// A payload's CBOR may have indefinite lengths, which some client libraries write.
        IndefiniteCbor,
        /// Votes are checked against the setting values that Sawtooth documents, and against those of dgt's families.
        SawtoothSettings,
        /// A vote raises `dgt.protocol` by one, and stores the previous number beside it.
        CheckedProtocolVotes,
        /// All dependencies of a batch are checked before any of its transactions is executed.
        DependenciesFirst,
        /// Limits on what a batch and a block may read and write.
        WorkLimits,
    }
    V3 {
        /// Limits on the steps of a batch and of a block.
        StepLimits,
        /// A limit on a batch's writes, including its receipts, that depends on its size.
        WritesLimitedBySize,
        /// A [nonce](crate::nonce) can name the only network on which its transaction is valid, and let it expire. After
        /// a rollback, governance must name the network, and earlier declarations of readiness are void.
        NetworkNonces,
        /// A proposal can name the only key that may make it.
        NamedProposers,
        /// A key can change its vote, and withdraw its proposal.
        ChangedVotes,
        /// Each key has its own room for open proposals.
        RoomPerProposer,
        /// A proposal closes when its setting changes, or when its proposer is no longer authorized.
        StaleProposalsClose,
        /// Votes on allowed keys, routing, processors and contracts are checked, and no key below `dgt.protocol` or
        /// `dgt.topology` can be set.
        CheckedDefinitions,
        /// The column type `DECIMAL(p,s)`.
        Decimals,
        /// A change of a container can name the definition that it replaces.
        ConditionalAlterations,
        /// A payment that gives a target by name has a rejection of its own.
        TargetNameRejection,
        /// Families that settings define: [external ones](crate::external), and contracts. Entries can have a
        /// [record](crate::receipt::Record).
        DefinedFamilies,
        /// [Contracts](crate::contract), the limits on fuel, and the families `dgt_code` and `sabre`.
        Contracts,
        /// Clients' ed25519 [signatures](crate::signature) are verified with the cofactor, so they can be summed.
        CofactorSignatures,
        /// Private columns of containers.
        PrivateColumns,
        /// The family `dgt_member`.
        Members,
        /// The [ids hash](crate::BlockHeader::ids_hash) in headers.
        IdsHash,
        /// Arbitrators carry proposals and votes between clusters. No block depends on it, but a node passes nothing on
        /// until its head has this rule, so all must begin together.
        Relaying,
        /// The remaining members can relaunch a network.
        Relaunches,
    }
    V4 {
        /// A final dot in the host of a validator's address.
        FinalDotInHosts,
        /// [Users](crate::user): the family `dgt_user`, groups in policies and writers, and a contract's view of them.
        Users,
        /// Members' records in block 0.
        Founders,
        /// Contracts have tables and deadlines.
        ContractTables,
        /// [`block_info`](crate::block_info).
        BlockInfo,
        /// Capital letters in the name of an external family.
        CapitalsInFamilyNames,
        /// Sabre modules may import `invoke_smart_permission`.
        SmartPermissionImport,
    }
    V5 {
        /// The protocol with which a network begins is part of its id.
        ProtocolInNetworkId,
        /// [Final rejections](crate::Rejection::is_final).
        FinalRejections,
        /// Conditions on rows: version 1.1 of the family `container`.
        RowConditions,
        /// Nodes serve fresh reads. Clients take one as proof that rejections are final, and that rows can have conditions.
        FreshReads,
        /// [Admin keys](crate::admin_keys) can be replaced.
        ReplacedAdminKeys,
        /// A signer can [act](crate::acting) for a role, also in a contract.
        ActingForRoles,
        /// No policy blocks the removal of a user: version 1.1 of the family `dgt_user`.
        UnblockedRemovals,
        /// A hold's payee can be its arbiter.
        PayeeAsArbiter,
        /// An indexed value of any size can stay as it is.
        LongIndexedValuesStay,
        /// A table is free once its contract no longer lists it.
        UnlistedTablesAreFree,
    }
    V6 {
        /// A record for each transfer id of an account. A used id is named before any other rule of the family `dec`.
        TransferRecords,
        /// Orders that use their transfer id for ever: version 1.1 of the family `dec`.
        PermanentTransferIds,
        /// A frozen account can cancel.
        CancelWhileFrozen,
        /// Offers of tokens and their acceptance: the family `dgt_trade`, also for contracts that may call `dec`.
        Trades,
        /// A member's claim to an account of its own or of its roles: the family `dgt_claim`.
        Claims,
        /// Holds that only one call of a contract can release.
        HoldsForOneCall,
        /// The event `dec/holding`, and the history of a token's holdings.
        TokenHistory,
        /// The account and the transfer id in the event `dec/approval`.
        SubjectInApprovalEvents,
        /// A leader lingers for more batches. No block depends on it, but a node's timers allow for the delay only once
        /// its head has this rule, so all must begin together.
        Lingering,
    }
    V7 {
        /// Rejections, which close a transfer id for ever: `cancel` with version 1.1 of the family `dec`, and the event
        /// `dec/rejection`.
        RejectedTransferIds,
        /// A record for each transfer id of the pools, and payouts that use their id for ever.
        PayoutRecords,
        /// An approval can name the pending order that it joins.
        NamedApprovals,
        /// The pools' reserved account is no payee, except in a contract's command.
        PoolsAreNoPayee,
        /// Payment runs: the family `dgt_run`, and the refusal of a `cancel` that would not stop a pending run.
        PaymentRuns,
        /// Idempotency keys: the family `dgt_request`.
        IdempotencyKeys,
    }
    V8 {
        /// An idempotency key may have 255 bytes instead of 64.
        LongIdempotencyKeys,
    }
}
