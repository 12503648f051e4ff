// The data that the client takes and gives. Inside the package, the types are reached as `Dgt.Name`.
// A call refuses an option or a field of an order that its type lacks.

export as namespace Dgt;

/** A `Uint8Array` that `Blob`, `fetch` and WebCrypto accept. From TypeScript 5.9 on, not every one is. */
export type Bytes = ReturnType<InstanceType<typeof TextEncoder>['encode']>;

// Connecting

export interface ClientOptions {
  /**
   * The limit for a request, with its repeats; by default 60,000. Bytes that move add time, and so does waiting behind
   * requests that get answers.
   */
  timeoutMs?: number;
  /** Bounds the requests under way at each node; by default 448. Further ones wait for their turn. */
  connections?: number;
  /** Unless this is false, a stale read or a check that cannot be finished is an error. */
  strict?: boolean;
  /**
   * Pins the network: the client signs only for this id, and skips the nodes of any other. If none is left, it throws
   * `OtherNetwork`. A rollback changes a network's id. If present, it must not be undefined.
   *
   * Signing needs it, unless all URLs are loopback. Such a client keeps to the first network that it has seen, and
   * follows its rollbacks.
   */
  networkId?: string;
  /** Lifts the limit of `Client.now`. */
  trustChainTime?: boolean;
  /**
   * Batches that are committed at the same time share a request. Each waits up to 15 ms for that, or 250 ms at a busy
   * node, and up to 2 s for the verdicts of the others. Writes also share what they must read first.
   */
  gather?: boolean;
  /**
   * Replaces the global `fetch`, for example to use a proxy or a certificate of your own. It must heed `init.signal`.
   * Any failure of it leaves the outcome of a post open, and the bytes that it sends add no time.
   */
  fetch?: (url: string, init: RequestInit) => Promise<Response>;
}
/** The word that `dgt client add` printed, or a JWT. A function is called for each request. */
export type Token = string | (() => string | Promise<string>);
/** A token is sent only to the URL beside it. */
export type NodeAddress = string | { url: string; token?: Token };
/** The parameters of a route. Null and undefined are left out. */
export type Query = Record<string, string | number | bigint | boolean | Date | null | undefined>;

// Signing

/**
 * Signs for an `ExternalKey`: with Ed25519 the `message`, and with secp256k1 its SHA-256 `digest`, raw or in DER. It may
 * be called many times at once, and needs a timeout of its own.
 */
export type SigningFunction = (
  message: Bytes,
  digest: Bytes,
) => Uint8Array | ArrayBuffer | Promise<Uint8Array | ArrayBuffer>;
/** A `Key`, an `ExternalKey`, or any other object that signs. Only an `ExternalKey` verifies its signatures. */
export interface Signer {
  /** In lower-case hex. */
  readonly publicKey: string;
  sign(message: Bytes): Promise<Uint8Array>;
}
/** A user's key that acts as a `role`; see `actAs`. Blocks keep its `publicKey`. */
export interface Actor extends Signer {
  /** The member's id. */
  readonly member: string;
  readonly role: string;
  /** What families and contracts see as the signer. */
  readonly roleKey: string;
}
/** What a transaction asks of a family. A contract is a family, too. */
export interface Call {
  family: string;
  version: string;
  payload: Uint8Array;
}
export interface Draft extends Call {
  /** The addresses or prefixes that it reads and writes. */
  inputs: string[];
  outputs: string[];
  /** The ids of transactions that must be committed first. */
  dependencies?: string[];
  /** With your network's id, it is valid on that network only. An `Actor` needs that. It must not be undefined. */
  network?: string;
  /** Random by default. */
  nonce?: string;
  /** The public key that will sign the batch, if that is not the transaction's signer. */
  batcher?: string;
}
/** Its id is the signature of its header. */
export interface Transaction {
  id: string;
  header: Uint8Array;
  payload: Uint8Array;
}
/** Transactions that take effect together or not at all. However often it is posted, it commits once. */
export interface Batch {
  id: string;
  header: Uint8Array;
  transactions: Transaction[];
  /** The private values of the rows that it puts, and the members whose nodes may see them. They are not signed. */
  private?: { bodies: Uint8Array[]; holders: string[]; copyCheck?: CopyCheck };
}
/** The addresses of a put's private rows, and how many holders must store them after the commit. */
export interface CopyCheck {
  container: string;
  rows: string[];
  wanted?: number;
}
export interface BatchOptions {
  /** From protocol 5 on, a rejection is for good: nobody can post the batch again. `Contract.call` sets it. */
  final?: boolean;
}

