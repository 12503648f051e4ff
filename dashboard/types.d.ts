// Types shared by the modules. The types of the node's responses are in rest.d.ts.

type Bytes = Uint8Array;
/** Anything that can be put into an element. Strings become text; false, null and undefined are left out. */
type Content = Node | string | false | null | undefined | Content[];
type Attributes = Record<string, string | number | boolean | null | undefined | ((event: any) => unknown)>;
type Query = Record<string, string | number | bigint | null | undefined>;
type Tone = 'good' | 'warn' | 'bad' | 'plain';
/** A table column: its heading, a function that renders its cell for a row, and an optional CSS class. */
type Column<Row> = [string, (row: Row) => Content, string?];
type Fact = [string, Content];
type Field = { field: string; value: string };
/** The element that a selector such as `form.search` makes. */
type ElementOf<Selector> = Selector extends `${infer Tag}.${string}`
  ? ElementOf<Tag>
  : Selector extends keyof HTMLElementTagNameMap
    ? HTMLElementTagNameMap[Selector]
    : HTMLElement;

/** What the node's routes answer. */
interface Routes {
  batch_statuses: Rest.BatchStatuses;
  containers: Rest.ContainerList;
  dag: Rest.VertexList;
  dec: Rest.CoinAnswer;
  'dec/accounts': Rest.AccountList;
  'dec/aliases': Rest.Aliases;
  find: Rest.Matches;
  names: Rest.KeyNames;
  network: Rest.HistoryAnswer;
  outcomes: Rest.Outcomes;
  receipts: Rest.Receipts;
  speed: Rest.Speed;
  state: Rest.StateList;
  topology: Rest.TopologyAnswer;
  transactions: Rest.TransactionList;
  tx_families: Rest.Families;
  usage: Rest.UsageAnswer;
  [path: `batches/${string}`]: Rest.BatchAnswer;
  [path: `blocks/${string}/certificate`]: Rest.CertificateAnswer;
  [path: `blocks/${string}/rejections`]: Rest.Rejections;
  [path: `dec/accounts/${string}/run`]: Rest.PaymentRunAnswer;
  [path: `dec/accounts/${string}/transfer`]: Rest.TransferAnswer;
  [path: `state/${string}/history`]: Rest.RevisionList;
  [path: `transactions/${string}`]: Rest.TransactionAnswer;
}
type Answer<Path> = Path extends keyof Routes ? Routes[Path] : any;

type Get = (signal: AbortSignal, path: string, query?: Query, credentials?: RequestCredentials) => Promise<any>;

/** One visit to a page. The page's URL is `#/PAGE/ITEM?QUERY`. */
interface Visit {
  item: string;
  query: Record<string, string | undefined>;
  /** Fires when the user leaves the page. */
  signal: AbortSignal;
  get<Path extends string>(path: Path, query?: Query): Promise<Answer<Path>>;
  /** This page's URL with some parameters changed. */
  with(changes: Query): string;
}
type Page = (visit: Visit) => Content;
/** Fetches something: by default a part of a page, which it draws. */
type Loader<Given extends unknown[] = [], Result = Content> = (visit: Visit, ...given: Given) => Promise<Result>;
type Loading = <Given extends unknown[]>(visit: Visit, load: Loader<Given>, ...given: Given) => HTMLElement;
/** Draws what it is given. */
type Part<Given extends unknown[]> = (...given: Given) => Content;

/** One interpretation of a search text. `hex` is empty unless the text is hexadecimal. */
type Finder = (visit: Visit, hex: string) => Promise<{ kind: string; label: string; to: string }[]>;

type NodeStatus = Rest.Node['node'];
type PeerLink = NodeStatus['links'][0];
type Peer = { name: string | null; validator: string };
type Validator = Rest.Validator & { cluster: string };
/** What a failed request throws. */
type Failure = Error & { code?: number; isRefusal?: boolean };
/** A live stream outage: why reading the status failed too, when the last one arrived, and the retry delay. */
type Outage = { error?: Failure; heardAt: number | undefined; retrySeconds: number };
type ProcessorFamily = NonNullable<NodeStatus['processors']>[0];
type PayerUsage = Rest.Usage['payers'][0];
type ValidatorDay = Rest.Usage['validators'][0];
type Registration = ProcessorFamily['registered'][0];
type Led = Pick<Rest.Vertex, 'proposer' | 'proposer_name'>;
type Committee = { epoch?: string; validators: Validator[] };
/** The name of the validator at a place. */
type NameOf = (place: string) => string;
type Step = { ms: number | null; stage: string; sentence: string };
interface LiveEvents {
  status: Rest.Node;
  blocks: Rest.LiveBlocks;
  view: Rest.View;
  outage: Outage | null;
}

