// The types that the modules share. Those of the node's responses are in rest.d.ts.

type Bytes = Uint8Array;
/** Anything that can be put into an element. Strings become text; false, null and undefined are left out. */
type Content = Node | string | false | null | undefined | Content[];
type Attributes = Record<string, string | number | boolean | null | undefined | ((event: any) => unknown)>;
type Query = Record<string, string | number | bigint | null | undefined>;
type Tone = 'good' | 'warn' | 'bad' | 'plain';
/** A table column: its heading, a function that renders its cell for a row, and an optional CSS class. */
type Column<Row> = [string, (row: Row) => Content, string?];
type Fact = [string, Content];

/** One visit of a page, whose address is `#/PAGE/ITEM?QUERY`. */
interface Visit {
  item: string;
  query: Record<string, string | undefined>;
  /** Fires when the page is left. */
  signal: AbortSignal;
  get(path: string, query?: Query): Promise<any>;
  /** This page's address with some parameters changed. */
  with(changes: Query): string;
}
type Page = (visit: Visit) => Content;

type NodeStatus = Rest.Node['node'];
type Validator = Rest.Validator & { cluster: string };
/** Why the live stream is down, and when the node was last heard. */
type Outage = { isReachable: boolean; heardAt: number | undefined; retrySeconds: number };
interface LiveEvents {
  status: Rest.Node;
  blocks: Rest.LiveBlocks;
  view: Rest.View;
  outage: Outage | null;
}

/** The decoders of a transaction family. They may throw on invalid input. */
interface Family {
  names: string[];
  /** What a transaction does, in a sentence. */
  payload(bytes: Bytes): string;
  state?: {
    namespace: string;
    title: string;
    /** The names and values at an address. */
    entries(bytes: Bytes, address: string): string[][];
    /** Where something with this name would be stored. */
    addresses(name: string): string[];
  };
}

/** The lines of `dgt genesis show` that identify a network. */
type Trust = { network: string; committee: string; genesis: string };
type Topology = Rest.HistoryAnswer['data']['topology'];
type Committee = { epoch: bigint; topology: Topology; hash: string; boundary?: Header };
type Rollback = { height: bigint; block: string; network: string };
/** A network's first id, its rollbacks (newest first), its proven committees and the trusted id of block 0. */
type Anchor = { first: string; rollbacks: Rollback[]; committees: Committee[]; genesis?: string };
type Header = ReturnType<typeof import('./web/proof/header.js').decodeHeader>;
/** `data` is base64, or null if the address has no value. */
type StateValue = { address: string; data: string | null };
type ProvenTransaction = { batch: string; family: string; signer: string; payload: string };
/** What a proof proves. */
interface Claim {
  header: Header;
  signers: string[];
  values?: StateValue[];
  transactionId?: string;
  transaction?: ProvenTransaction;
}
type Verdict = { result: 'proven' | 'consistent'; claim: Claim } | { result: 'invalid'; reason: string };