// What transactions do

/** A key can occur in several `attributes`; `Object.fromEntries` keeps the last. */
export interface LedgerEvent {
  type: string;
  attributes: [key: string, value: string][];
  data: Bytes;
}
export interface Effects {
  /** A contract's answers. */
  data: Bytes[];
  events: LedgerEvent[];
  /** The new value of each changed address, or null if it was deleted. */
  changes: Map<string, Bytes | null>;
}
export interface Receipt extends Effects {
  transactionId: string;
}
/** What a transaction would do after the block `head`. Nothing of it took effect. */
export interface Simulation extends Effects {
  head: string;
  time: Date;
  fuel: number;
  needsDeadline: boolean;
  /** The addresses used. */
  reads: string[];
  writes: string[];
  /** The prefixes that the node advises to declare. */
  inputs: string[];
  outputs: string[];
}
export interface CallOptions extends BatchOptions {
  /** Declares only the addresses used. The call is rejected if it needs another by then. */
  exact?: boolean;
  /**
   * With false, a contract's call declares all addresses, and needs a simulation only once a minute. An invalid call is
   * then `Rejected` by a block.
   */
  simulate?: boolean;
}

// Idempotency keys

export interface KeyOption<Key extends string | undefined = string> {
  /**
   * From your own records, such as an order's number. The write takes effect at most once, so repeat it after
   * `Undecided` or a crash. It may throw an `IdempotencyError`. The key is public. It must not be undefined.
   */
  idempotencyKey?: Key;
}
/** What a write returns: `Written` with an idempotency key, and otherwise `Plain`. */
export type WriteResult<Key extends string | undefined, Plain> = Key extends string ? Written : Plain;
/** A write with an idempotency key has taken effect, once. The ids and the receipt are of the attempt that did. */
export interface Written {
  idempotencyKey: string;
  /** Whether that was an earlier attempt. */
  isRepeat: boolean;
  /** With `isRepeat`, the time of that attempt's block, in milliseconds since 1970. Otherwise null. */
  firstTimeMs: number | null;
  /** The transaction that recorded the key. */
  transactionId: string;
  /** Null if the node no longer stores the block. */
  batchId: string | null;
  /** What a call did. Null for rows, and if the node no longer stores the block. */
  receipt: Receipt | null;
}
/** What became of an idempotency key. */
export interface WriteStatus {
  /** The public key that families see. */
  signer: string;
  idempotencyKey: string;
  /** While it is `unused`, an earlier attempt may still take effect. */
  status: 'unused' | 'done' | 'cancelled';
  /** The transaction that recorded the key. */
  transactionId: string | null;
  time: Date | null;
  /** This and the next two are null if the node no longer stores the block. */
  height: bigint | null;
  batchId: string | null;
  /** Those of the request's own transactions. */
  receipts: Receipt[] | null;
  digest: string | null;
  privateDigest: string | null;
}

// Events

/** A final `*` in `type` stands for any text. */
export interface Selector {
  type: string;
  /** Attributes that an event must have. */
  where?: Record<string, string>;
  /** For each key, a regular expression that must find one of its attributes. */
  matching?: Record<string, string>;
}
export interface SubscribeOptions {
  /** Continues after the block with this `position`. */
  after?: string;
  /** Without `after`, the height of the first block. By default, the next block that is committed. */
  from?: bigint | number;
  /** Ends the subscription, which then throws the signal's reason. */
  signal?: AbortSignal;
}
/** The selected events of a block. There may be none. Resume after `position` once they are handled. */
export interface EventBlock {
  height: bigint;
  id: string;
  time: Date;
  position: string;
  events: (LedgerEvent & { transactionId: string })[];
}

// Rows and SQL

/** A LONG is a bigint, a DECIMAL a string, a TIMESTAMP a Date and a BLOB a Uint8Array. */
export type Value = boolean | number | bigint | string | Date | Uint8Array | null;
export type Row = Record<string, Value>;
/** A row that was read. */
export type FoundRow = Record<string, Exclude<Value, Uint8Array> | Bytes>;
/** A key of several columns is an array. */
export type RowKey = Value | Value[];
export type ColumnType =
  | ('BOOL' | 'BYTE' | 'SHORT' | 'INTEGER' | 'LONG' | 'FLOAT' | 'DOUBLE' | 'STRING' | 'BLOB' | 'TIMESTAMP')
  | `DECIMAL(${number},${number})`;
