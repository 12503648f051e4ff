// Tries the nodes of one network in turn, until one of them serves a request.

import { BYTES_PER_MS } from './core/rest.js';
import {
  BadAnswer,
  DENIALS,
  NodeError,
  OtherNetwork,
  Passing,
  Unavailable,
  hasCode,
  messageOf,
  reading,
} from './errors.js';
import { Silent, TooLarge } from './failures.js';
import { NETWORK, checked } from './forms.js';
import { Deadline, Limit, pause } from './limit.js';

/** @typedef {import('./endpoint.js').Endpoint} Endpoint */
/**
 * @typedef {object} Policy
 * @property {number[]} [behind] The codes of errors that a node also gives because it lacks a block.
 * @property {boolean} [isRead] It is repeated if its node is not ready, and another one is. That is the default.
 * @property {boolean} [isSlow] One attempt may take all the time, while its node answers probes. Otherwise it gets a
 * share, so that a silent node leaves some for the others.
 * @property {number} [sent] The size of the body.
 * @property {boolean} [namesNetwork] The request lets the node check its network.
 * @property {AbortSignal} [signal]
 */

const FIRST_PAUSE_MS = 100;
const LONGEST_PAUSE_MS = 2000;
const TIMEOUT_MS = 60_000;
/** After this long without an answer, or a quarter of a shorter timeout, a connection is taken for dead. */
const SILENCE_MS = 10_000;
/** How long a node has to say that it is ready, and how long the client does not ask again if none was. */
const [READY_MS, NONE_READY_MS] = [1000, 10_000];

/**
 * Whether an error says nothing about what was asked. Each node has its own proxy, tokens and roles.
 * @type {(error: unknown) => boolean}
 */
const isAboutTheNode = error =>
  error instanceof BadAnswer || (error instanceof NodeError && (error.code === null || DENIALS.includes(error.status)));

/** Stays with a node until it fails, or says that it is not ready. */
export class Failover {
  #current = 0;
  #isFirm;
  /**
   * The last search for a ready node, and until when it holds.
   * @type {{ found: Promise<Endpoint | undefined>, node?: Endpoint, until: number } | undefined}
   */
  #search;
  /**
   * The requests for a node's network that are under way.
   * @type {Map<Endpoint, Promise<string>>}
   */
  #askedNetworks = new Map();

  /**
   * @param {Endpoint[]} nodes
   * @param {import('./session.js').Session} session
   * @param {number} [timeoutMs] Without one, a large body gets its time in advance: a replica answers only after
   * passing it on.
   */
  constructor(nodes, session, timeoutMs) {
    this.nodes = nodes;
    this.session = session;
    this.timeoutMs = Number(timeoutMs ?? TIMEOUT_MS);
    this.silenceMs = Math.min(SILENCE_MS, this.timeoutMs / 4);
    this.#isFirm = timeoutMs !== undefined;
  }

