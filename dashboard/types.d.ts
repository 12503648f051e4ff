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

/** One visit to a page. The page's URL is `#/PAGE/ITEM?QUERY`. */
interface Visit {
  item: string;
  query: Record<string, string | undefined>;
  /** Fires when the user leaves the page. */
  signal: AbortSignal;
  get(path: string, query?: Query): Promise<any>;
  /** This page's URL with some parameters changed. */
  with(changes: Query): string;
}
type Page = (visit: Visit) => Content;
/** Fetches and draws a part of a page. */
type Loader = (visit: Visit) => Promise<Content>;

type NodeStatus = Rest.Node['node'];
type PeerLink = NodeStatus['links'][0];
type Validator = Rest.Validator & { cluster: string };
/** A live stream outage: why reading the status failed too, when the last one arrived, and the retry delay. */
type Outage = { error?: Error & { isRefusal: boolean }; heardAt: number | undefined; retrySeconds: number };
interface LiveEvents {
  status: Rest.Node;
  blocks: Rest.LiveBlocks;
  view: Rest.View;
  outage: Outage | null;
}

type ReceiptEvent = Dgt.ProvenEvent;
/** An account, one of the coin's pools, a public key, or a name with its address in the state. */
type Party = { account?: string; pool?: string; key?: string; name?: string; address?: string };
/** The word for a transaction that was executed. */
type Done = 'paid' | 'held' | 'refunded' | 'done';
/** What a transaction asks for. `brief` adds what the other fields do not say. The coin has no `unit`. */
type Movement = { from?: Party; to?: Party; amount?: string; unit?: string; done?: Done; brief?: string };
/** The tone is `warn` if what was asked for has not happened, or is not known to have. */
type Outcome = { tone: Tone; label: string };
/** A committed transaction and what it did. `record` has further fields for downloads. */
type Deed = Movement & { id: string; time_ms: string; outcome: Outcome; record: Record<string, any> };
/** The names of accounts. If `truncated`, the node did not look at all aliases. */
type Aliases = Map<string, string[]> & { truncated: boolean };

/** The decoders of a transaction family. They may throw on invalid input. */
interface Family {
  names: string[];
  /** Describes in one sentence what a transaction does. */
  payload(bytes: Bytes): string;
  /** The payload's fields by name. */
  fields(bytes: Bytes): object;
  /** The payload that it passes on to a contract. */
  carried?(bytes: Bytes): Bytes;
  /** The parties and the amount. By default, a transaction is from its signer. */
  movement?(bytes: Bytes, signer: string, events: ReceiptEvent[]): Movement;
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

type Trust = Dgt.Trust;
type StateValue = Dgt.StateValue;
type ProvenTransaction = Dgt.ProvenTransaction;
type Claim = Dgt.Claim;
type Verdict = Dgt.Verdict;

/** A state value in words. `value` is null if there is none. */
type Described = { name: string; value: string | null };
type Describer = (value: StateValue) => Described;