export interface Column {
  name: string;
  type: ColumnType;
  notNull?: boolean;
  indexed?: boolean;
  /** Its values are not on the ledger, but only on the nodes of the container's holders. */
  private?: boolean;
}
export interface NewColumn extends Omit<Column, 'type'> {
  /** Also any other type that `dgt container create` takes, such as JSON or VARCHAR(40). */
  type: ColumnType | (string & {});
}
export interface NewContainer {
  columns: NewColumn[];
  /** The names of the key's columns. */
  key: string[];
  /** Public keys, `*`, `contract:NAME`, or the groups `member:MEMBER` and `member:MEMBER:ROLE`, by name or id. */
  writers?: string[];
  insertOnly?: boolean;
  /** The age at which rows expire. */
  keepMs?: number;
  /** The names or ids of the members whose nodes get the private values, besides the owner's. */
  holders?: string[];
}
/** What `Container.alter` is to change. Columns are renamed first, so the other fields have the new names. */
export interface ContainerChanges {
  /** From old names to new ones. */
  rename?: Record<string, string>;
  /** They are NULL in existing rows. */
  add?: NewColumn[];
  index?: string[];
  dropIndex?: string[];
  /** The age at which rows expire. Null keeps them for ever. */
  keepMs?: number | null;
  /** These are added, and are as in `NewContainer`. */
  writers?: string[];
  dropWriters?: string[];
  owner?: string;
  /** These are added, and get all private values, also the older ones. */
  holders?: string[];
  dropHolders?: string[];
  /** Needed if a holder is lost or private values expire sooner, since nodes then erase them for good. */
  erase?: boolean;
}
/** A container as of the block `head`. `id` is that of the transaction that created it. */
export interface Definition {
  id: string;
  head: string;
  /** Those on the ledger, with `commitment` if there are `privateColumns`. */
  columns: Column[];
  privateColumns: Column[];
  key: Column[];
  owner: string;
  writers: string[];
  holders: string[];
  insertOnly: boolean;
  keepMs: number | null;
}
export interface PrivateOptions {
  /** Adds the private columns, and to a row `_private`: `ok`, `missing` or `invalid`. */
  private?: boolean;
  /** Unless this is false, private values that the node cannot read are error 146 instead of null. */
  complete?: boolean;
}
export interface ReadOptions extends PrivateOptions {
  /** The id of a past block. */
  head?: Moment;
  /** Adds `_version`, with which `put` takes the row back only if nobody has changed it. */
  version?: boolean;
}
export interface PageOptions {
  /**
   * Lets a list that outlives the state of its block go on at the newest one, instead of failing with error 113. It is
   * called whenever that happens. What exists throughout comes exactly once, but the list is then no snapshot.
   */
  onNewer?: () => void;
}
export interface RangeOptions extends ReadOptions, PageOptions {
  /** Inclusive bounds of the key's first column. */
  from?: Value;
  to?: Value;
  reverse?: boolean;
}
/** What a transaction made of a row. `row` is null if it deleted the row. */
export interface RowChange {
  height: bigint;
  time: Date;
  transactionId: string;
  signer: string;
  row: FoundRow | null;
}
export interface PutOptions {
  /** Writes a public text that looks like private values, without an error or a warning. */
  publish?: boolean;
  /** None of the rows may exist. A `_version` of null says that of one row. If present, it must not be undefined. */
  ifAbsent?: boolean;
  /** The columns that a row omits become NULL, even if the stored row has values in them. No row is read first. */
  replace?: boolean;
  /** How many holders must confirm the private values. By default, a second node must, if the holders have one. */
  copies?: number;
}
export interface EraseOptions {
  /** Needed if the container has private columns: all holders will erase those values, for good. */
  erase?: boolean;
}
export interface DeleteOptions extends EraseOptions {
  /** For each key, the `_version` that its row must still have. If present, it must not be undefined. */
  ifVersions?: string[];
}
export interface HistoryOptions {
  head?: Moment;
  /** Unless this is false, a node that has pruned makes the history end with `Pruned`. */
  complete?: boolean;
}
/** Decimals, times, blobs (in hex) and integers beyond 2^53 are text. */
export interface QueryResult {
  columns: string[];
  /** Each column's type, such as `DECIMAL`, or null if that varies. */
  types: (string | null)[];
  rows: (boolean | number | string | null)[][];
  height: bigint;
  head: string;
  /** Subscribe after this to learn of all that the result lacks. */
  position: string;
  /** How many rows of a private query had missing or invalid private values. */
  unreadableRows: number;
}