  /**
   * Repeats `attempt` while it throws `Passing`.
   * @template T
   * @param {(node: Endpoint, limit: Limit) => Promise<T>} attempt
   * @param {Policy} policy
   * @returns {Promise<T>}
   */
  async run(attempt, { behind = [], isRead = true, isSlow = false, sent = 0, namesNetwork, signal } = {}) {
    const { nodes, timeoutMs } = this;
    const [least, sendingMs] = [timeoutMs / (isSlow ? 1 : Math.min(nodes.length, 3)), sent / BYTES_PER_MS];
    const deadline = new Deadline(timeoutMs);
    deadline.postpone(this.#isFirm ? 0 : sendingMs);
    const share = least + Math.min(sendingMs, this.#isFirm ? (timeoutMs - least) / 2 : Infinity);
    // A post that the deadline cuts short leaves the outcome open, so none begins at the last moment.
    const reserveMs = sent ? Math.min(timeoutMs / 8, 1000) : 0;
    const order = [...nodes.slice(this.#current), ...nodes.slice(0, this.#current)];
    const turns = order.map(node => ({ node, readyAt: 0, pauseMs: FIRST_PAUSE_MS, failure: '' }));
    /** @type {Set<Endpoint>} */
    const silent = new Set();

    /** @type {(node: Endpoint, mayMove: boolean) => Promise<T>} */
    const ask = async (node, mayMove) => {
      const limit = new Limit(Math.min(deadline.left(), share), signal);
      limit.call = deadline;
      limit.silenceMs = this.silenceMs;
      limit.mayGiveUp = !silent.has(node);
      limit.isProbed = isSlow && nodes.length > 1;
      const asking = async () => {
        if (!namesNetwork || this.session.pinnedNetwork) await this.networkOf(node, limit);
        return attempt(node, limit);
      };
      const answer = asking().finally(() => limit.end());
      // An error such as "not found" may be as outdated as a success.
      await answer.catch(error => error instanceof NodeError || Promise.reject(error));
      const other = mayMove && (await this.moveIfUnready(node, limit));
      if (!other || !isRead) return answer;
      return ask(other, false).catch(error => {
        if (signal?.aborted || !(error instanceof Passing || isAboutTheNode(error))) throw error;
        this.#returnTo(node);
        return answer;
      });
    };

    for (;;) {
      const turn = turns.reduce((first, other) => (other.readyAt < first.readyAt ? other : first));
      const { node, readyAt } = turn;
      if (Math.max(readyAt - performance.now(), 0) + reserveMs >= deadline.left()) {
        const failures = turns.filter(it => it.failure).map(it => `${it.node.url}: ${it.failure}`);
        throw new Unavailable(`no success within ${timeoutMs / 1000} s: ${failures.join('; ')}`);
      }
      await pause(readyAt - performance.now(), signal);
      this.#current = nodes.indexOf(node);
      try {
        return await ask(node, true);
      } catch (error) {
        signal?.throwIfAborted();
        // An attempt that the deadline cut short says less than the one before it.
        if (!turn.failure || deadline.left() > 1) turn.failure = messageOf(error);
        if (error instanceof TooLarge) continue;
        if (error instanceof OtherNetwork) {
          turn.readyAt = Infinity;
          if (turns.some(other => other.readyAt < Infinity)) continue;
        }
        // That says nothing about the node, unless it happens again.
        if (error instanceof Silent && !silent.has(node)) {
          silent.add(node);
          continue;
        }
        const isPassing = error instanceof Passing || hasCode(error, ...behind);
        if (isPassing || isAboutTheNode(error)) this.leave(node);
        if (!isPassing) throw error;
        const asked = error instanceof Passing ? error.pauseMs : 0;
        turn.readyAt = performance.now() + Math.max(asked, (turn.pauseMs * (1 + Math.random())) / 2);
        turn.pauseMs = Math.min(2 * turn.pauseMs, LONGEST_PAUSE_MS);
      }
    }
  }

  /**
   * The ready node to which the client has moved, if the attempt's last answer said that `node` is not. Calls that
   * learn it at the same time share one search.
   * @type {(node: Endpoint, limit: Limit) => Promise<Endpoint | undefined>}
   */
  async moveIfUnready(node, limit) {
    if (!limit.isUnready) return undefined;
    if (!this.#search || performance.now() >= this.#search.until || this.#search.node === node) {
      this.#search = { found: this.#findReady(node), until: Infinity };
    }
    const search = this.#search;
    search.node = await search.found;
    search.until = Math.min(search.until, performance.now() + (search.node ? READY_MS : NONE_READY_MS));
    if (search.node) this.#current = this.nodes.indexOf(search.node);
    return search.node;
  }

  /**
   * Pauses the search, as if it had found nothing.
   * @param {Endpoint} unready
   */
  #returnTo(unready) {
    this.#search = { found: Promise.resolve(undefined), until: performance.now() + NONE_READY_MS };
    this.#current = this.nodes.indexOf(unready);
  }

  /** @type {(unready: Endpoint) => Promise<Endpoint | undefined>} */
  async #findReady(unready) {
    const at = this.nodes.indexOf(unready);
    for (const node of [...this.nodes.slice(at + 1), ...this.nodes.slice(0, at)]) {
      const limit = new Limit(READY_MS);
      limit.silenceMs = READY_MS / 2;
      try {
        await node.open(limit, '/readyz', {});
        // It must also belong to this network, and accept this client.
        limit.set(READY_MS);
        await this.networkOf(node, limit);
        return node;
      } catch {
        // The next one may be ready.
      } finally {
        limit.end();
      }
    }
    return undefined;
  }

  /**
   * Makes the next request begin with the node after this one.
   * @param {Endpoint} node
   */
  leave(node) {
    this.#current = (this.nodes.indexOf(node) + 1) % this.nodes.length;
  }

  /**
   * The id of a node's network. A node of another network than the others would give wrong answers.
   * @type {(node: Endpoint, limit: Limit) => Promise<string>}
   */
  async networkOf(node, limit) {
    // Calls that begin together ask once. If that fails, each asks within its own time.
    const asked = this.#askedNetworks.get(node);
    if (asked) await node.lanes.reads.waitFor(asked, limit);
    const known = this.session.networks.get(node.url);
    if (known) return known;
    const asking = this.#askNetwork(node, limit);
    this.#askedNetworks.set(node, asking);
    return asking.finally(() => this.#askedNetworks.delete(node));
  }

  /** @type {(node: Endpoint, limit: Limit) => Promise<string>} */
  async #askNetwork(node, limit) {
    const { networks } = this.session;
    const status = await node.askApart(limit, '/status');
    const network = reading(() => checked(status.data.node.network_id, NETWORK));
    this.session.checkNetwork(node.url, network);
    for (const [other, theirs] of networks) {
      if (theirs !== network) throw new BadAnswer(`${node.url} and ${other} belong to different networks`);
    }
    networks.set(node.url, network);
    this.session.keptNetwork ??= network;
    return network;
  }
}
