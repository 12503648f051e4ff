// The client: submits batches and reads the ledger.

import { integerOf, listOf, nameOf, namedBlockOf, receiptOf, resultOf, simulationOf } from './answers.js';
import { randomBytes, signBatch, signTransaction } from './batch.js';
import { ClockCheck } from './clock.js';
import { awaitCopies } from './copies.js';
import { fromBase64, toBase64, toHex } from './core/codec/bytes.js';
import { awaitCommit, post } from './decision.js';
import { Endpoint } from './endpoint.js';
import { BadAnswer, NodeError, Rejected, Undecided, WouldBeRejected, hasCode, reading } from './errors.js';
import { follow, selectionOf } from './events.js';
import { Failover } from './failover.js';
import {
  ADDRESS,
  ID,
  NETWORK,
  PUBLIC_KEY,
  checkSigner,
  checked,
  checkedCall,
  checkedInteger,
  checkedOptions,
  isActor,
} from './forms.js';
import { Gathering } from './gathering.js';
import { encodeJson } from './json.js';
import { DEFAULT_CONNECTIONS } from './lane.js';
import { keptNetwork } from './network.js';
import { privateQuery } from './private.js';
import { ProtocolCheck, VOTING_FAMILY } from './protocol.js';
import { Session, checkedPosition } from './session.js';
import { SharedReads } from './shared-reads.js';
import { encodeParameters, fromResult } from './values.js';

/** @typedef {{ inputs: string[], outputs: string[], timeMs: number }} Declared */
/** @typedef {{ transaction: Dgt.Transaction, timeMs: number }} SignedCall */

const [HEAD_NOT_FOUND, BATCH_NOT_FOUND, STATE_NOT_FOUND, STATE_NOT_KEPT] = [50, 71, 75, 113];
// The newest block's state may be deleted, too, before the node has read a page of it.
const NEWER_ATTEMPTS = 3;
// A node that searches or sorts takes at least this long for an empty page, and may need many.
const [SEARCH_MS, EMPTY_PAGES] = [100, 10_000];
const SIGNER_NOT_PERMITTED = 10;
const DAY_MS = 86_400_000;
/** A payment that is postdated by this much expires while its transfer id still protects it. */
const BELIEVED_AHEAD_MS = 3 * DAY_MS;
/** Unless its rejection is final, anyone can post a call again until it expires. */
const CALL_VALID_MS = 300_000;
const MOST_DECLARED = 1000;
/** The members may vote for another list of families, and the chain's time may jump. */
const REMEMBERED_MS = 60_000;
/** They go into one URL, whose length proxies limit. */
const KEYS_IN_REQUEST = 50;
/** @type {import('./forms.js').Form} */
const KEY_OR_ACCOUNT = [/^((0[23])?[0-9a-f]{64}|0x[0-9a-f]{44})$/, `${PUBLIC_KEY[1]}, or an account`];
const TOO_LARGE = [413, 414, 431];

/**
 * Like `Client.get`, for what each write must read first. With `gather`, calls share the request.
 * @type {(client: Client, path: string, query: Dgt.Query) => Promise<any>}
 */
export let getShared;
/**
 * Like `Client.now`, but without a request if that has just returned the clock.
 * @type {(client: Client) => Promise<number>}
 */
export let signingTime;
/**
 * Like `Client.get`, for a read whose question is JSON in a POST.
 * @type {(client: Client, path: string, question: object, extras?: Dgt.Query) => Promise<any>}
 */
export let postRead;
/**
 * Throws `TooFewCopies` unless enough nodes store the private values of a committed put.
 * @type {(client: Client, check?: Dgt.CopyCheck) => Promise<void>}
 */
export let confirmCopies;
/** @type {(client: Client) => boolean} */
export let isStrict;
/** @type {(client: Client) => boolean} */
export let isFresh;
/** @type {(client: Client) => number} */
export let nodeCount;
/**
 * Throws `Unsupported` unless the network runs the protocol that is needed, by default that of all writes.
 * @type {(client: Client, requirement?: import('./protocol.js').Requirement) => Promise<void>}
 */
export let requireProtocol;
/**
 * Throws a `TypeError` if a URL leads to another machine, and the client is not pinned.
 * @type {(client: Client) => void}
 */
export let requirePin;
/**
 * The id of the network for which the client may sign. Everything that is signed for a client takes its id from here.
 * @type {(client: Client) => Promise<string>}
 */