// Money and names

export interface Transfer {
  /** An account; see `accountOf`. */
  to: string;
  /** A decimal, such as '12.50'. */
  amount: string | bigint;
  /** From your own records, such as an invoice's number. It makes the payment happen only once. */
  transferId: string;
  /** By default, the transfer id never pays a second time. With false, it pays again after 7 days. */
  once?: boolean;
}
/** Coins for a contract. `transferId` is also the hold's name. */
export interface Hold extends Omit<Transfer, 'to'> {
  /** If the contract leaves the coins in the hold, the payer can refund them after this time. An hour by default. */
  lastsMs?: number;
}
/** The transfer id of any order, which works as that of a payment. */
export type Identified = Pick<Transfer, 'transferId' | 'once'>;
/** Coins that are set aside for a payee. `transferId` is also the hold's name. */
export interface NewHold extends Identified {
  payee: string;
  amount: string | bigint;
  lastsMs: number;
  arbiter?: string;
}
/** A hold, by its payer and name. `transferId` is a new one of the wallet's account. */
export interface Settlement extends Identified {
  payer: string;
  name: string;
  /** By default it is looked up among the payer's holds. */
  payee?: string;
}
export interface NewToken extends Identified {
  /** 3 to 12 characters from A-Z 0-9. */
  token: string;
  decimals?: number;
  /** It has named items instead of amounts. */
  unique?: boolean;
  /** Limits the supply. */
  cap?: string | bigint;
}
/** Either an `amount` of a token, or an `item` of a unique one. */
export interface Tokens {
  token: string;
  amount?: string | bigint | null;
  item?: string | null;
}
export interface TokenOrder extends Tokens, Identified {}
/** One side of a delivery against payment. It uses its `transferId` for ever, and the seller's names the offer. */
export interface Trade extends Tokens {
  /** The coins for all the tokens. */
  price: string | bigint;
  transferId: string;
}
/** An order has taken effect; an offer, when it is accepted. If `isRepeat`, an earlier transaction executed it. */
export interface Payment {
  status: 'paid';
  transactionId: string;
  isRepeat: boolean;
  /** With `isRepeat`, the time of that execution, in milliseconds since 1970. Otherwise null. */
  firstTimeMs: number | null;
  /** After a `hold` that is no repeat, what the call did. */
  receipt?: Receipt;
}
/** The offer is open, and has moved nothing yet. */
export interface Offered {
  status: 'offered';
  transactionId: string;
  isRepeat: boolean;
  /** With `isRepeat`, the time at which the offer was opened. Otherwise null. */
  firstTimeMs: number | null;
}
export type Outcome = Payment | Offered | PendingApproval;
/** An approval was counted, and nothing is paid yet. After a repeat, `transactionId` had the first approval. */
export interface PendingApproval {
  status: 'pending';
  transactionId: string;
  approvals: number;
  needed: number;
}
/** What has become of a transfer id, as of the block with this `height` and `time`. */
export interface TransferState {
  account: string;
  id: string;
  /**
   * A `free` id may have paid more than 7 days ago, without `once`. `used`: the node cannot tell for what.
   * With `once`, a `cancelled` id was rejected, and a `used` one sealed.
   */
  status: 'free' | 'pending' | 'offered' | 'expired' | 'cancelled' | 'done' | 'used';
  height: bigint;
  time: Date;
  /** Whether the id is used for ever. */
  once: boolean;
  /** When the id can be used again. Null if no use is known, or with `once`. */
  freeFrom: Date | null;
  pending: PendingOrder | null;
  /** The latest known one, even if the id has been free or cancelled since. */
  execution: Execution | null;
  cancellation: Cancellation | null;
  /** The opening of an offer. That moves nothing: `execution` follows when the buyer accepts. */
  offer: Execution | null;
  /** The order that was pending when rejections closed the id. */
  rejected: Order | null;
  /** A part of a payment run has this instead of `execution`. `status` is of that part alone; see `Wallet.run`. */
  run: RunSummary | null;
  /** Those that count for the pending order, or that have closed the id. */
  rejections: OrderRejection[];
  /** Those of the pending order, or else of the offer or the execution. */
  signers: OrderSigner[];
}
/** What an account does. The fields that its `verb` lacks are null. `text` is the node's wording, for people. */
export interface Order {
  verb: string;
  text: string;
  /** The account that gets something. In an `offer` or `accept`, the other party. */
  to: string | null;
  /** Of `token`, or else of coins. */
  amount: string | null;
  /** The name of a hold, or of a token's item. */
  name: string | null;
  token: string | null;
  arbiter: string | null;
  /** The coins for the tokens of a trade. */
  price: string | null;
  /** The seller's id of the offer that is accepted. */
  offer: string | null;
  /** The end of a new hold, or of an offer. */
  until: Date | null;
  /** Of the hold that is released or refunded. `madeBy` is the transaction that made it. */
  payer: string | null;
  payee: string | null;
  madeBy: string | null;
  /** Of a new token. */
  kind: TokenState['kind'] | null;
  decimals: number | null;
  cap: string | null;
  /** Of `opts`, and of `govern`, which changes another `account`. */
  account: string | null;
  limit: string | null;
  spendPeriod: number | null;
  on: boolean | null;
  frozen: boolean | null;
}
/** An order that awaits approval. `transactionId` had the first one. */
export interface PendingOrder {
  account: string;
  /** The transfer id. */
  id: string;
  /** Null for a part of a payment run, and if the node cannot tell. */
  order: Order | null;
  /** The call that a hold is for, checked by its hash. */
  call: Call | null;
  approvedBy: string[];
  needed: number;
  once: boolean;
  lapses: Date;
  transactionId: string;
  run: RunSummary | null;
  /** The other owners are still enough to approve it. */
  rejections: OrderRejection[];
  signers: OrderSigner[];
}
/** One owner's rejection of a transfer id. `reason` is that owner's own text. */
export interface OrderRejection {
  owner: string;
  reason: string | null;
  time: Date;
  transactionId: string;
}
/** Who signed an owner's approval. */
export interface OrderSigner {
  owner: string;
  /** The public key. Null if a contract gave the approval, or the node no longer has its block. */
  key: string | null;
  /** The key's present name, such as `alpha/anna`. */
  user: string | null;
  transactionId: string | null;
}
/** An order took effect, in the transaction that had its last approval. */
export interface Execution {
  order: Order;
  /** Empty for an account that belongs to its own key, and before protocol 6. */
  approvedBy: string[];
  time: Date;
  transactionId: string;
}
/** The owners have voided the id with `reject` or `withdraw`, or closed its offer. */
export interface Cancellation {
  time: Date;
  transactionId: string;
}
/** `change` and `balance` are decimals. `other` is the other account, a pool, or a token's `supply`. */
export interface BalanceChange {
  time: Date;
  change: string;
  balance: string;
  verb: string;
  other: string;
  /** Null for coins. */
  token: string | null;
  item: string | null;
  /** That of the account that gave. */
  transferId: string | null;
  transactionId: string;
  /** The name of the hold that was made, released or refunded. */
  hold: string | null;
  /** The number of a purchase's invoice. */
  invoice: string | null;
  /** The id of a payment run's part. */
  run: string | null;
}
/**
 * A block's id or height, an instant, or a day such as '2026-12-31'. A day is one of UTC, unless it is written as
 * '2026-12-31[Europe/Berlin]'. As a `head`, it means its end.
 */
