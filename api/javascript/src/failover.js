// Tries the nodes of one network in turn, until one of them serves a request.

import { BYTES_PER_MS, TimeLimit } from './core/rest.js';
import { BadAnswer, DENIALS, NodeError, Passing, Unavailable, hasCode, messageOf, reading } from './errors.js';
import { NETWORK, checked } from './forms.js';

/** @typedef {import('./endpoint.js').Endpoint} Endpoint */
/**
 * @typedef {object} Policy
 * @property {number[]} [behind] The codes of errors that a node also gives because it lacks a block.
 * @property {boolean} [isSlow] One attempt may take all the time, while its node answers probes. Otherwise it gets a
 * share, so that a silent node leaves some for the others.
 * @property {number} [sent] The bytes to send, whose time is added.
 * @property {boolean} [namesNetwork] The request lets the node check its network.
 * @property {AbortSignal} [signal]
 */

const FIRST_PAUSE_MS = 100;
const LONGEST_PAUSE_MS = 2000;
const TIMEOUT_MS = 60_000;
/** A node that keeps a query waiting is probed after this long, and has as long to answer. */
const PROBE_MS = 2000;
const MISSED_PROBES = 2;

/** @type {(ms: number, signal?: AbortSignal) => Promise<void>} */
export async function pause(ms, signal = undefined) {
  if (ms > 0) {
    const limit = new TimeLimit(ms, signal);
    await new Promise(resume => limit.signal.addEventListener('abort', resume));
    limit.end();
  }
  signal?.throwIfAborted();
}

/**
 * Ends an attempt whose node has stopped answering. It throws when the attempt has ended otherwise.
 * @type {(node: Endpoint, limit: TimeLimit) => Promise<void>}
 */
async function probe(node, limit) {
  for (let misses = 0; misses < MISSED_PROBES; ) {
    await pause(PROBE_MS, limit.signal);
    misses = (await node.isAlive(PROBE_MS, limit.signal)) ? 0 : misses + 1;
  }
  limit.abort();
}

/** Stays with a node until it fails. */
export class Failover {
  #current = 0;
  #isFirm;

  /**
   * @param {Endpoint[]} nodes
   * @param {import('./session.js').Session} session
   * @param {number} [timeoutMs] Without one, transfers that move add to the default.
   */
  constructor(nodes, session, timeoutMs) {
    this.nodes = nodes;
    this.session = session;
    this.timeoutMs = Number(timeoutMs ?? TIMEOUT_MS);
    this.#isFirm = timeoutMs !== undefined;
  }

  /**
   * Repeats `attempt` while it throws `Passing`.
   * @template T
   * @param {(node: Endpoint, limit: TimeLimit) => Promise<T>} attempt
   * @param {Policy} policy
   * @returns {Promise<T>}
   */
  async run(attempt, { behind = [], isSlow, sent = 0, namesNetwork, signal } = {}) {
    const { nodes, timeoutMs } = this;
    const [least, sendingMs] = [timeoutMs / (isSlow ? 1 : Math.min(nodes.length, 3)), sent / BYTES_PER_MS];
    const end = performance.now() + timeoutMs + (this.#isFirm ? 0 : sendingMs);
    const share = least + Math.min(sendingMs, this.#isFirm ? (timeoutMs - least) / 2 : Infinity);
    const order = [...nodes.slice(this.#current), ...nodes.slice(0, this.#current)];
    const turns = order.map(node => ({ node, readyAt: 0, pauseMs: FIRST_PAUSE_MS, failure: '' }));
    for (;;) {
      const turn = turns.reduce((first, other) => (other.readyAt < first.readyAt ? other : first));
      const { node, readyAt } = turn;
      if (Math.max(readyAt, performance.now()) >= end) {
        const failures = turns.filter(it => it.failure).map(it => `${it.node.url}: ${it.failure}`);
        throw new Unavailable(`no success within ${timeoutMs / 1000} s: ${failures.join('; ')}`);
      }
      await pause(readyAt - performance.now(), signal);
      this.#current = nodes.indexOf(node);
      const whole = new TimeLimit(this.#isFirm ? end - performance.now() : Infinity, signal);
      const limit = new TimeLimit(Math.min(end - performance.now(), share), whole.signal);
      if (isSlow && nodes.length > 1) probe(node, limit).catch(() => {});
      try {
        if (!namesNetwork) await this.networkOf(node, limit);
        return await attempt(node, limit);
      } catch (error) {
        signal?.throwIfAborted();
        const isPassing = error instanceof Passing || hasCode(error, ...behind);
        const isNoNode = error instanceof BadAnswer || (error instanceof NodeError && error.code === null);
        const isDenied = error instanceof NodeError && DENIALS.includes(error.status);
        if (isPassing || isNoNode || isDenied) this.leave(node);
        if (!isPassing) throw error;
        // An attempt that the deadline cut short says less than the one before it.
        if (!turn.failure || performance.now() < end - 1) turn.failure = messageOf(error);
        const asked = error instanceof Passing ? error.pauseMs : 0;
        turn.readyAt = performance.now() + Math.max(asked, (turn.pauseMs * (1 + Math.random())) / 2);
        turn.pauseMs = Math.min(2 * turn.pauseMs, LONGEST_PAUSE_MS);
      } finally {
        limit.end();
        whole.end();
      }
    }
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
   * @type {(node: Endpoint, limit: TimeLimit) => Promise<string>}
   */
  async networkOf(node, limit) {
    const { networks } = this.session;
    const known = networks.get(node.url);
    if (known) return known;
    const status = await node.askApart(limit, '/status');
    const network = reading(() => checked(status.data.node.network_id, NETWORK));
    for (const [other, theirs] of networks) {
      if (theirs !== network) throw new BadAnswer(`${node.url} and ${other} belong to different networks`);
    }
    networks.set(node.url, network);
    return network;
  }
}