type Watch = <K extends keyof LiveEvents>(kind: K, draw: (data: LiveEvents[K]) => void, signal?: AbortSignal) => void;

type ReceiptEvent = Dgt.ProvenEvent;
/** An account, one of the coin's pools, a public key, or a name with its address in the state. */
type Party = { account?: string; pool?: string; key?: string; name?: string; address?: string };
/** The word for a transaction that was executed. */
type Done = 'paid' | 'held' | 'refunded' | 'offered' | 'done';
/** What a transaction asks for. `brief` adds what the other fields do not say. The coin has no `unit`. */
type Movement = {
  from?: Party;
  to?: Party;
  amount?: string;
  unit?: string;
  done?: Done;
  brief?: string;
  /** The transfer id, if it is a part of a payment run. */
  run?: string;
};
/** The tone is `warn` if what was asked for has not happened, or is not known to have. */
type Outcome = { tone: Tone; label: string };
type Effect = Movement & { outcome: Outcome };
/**
 * A committed transaction and what it did. `actor` is the key for which it acts. `record` is for downloads. Its
 * description links to `href`, or else to the transaction.
 */
type Deed = Effect & { id: string; actor?: string; href?: string; time_ms: string; record: Record<string, any> };
/** When a transaction was committed, and with which events. */
type Place = Pick<Rest.Outcome, 'time_ms' | 'events'>;
/** The first approval, the offer, the execution or the cancellation of a transfer id. */
type TransferEvent = {
  transaction_id: string;
  time_ms?: string;
  order?: Rest.Order | null;
  once?: boolean;
  approved_by?: string[];
};
type Signer = Rest.Transfer['signers'][0];
/** An amount of a token, or one of its items. */
type Lot = { token: string | null; amount?: string | null; item?: string | null };
type Terms = Lot & { price: string | null };
/** A paged route with its parameters, the accounts that a row mentions, and the columns. */
type Listing<Row> = { path: string; query?: Query; accounts(row: Row): Accounts; columns(aliases: Aliases): Column<Row>[] };
/** `to` gives the URL of the page that begins at a position. */
type PagedList = <Row>(
  visit: Visit,
  list: Listing<Row> & { query: Query; to(start: string | null): string },
) => Promise<Content>;
/** Whose rows a list shows. */
type Subject = { account?: string; token?: string };
type ListViews = <Row>(
  name: ListName,
  listing: (subject: Subject) => Listing<Row>,
) => [Page, Loader<[Subject, Content?]>];
type ListName = 'orders' | 'offers' | 'holds' | 'incoming' | 'holdings' | 'items';
type Accounts = (Party['account'] | null)[];
/** The names of accounts. If `truncated`, the node did not look at all aliases. */
type Aliases = Map<string, string[]> & { truncated: boolean };

type Proposal = ReturnType<typeof import('./web/families/settings.js').decodeProposals>[0];
/** A role, or a policy. */
type Permission = { type: string; name: string; policy_name?: string; entries?: string[][] };
type Voting = { keys: string; needed: string | number; proposals: Proposal[] };

type MovementDecoder = (bytes: Bytes, signer: string, events: ReceiptEvent[]) => Movement;

/** The decoders of a transaction family. They may throw on invalid input. */
interface Family {
  names: string[];
  /** Describes in one sentence what a transaction does. It is given what `fields` returns. */
  payload(fields: any, bytes: Bytes): string;
  /** The payload's fields by name. */
  fields(bytes: Bytes): object;
  /** The payload that it passes on to a contract. */
  carried?(bytes: Bytes): Bytes;
  /** The parties and the amount. By default they are those of its last payment, or else it is from its signer. */
  movement?: MovementDecoder;
  /** Whether a committed transaction may have been a mere approval or vote. */
  collectsVotes?: boolean;
  state?: {
    namespace: string;
    title: string;
    /** Whether the values mention keys, for which lists show names. */
    hasKeys?: boolean;
    /** Decodes the bytes at an address into [name, value] pairs. */
    entries(bytes: Bytes, address: string): string[][];
    /** The addresses at which an item with this name could be stored. */
    addresses(name: string): string[];
  };
}

type FamilyState = NonNullable<Family['state']>;

type Trust = Dgt.Trust;
type StateValue = Dgt.StateValue;
type ProvenTransaction = Dgt.ProvenTransaction;
type Sent = Omit<ProvenTransaction, 'batch'>;
type Claim = Dgt.Claim;
type Verdict = Dgt.Verdict;
/** `receipt` is the path of a second proof, without which a transaction's proof does not show its outcome. */
type Check = { label?: string; path: string; receipt?: string; shown: unknown[]; proven: (claim: Claim) => unknown[] };

/** A state value in words. `value` is null if there is none. */
type Described = { name: string; value: string | null };
type Describer = (value: StateValue) => Described;