export type Moment = string | number | bigint | Date;
export interface NamedBlock {
  id: string;
  height: bigint;
  time: Date;
}
export interface StatementOptions {
  /** The period's first day, instant or block; by default the chain's beginning. */
  from?: Moment;
  /** Its last one; by default the newest block. */
  to?: Moment;
  token?: string;
}
export interface StatementLine extends BalanceChange {
  /** Today's name of the member, user, role or contract whose account `other` is. */
  name: string | null;
}
export interface Statement {
  openingBalance: string;
  /** The last block before the period, unless that begins with the chain. */
  openingBlock: NamedBlock | null;
  /** Oldest first. */
  lines: StatementLine[];
  closingBalance: string;
  closingBlock: NamedBlock;
}
export interface TokenState {
  token: string;
  kind: 'fungible' | 'unique';
  /** The account that has defined it, and alone can mint it. */
  issuer: string;
  decimals: number;
  supply: string;
  cap: string;
}
/** How much of a token an account has. For a unique token, that is the number of items. */
export interface Holding {
  account: string;
  token: string;
  amount: string;
}
/** An item of a unique token. `holder` is null if the item was burnt. */
export interface TokenItem {
  token: string;
  item: string;
  holder: string | null;
}
/** Coins that are set aside. The hold stays after `until`, but its payer can then refund it. */
export interface OpenHold {
  payer: string;
  name: string;
  payee: string;
  amount: string;
  arbiter: string | null;
  until: Date;
  /** The transaction that made it. */
  madeBy: string;
}
/** An open offer of an `amount` or an `item`. `id` is the seller's transfer id, and `price` is for all of it. */
export interface Offer {
  seller: string;
  id: string;
  buyer: string;
  token: string;
  issuer: string;
  amount: string | null;
  item: string | null;
  price: string;
  until: Date;
}
/** What a member gives a user. */
export interface Enrolment {
  roles?: string[];
  /** When its rights end. */
  expires?: Date;
  /** The same, from now on. A user who is enrolled already keeps the expiry that it has. */
  lastsMs?: number;
  /** Replaces the one that the request suggests. */
  label?: string;
  /** Also enrols a key that the member has removed, or that a former member had enrolled. */
  force?: boolean;
}
/** A key that a member has enrolled. `member` is that one's id, and `sequence` counts the changes from 1. */
export interface User {
  key: string;
  member: string;
  label: string;
  roles: string[];
  expires: Date | null;
  removed: boolean;
  sequence: bigint;
}
/** A user is as a call has asked. If `isRepeat`, it was so already. */
export interface UserChange {
  user: User;
  isRepeat: boolean;
}
export interface KeyName {
  /** MEMBER, MEMBER/LABEL, member:MEMBER:ROLE or contract:NAME. */
  name: string;
  /** `retired`: a later admin key that was replaced. The last three are former users; `void`: of a former member. */
  kind: 'member' | 'retired' | 'user' | 'role' | 'contract' | 'removed' | 'expired' | 'void';
  /** For a user, a role or a later admin key, its member's id. */
  member: string | null;
  roles: string[];
  expires: Date | null;
}