export let signingNetwork;
/**
 * The transaction of `Client.prepare`, and the chain's time.
 * @type {(client: Client, signer: Dgt.Signer, call: Dgt.Call, options: Dgt.CallOptions) => Promise<SignedCall>}
 */
export let signCall;

/**
 * Talks to one node, or to several of one network. A request that fails is repeated, on the next node if there is one.
 * No read goes below the client's `position`.
 *
 * Signing needs the option `networkId`, unless all URLs are loopback.
 *
 * Writes need protocol 7, and throw `Unsupported` under an older one. Reads, votes, `submit`, `commit`,
 * `Wallet.withdraw` and `removeUser` work under any protocol that has them.
 */
export class Client {
  #nodes;
  #trustsChainTime;
  #isFresh = false;
  #isStrict;
  #keysInRequest = KEYS_IN_REQUEST;
  /**
   * The last simulation of each contract that is called without one. Calls that are made at once share it.
   * @type {Map<string, { since: number, found: Promise<any> }>}
   */
  #knownContracts = new Map();
  /** @type {SharedReads | undefined} */
  #sharedReads;
  #clockCheck = new ClockCheck();
  #protocolCheck = new ProtocolCheck();

  // These are functions and not methods, so that only this library can call them.
  static {
    getShared = (client, path, query) => {
      const ask = () => client.get(path, query);
      return client.#sharedReads?.read(JSON.stringify([path, query, client.#isFresh]), ask) ?? ask();
    };
    postRead = (client, path, question, extras) => {
      const query = { ...client.#terms(), ...extras };
      const body = { type: 'application/json', bytes: encodeJson(question) };
      const policy = { behind: [BATCH_NOT_FOUND], sent: body.bytes.length };
      return client.#nodes.run((node, limit) => node.ask(limit, path, query, body), policy);
    };
    confirmCopies = async (client, check) => {
      if (!check) return;
      const { timeoutMs } = client.#nodes;
      await awaitCopies(check, (question, query) => postRead(client, '/private/reports', question, query), timeoutMs);
    };
    isStrict = client => client.#isStrict;
    isFresh = client => client.#isFresh;
    nodeCount = client => client.#nodes.nodes.length;
    requireProtocol = (client, requirement) =>
      client.#protocolCheck.require(client, client.#nodes.session.rollbacks, requirement);
    requirePin = client => {
      const remote = client.#nodes.nodes.find(node => !node.isLoopback);
      if (!remote || client.#nodes.session.pinnedNetwork) return;
      throw new TypeError(
        `nothing was signed: ${remote.url} is not a loopback URL, so the client needs the option networkId; ` +
          '`dgt genesis id` reads that id from your network file',
      );
    };
    signingNetwork = async client => {
      requirePin(client);
      return keptNetwork(client, client.#nodes.session);
    };
    signCall = (client, signer, call, options) => client.#signCall(signer, call, options);
    signingTime = async client => (client.#clockCheck.isValid && !client.#isFresh ? Date.now() : client.now());
  }

  /**
   * @param {Dgt.NodeAddress | Dgt.NodeAddress[]} nodes
   * @param {Dgt.ClientOptions} options
   */
  constructor(nodes, options = {}) {
    if ('token' in Object(options)) throw new TypeError('a token belongs to one node: new Client({ url, token })');
    checkedOptions(options, 'timeoutMs', 'trustChainTime', 'fetch', 'gather', 'connections', 'strict', 'networkId');
    const { timeoutMs, trustChainTime = false, fetch = globalThis.fetch, connections = DEFAULT_CONNECTIONS } = options;
    if (!Number.isInteger(connections) || connections < 1) {
      throw new RangeError('`connections` must be a whole number above 0');
    }
    const session = new Session(options.networkId === undefined ? undefined : checked(options.networkId, NETWORK));
    const endpoints = [nodes].flat().map(it => new Endpoint(it, fetch, session, connections));
    if (options.gather) for (const node of endpoints) node.gathering = new Gathering(node);
    if (options.gather) this.#sharedReads = new SharedReads();
    if (!endpoints.length) throw new RangeError('a client needs the URL of at least one node');
    if (timeoutMs !== undefined && !(timeoutMs > 0 && timeoutMs <= DAY_MS)) {
      throw new RangeError('the timeout must be above 0, and at most a day');
    }
    this.#nodes = new Failover(endpoints, session, timeoutMs);
    this.#trustsChainTime = trustChainTime;
    this.#isStrict = options.strict ?? true;
    session.acceptsStale = !this.#isStrict;
  }

  /** The highest block that this client has seen, in answers and events. */
  get position() {
    return this.#nodes.session.position;
  }

  /**
   * Makes later reads include the block at a position, such as that of another process.
   * @param {string} position
   */
  see(position) {
    this.#nodes.session.see(checkedPosition(position));
  }

  /**
   * A view of this client whose reads see every block that was final when they began, or fail. Before protocol 5, they
   * throw `NodeError` with code 154.
   * @returns {Client}
   */
  fresh() {
    const view = new Client(this.#nodes.nodes[0].url);
    [view.#nodes, view.#trustsChainTime, view.#isFresh] = [this.#nodes, this.#trustsChainTime, true];
    [view.#sharedReads, view.#clockCheck, view.#isStrict] = [this.#sharedReads, this.#clockCheck, this.#isStrict];
    view.#protocolCheck = this.#protocolCheck;
    return view;
  }

  /**
   * What every read asks for. `after` works even if a proxy drops the positions.
   * @param {unknown} [head]
   */
  #terms(head) {
    return { after: this.#nodes.session.newest.id, fresh: (this.#isFresh && (head ?? '') === '') || null };
  }

  /**
   * The block that a `head` stands for. Throws `NodeError` with code 161 if the chain may still get a block up to that
   * instant, and with code 138 if the node's blocks do not reach back to it.
   * @param {Dgt.Moment} moment
   * @returns {Promise<Dgt.NamedBlock>}
   */
  async blockAt(moment) {
    if ((moment ?? '') === '') throw new TypeError("expected a block's id or height, a day or an instant");
    const { data } = await this.get('/dag', { head: moment, limit: 1 });
    return reading(() => namedBlockOf(data[0]));
  }

  /** The id that the nodes report, which is read once, and again after a rollback. It is no substitute for a pin. */
  async networkId() {
    // The nodes whose id is known all have the same one.
    const [known] = this.#nodes.session.networks.values();
    return known ?? this.#nodes.run((node, limit) => this.#nodes.networkOf(node, limit));
  }

  /**
   * The chain's time in milliseconds, from which deadlines count: the clock, or 1 ms after the newest block if later.
   * Throws `BadAnswer` if that block is more than 3 days ahead.
   */
  async now() {
    const answer = await getShared(this, '/dag', { limit: 1 });
    const [ownMs, nextMs] = [Date.now(), reading(() => Number(integerOf(answer.data[0].time_ms)) + 1)];
    this.#clockCheck.note({ isChainAhead: nextMs > ownMs });
    return Math.max(ownMs, this.#believed(nextMs));
  }

  /**
   * A time is only the node's word, and what is signed with it can be posted until then.
   * @param {number} ms
   */
  #believed(ms) {
    if (this.#trustsChainTime || ms - Date.now() <= BELIEVED_AHEAD_MS) return ms;
    throw new BadAnswer(
      `the chain's time is ${Math.floor((ms - Date.now()) / 3_600_000)} hours ahead of this machine's clock. ` +
        'If this clock is right, and other nodes confirm that time, set trustChainTime',
    );
  }

  /**
   * What a transaction of a public key or an actor would do now. Throws `WouldBeRejected` if it would fail.
   * @param {string | Dgt.Actor} signer
   * @param {Dgt.Call} call
   * @returns {Promise<Dgt.Simulation>}
   */
  async simulate(signer, call) {
    return accepted(await this.#simulate(signer, call));
  }

  /** @type {(signer: string | Dgt.Actor, call: Dgt.Call) => Promise<any>} */
  async #simulate(signer, call) {
    const { family, version, payload } = checkedCall(call);
    const [key, as] = isActor(signer) ? [signer.publicKey, `${signer.member}.${signer.role}`] : [signer];
    const draft = { family, version, payload: toBase64(payload), signer: checked(key, PUBLIC_KEY) };
    const query = { ...this.#terms(), as };
    const body = { type: 'application/json', bytes: encodeJson(draft) };
    const policy = { behind: [BATCH_NOT_FOUND], sent: body.bytes.length };
    return (await this.#nodes.run((node, limit) => node.ask(limit, '/simulate', query, body), policy)).data;
  }

  /**
   * Simulates only if it does not know the contract.
   * @type {(signer: string | Dgt.Actor, call: Dgt.Call) => Promise<Declared>}
   */
  async #declareUnchecked(signer, call) {
    const [name, now] = [`${call.family} ${call.version}`, performance.now()];
    const last = this.#knownContracts.get(name);
    const known = last && now - last.since < REMEMBERED_MS && (await last.found.catch(() => {}))?.may_declare_all;
    const { since, found } = known ? last : { since: now, found: this.#simulate(signer, call) };
    this.#knownContracts.set(name, { since, found });
    const data = await found;
    // A rejected simulation has not found all the addresses.
    const { time, inputs, outputs } = data.may_declare_all === true ? reading(() => simulationOf(data)) : accepted(data);
    const timeMs = time.getTime() + Math.max(Math.floor(now - since), 0);
    return data.may_declare_all === true ? { inputs: [''], outputs: [''], timeMs } : { inputs, outputs, timeMs };
  }

  /** @type {(signer: string | Dgt.Actor, call: Dgt.Call, exact: boolean) => Promise<Declared>} */
  async #declare(signer, call, exact) {
    const { time, reads, writes, inputs, outputs } = await this.simulate(signer, call);
    return {
      inputs: exact && reads.length <= MOST_DECLARED ? reads : inputs,
      outputs: exact && writes.length <= MOST_DECLARED ? writes : outputs,
      timeMs: time.getTime(),
    };
  }

  /**
   * Simulates a transaction, declares the namespaces that it used, and signs it. It is valid for 5 minutes.
   * @param {Dgt.Signer} signer
   * @param {Dgt.Call} call
   * @param {Dgt.CallOptions} options
   */
  async prepare(signer, call, options = {}) {
    checkSigner(signer);
    const { final } = checkedOptions(options, 'exact', 'final', 'simulate');
    const { transaction } = await this.#signCall(signer, call, options);
    return signBatch(signer, [transaction], { final });
  }

  /** @type {(signer: Dgt.Signer, call: Dgt.Call, options: Dgt.CallOptions) => Promise<SignedCall>} */
  async #signCall(signer, call, { exact = false, simulate = true }) {
    if (exact && !simulate) throw new RangeError('exact needs a simulation to find the addresses');
    checkedCall(call);
    requirePin(this);
    if (call.family !== VOTING_FAMILY) await requireProtocol(this);
    const caller = isActor(signer) ? signer : signer.publicKey;
    const declared = simulate ? this.#declare(caller, call, exact) : this.#declareUnchecked(caller, call);
    const { inputs, outputs, timeMs } = await declared;
    const transaction = await signTransaction(signer, {
      ...call,
      inputs,
      outputs,
      network: await signingNetwork(this),
      nonce: `until=${this.#believed(timeMs) + CALL_VALID_MS}:${toHex(randomBytes(16))}`,
    });
    return { transaction, timeMs };
  }

  /**
   * Posts a batch, and returns when it is committed. It is safe to submit the same batch again.
   * Throws `Rejected` if a block rejected it, and `Undecided` if a node may have it. After any other `DgtError`, no
   * node has taken it in this call.
   * @param {Dgt.Batch} batch
   */
  async submit(batch) {
    await this.#post(batch, false);
  }

  /**
   * @param {Dgt.Batch} batch
   * @param {boolean} wantsReceipts
   */
  async #post(batch, wantsReceipts) {
    try {
      const commit = await post(this.#nodes, batch, wantsReceipts);
      this.#nodes.session.seeBatch(batch.id, commit);
      await confirmCopies(this, batch.private?.copyCheck);
      return commit;
    } catch (error) {
      // Its time may have been the cause.
      if (error instanceof Rejected) this.#clockCheck.forget();
      throw error;
    }
  }

  /**
   * Like `submit`, and returns what the batch's last transaction did.
   * @param {Dgt.Batch} batch
   * @returns {Promise<Dgt.Receipt>}
   */
  async commit(batch) {
    const commit = await this.#post(batch, true);
    const last = batch.transactions.length - 1;
    const [{ id }, found] = [batch.transactions[last], commit.receipts?.[last]];
    try {
      return found ? reading(() => receiptOf(found, id)) : await this.receipt(id);
    } catch (error) {
      // Any other error would invite the caller to repeat a call that has taken effect.
      throw new Undecided(batch, error, 'the batch is committed, but reading its receipt failed: ');
    }
  }

  /**
   * Returns when a batch that was posted before is committed. Throws `Rejected` or `Undecided`.
   * @param {string} batchId
   */
  async wait(batchId) {
    this.#nodes.session.seeBatch(batchId, await awaitCommit(this.#nodes, checked(batchId, ID)));
  }

  /**
   * The JSON of any route, such as `get('/blocks', { limit: 1 })`.
   * @param {string} path
   * @param {Dgt.Query} [query]
   * @returns {Promise<any>}
   */
  async get(path, query = {}) {
    // Two dots could lead to another node behind the same proxy, which must not get this one's token.
    checked(path, [/^(\/(?!(\.|%2e){2}(\/|$))[^/\\?#\s]*)+$/i, 'a path that begins with /, without a query or ..']);
    const texts = Object.entries(query).map(([name, it]) => [name, it instanceof Date ? it.toISOString() : it]);
    const all = { ...this.#terms(query.head), ...Object.fromEntries(texts) };
    // The endpoint takes any text for a fresh read.
    if (/^false$/i.test(`${all.fresh}`)) all.fresh = null;
    // These two codes also come from a node that lacks a block which another one has.
    const behind = query.head && this.#nodes.nodes.length > 1 ? [HEAD_NOT_FOUND] : [];
    if (all.after && !path.startsWith('/batches/')) behind.push(BATCH_NOT_FOUND);
    return this.#nodes.run((node, limit) => node.ask(limit, path, all), { behind });
  }

  /**
   * The pages of any list, as of one block. Each has its items in `data`.
   * @param {string} path
   * @param {Dgt.Query} [query]
   * @param {Dgt.PageOptions} [options]
   * @returns {AsyncGenerator<{ data: any[], [field: string]: any }, void>}
   */
  async *pages(path, query = {}, options = {}) {
    const { onNewer } = checkedOptions(options, 'onNewer');
    if (onNewer != null && typeof onNewer !== 'function') throw new TypeError('onNewer must be a function');
    if (onNewer) query = { ...query, resumable: 'true' };
    const starts = new Set([undefined, query.start]);
    // A list must begin at the block that its caller has named.
    let mayMove = query.head == null;
    for (let emptyPages = 0, wastedMs = 0; ; mayMove = true) {
      const began = performance.now();
      /** @type {any} */
      const page = await (onNewer && mayMove ? this.#pageOrNewer(path, query, onNewer) : this.get(path, query));
      const tookMs = performance.now() - began;
      const [link, count] = reading(() => [page.paging?.next, listOf(page.data, it => it).length]);
      yield page;
      if (!link) return;
      emptyPages = count ? 0 : emptyPages + 1;
      wastedMs = count ? 0 : wastedMs + (tookMs < SEARCH_MS ? tookMs : 0);
      // Only the link's query is used. Its host may be wrong behind a proxy, or down by now.
      query = reading(() => Object.fromEntries(new URLSearchParams(link.slice(link.indexOf('?')))));
      const isStuck = starts.has(query.start) || emptyPages >= EMPTY_PAGES || wastedMs > this.#nodes.timeoutMs;
      if (isStuck) throw new BadAnswer(`the pages of ${path} do not advance`);
      starts.add(query.start);
    }
  }

  /** @type {(path: string, query: Dgt.Query, onNewer: () => void) => Promise<unknown>} */
  async #pageOrNewer(path, query, onNewer) {
    for (let attempt = 0; attempt < NEWER_ATTEMPTS; attempt++) {
      try {
        return await this.get(path, query);
      } catch (error) {
        if (!hasCode(error, STATE_NOT_KEPT)) throw error;
      }
      const { head, ...unpinned } = query;
      if (head) onNewer();
      query = unpinned;
    }
    return this.get(path, query);
  }

  /**
   * The value at an address, or null. `head` is the id of a past block.
   * @param {string} address
   * @param {{ head?: Dgt.Moment }} options
   * @returns {Promise<Dgt.Bytes | null>}
   */
  async state(address, options = {}) {
    const { head } = checkedOptions(options, 'head');
    try {
      const { data } = await this.get(`/state/${checked(address, ADDRESS)}`, { head });
      return reading(() => fromBase64(data));
    } catch (error) {
      if (hasCode(error, STATE_NOT_FOUND)) return null;
      throw error;
    }
  }

  /**
   * What a committed transaction did.
   * @param {string} transactionId
   */
  async receipt(transactionId) {
    const { data } = await this.get('/receipts', { id: checked(transactionId, ID) });
    return reading(() => receiptOf(data[0], transactionId));
  }

  /**
   * Like `query`, but the values are those of a container's rows: a bigint for an integer, a `Date`, bytes, and the text
   * of a decimal, also for a quotient.
   * @param {string} sql
   * @param {(Dgt.Value | Dgt.Value[])[]} [parameters]
   * @param {Dgt.PrivateOptions} [options]
   * @returns {Promise<Omit<Dgt.QueryResult, 'rows'> & { rows: Dgt.Value[][] }>}
   */
  async queryConverted(sql, parameters = [], options = {}) {
    const result = await this.query(sql, parameters, options);
    const { types, rows } = result;
    return { ...result, rows: reading(() => rows.map(row => row.map((cell, at) => fromResult(types[at], cell)))) };
  }

  /**
   * Runs a SELECT on the containers, with a parameter for each `?`.
   * @param {string} sql
   * @param {(Dgt.Value | Dgt.Value[])[]} [parameters]
   * @param {Dgt.PrivateOptions} [options]
   */
  async query(sql, parameters = [], options = {}) {
    checkedOptions(options, 'private', 'complete');
    const { values, types } = encodeParameters(parameters);
    const body = { type: 'application/json', bytes: encodeJson({ sql, parameters: values }) };
    const terms = this.#terms();
    /** @type {(node: Endpoint, limit: import('./limit.js').Limit) => Promise<Dgt.QueryResult>} */
    const attempt = async (node, limit) => {
      const answer = await node.ask(limit, '/query', { ...terms, ...privateQuery(options), types }, body);
      return reading(() => resultOf(answer));
    };
    return this.#nodes.run(attempt, { behind: [BATCH_NOT_FOUND], isSlow: true });
  }

  /**
   * The members, users and contracts behind these public keys or accounts. Those without a name are left out. A former
   * user keeps its name, so look at `kind` before you rely on one. An account has the name of the key from which it is
   * derived, whoever its owners are.
   * @param {string[]} keys
   */
  async names(keys) {
    const wanted = [...new Set(keys.map(it => checked(it, KEY_OR_ACCOUNT)))];
    /** @type {Map<string, Dgt.KeyName>} */
    const names = new Map();
    while (wanted.length) {
      const asked = wanted.slice(0, this.#keysInRequest);
      try {
        const { data } = await this.get('/names', { key: asked.join() });
        reading(() => listOf(data, it => names.set(it.key, nameOf(it))));
        wanted.splice(0, asked.length);
      } catch (error) {
        const isTooLong = error instanceof NodeError && TOO_LARGE.includes(error.status) && asked.length > 1;
        if (!isTooLong) throw error;
        this.#keysInRequest = asked.length >> 1;
      }
    }
    return names;
  }

  /**
   * The events of these types, such as 'contract/token/*', block by block, each once and in order. The first item only
   * confirms the starting point, unless that is block 0. It never ends by itself, but throws `NodeError` with code 149
   * if the position was undone and 138 if it was pruned, or `Unavailable` when no node has served it in time.
   * @param {string | Dgt.Selector | (string | Dgt.Selector)[]} select
   * @param {Dgt.SubscribeOptions} options
   */
  subscribe(select, options = {}) {
    const { after, from, signal } = checkedOptions(options, 'after', 'from', 'signal');
    const query = {
      select: selectionOf([select].flat()),
      position: after === undefined ? undefined : checkedPosition(after),
      from: from === undefined ? undefined : checkedInteger(from),
    };
    return follow(this.#nodes, query, signal);
  }
}

/** @type {(data: any) => Dgt.Simulation} */
function accepted(data) {
  const reason = reading(() => data.rejection && [data.rejection.message, data.rejection.detail].filter(Boolean));
  if (!reason) return reading(() => simulationOf(data));
  const isForbidden = data.rejection.reason === SIGNER_NOT_PERMITTED;
  throw new WouldBeRejected(reason.join(': '), isForbidden, data.rejection.rejection_code);
}