// Payment runs

/** One payment of a run. */
export interface RunLine {
  to: string;
  /** A decimal, such as '12.50'. */
  amount: string | bigint;
  /** Its own transfer id, which pays only once. */
  id: string;
}
/** How a list can be paid, as of the block with this `height` and `time`. */
export interface RunPlan {
  account: string;
  id: string;
  /** False if a line has a fault, or the list has a problem. */
  payable: boolean;
  /** `kind` is a word such as `balance` or `changed`. */
  problems: { kind: string; message: string }[];
  notes: LineNote[];
  parts: PlannedPart[];
  /** The number and the sum of the lines in all parts. */
  count: number;
  total: string;
  /** The sum of the parts that are not paid. */
  remaining: string;
  balance: string;
  /** How many approvals the account needs. */
  needed: number;
  height: bigint;
  time: Date;
}
/** What a plan has found about the line with this `index`, from 0. */
export interface LineNote {
  index: number;
  /** `left_out`: another order has paid the line. `doubt`: a person should check it. */
  effect: 'left_out' | 'doubt' | 'fault';
  /** A word such as `paid` or `repeated`. */
  kind: string;
  message: string;
  /** Of the payment that has used the line's id. */
  time: Date | null;
  transactionId: string | null;
}
/** `used`: the part's id is used for something else. */
export type PartState = 'new' | 'pending' | 'paid' | 'void' | 'used';
/** One order of a plan, which pays all its lines or none. */
export interface PlannedPart {
  id: string;
  part: number;
  parts: number;
  state: PartState;
  /** Whether it needs the wallet's approval. */
  toSign: boolean;
  /** Indexes of the caller's list. */
  lines: number[];
  count: number;
  total: string;
  digest: string;
  approvedBy: string[];
  rejectedBy: string[];
  transactionId: string | null;
}
/** The signer's approval counts for every part of a run. */
export interface RunOutcome {
  id: string;
  /** Whether every line is paid. Otherwise some parts await other owners' approvals. */
  isPaid: boolean;
  /** Whether this call has changed nothing. */
  isRepeat: boolean;
  /** The number and the sum of the lines in the `parts`. */
  count: number;
  total: string;
  /** The indexes of the lines that other orders had paid. */
  leftOut: number[];
  parts: RunPartOutcome[];
}
/** `approvals` and `needed` are 0 if the part is paid. */
export interface RunPartOutcome {
  id: string;
  count: number;
  total: string;
  isPaid: boolean;
  approvals: number;
  needed: number;
}
/** All parts of a run, as of the block with this `height` and `time`. */
export interface PaymentRun {
  account: string;
  id: string;
  /** `incomplete`: a part is missing. `void`: a part was rejected. In both cases, other parts may be paid. */
  status: 'none' | 'incomplete' | 'pending' | 'paid' | 'void';
  parts: RunPart[];
  /** The number and the sum of the lines that are pending or paid. */
  count: number;
  total: string;
  /** The sum of the lines that are paid. */
  paid: string;
  height: bigint;
  time: Date;
}
/** `transfer.run` has the part's count and sum. */
export interface RunPart {
  part: number;
  state: PartState;
  transfer: TransferState;
}
/** One part of the payment run with this `id`. `count`, `total`, `digest` and `payment` are of that part alone. */
export interface RunSummary {
  id: string;
  part: number;
  parts: number;
  count: number;
  total: string;
  digest: string;
  text: string;
  payment: RunPayment | null;
}
export type RunPayment = Omit<Execution, 'order'>;

// Proofs

/** The values that identify a network, as printed by `dgt genesis show`. */
/** `acceptUnvoted` is the network id after a relaunch, which you have confirmed with the members. */
export type Trust = { network: string; committee: string; genesis: string; acceptUnvoted?: string };
export type Topology = {
  clusters: { name: string; validators: { delegate: boolean; name: string; net_key: string; vote_key: string }[] }[];
  quorum?: 'nodes';
};
/** What the verifier reads of the answers of `/network`, and of the routes that give proofs. */
export type Lineage = {
  first_network_id: string;
  rollbacks: { block_id: string; height: string }[];
  topology: Topology;
};
export type StateProof = { address: string; proof: string; value: string | null };
export type Inclusion = {
  content: string;
  id: string;
  leaf_index: number;
  path: string[];
  root: 'entries_root' | 'receipts_root';
};
export type Committee = { epoch: bigint; topology: Topology; hash: string; boundary?: Header; isVoted?: boolean };
export type Rollback = { height: bigint; block: string; network: string };
/** A network's original id, its rollbacks (newest first), its proven committees and the trusted id of block 0. */
export type Anchor = { first: string; rollbacks: Rollback[]; committees: Committee[]; genesis?: string };
export interface Header {
  id: string;
  network: string;
  epoch: bigint;
  view: bigint;
  height: bigint;
  parent: string;
  proposer: string;
  /** In milliseconds since 1970. */
  time: bigint;
  entries: number;
  receipts: number;
  entriesRoot: string;
  stateRoot: string;
  receiptsRoot: string;
  committee: string;
  nextCommittee: string | false;
  idsHash: string | false;
}
/** `data` is base64, or null if the address has no value. */
export type StateValue = { address: string; data: string | null };
export type ProvenEvent = { type: string; values: Record<string, string> };
export type ProvenTransaction = { batch: string; family: string; signer: string; payload: string };
/**
 * A block that is final only by a rollback record of the network file, and the validators that it appoints, if any.
 * A relaunch creates such a block, but so can anybody who appends a record to the file.
 */
export type Unvoted = { height: bigint; id: string; validators: string[] };
/** The facts that a proof establishes. */
export interface Claim {
  header: Header;
  signers: string[];
  /** What the proof relies on although nobody voted for it. It must be covered by `acceptUnvoted`. */
  unvoted: Unvoted[];
  values?: StateValue[];
  events?: ProvenEvent[];
  /** In base64: the data of each event, then the receipt data. */
  data?: string[];
  transactionId?: string;
  transaction?: ProvenTransaction;
}
/** `recorded` means that an order is final, but is only an approval, or comes without its receipt. */
export type Verdict =
  | { result: 'proven' | 'recorded' | 'consistent'; claim: Claim }
  | { result: 'invalid'; reason: string };
