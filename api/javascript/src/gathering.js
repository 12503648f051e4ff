// Sends the batches that are committed at the same time in one request.
//
// A batch leaves at once unless a post is under way at its node. Then it waits for the end of that post, but never
// long, and leaves with all that have come meanwhile. Each caller learns what a post of its own would have told it, so
// failover and verdicts work as without gathering.

import { concat } from './core/codec/bytes.js';
import { NodeError, Passing, reading } from './errors.js';

/** @typedef {import('./core/rest.js').TimeLimit} TimeLimit */
/** @typedef {{ contents: Uint8Array[], leave: () => void, answer: Promise<any> }} List */

/** How long a slow post can hold up the next one, and an undecided batch the verdicts of the others. */
const [LONGEST_WAIT_MS, VERDICT_SECONDS] = [250, 2];
const MOST_BATCHES = 100;
/** A larger batch gains nothing, and would slow the others down. */
const BATCH_BYTES = 8192;

/** The posts to one node. */
export class Gathering {
  #node;
  #underWay = 0;
  /** @type {List | undefined} */
  #open;

  /** @param {import('./endpoint.js').Endpoint} node */
  constructor(node) {
    this.#node = node;
  }

  /**
   * Posts an encoded batch, and returns its status if it is decided.
   * @type {(limit: TimeLimit, query: { verdict: number, receipts: true | null }, bytes: Uint8Array) => Promise<any>}
   */
  async post(limit, query, bytes) {
    const alone = async () => (await this.#send(limit, query, [bytes])).data?.[0];
    // A caller that is nearly out of time would end the request for all.
    if (bytes.length > BATCH_BYTES || limit.left() < 1000 * (VERDICT_SECONDS + 1)) return alone();
    const list = (this.#open ??= this.#begin(limit, query.verdict));
    const place = list.contents.push(bytes) - 1;
    if (!this.#underWay || list.contents.length >= MOST_BATCHES) list.leave();
    const timedOut = new Promise((_, reject) => {
      limit.signal.addEventListener('abort', () => reject(new Passing('timed out')));
    });
    try {
      const answer = await Promise.race([list.answer, timedOut]);
      const status = reading(() => answer.data?.[place]);
      return status?.status === 'PENDING' ? undefined : status;
    } catch (error) {
      // The node takes all or none, so another batch may be the cause.
      const isRefusal = error instanceof NodeError ? error.code !== null : error instanceof Passing && error.status === 429;
      if (isRefusal && list.contents.length > 1) return alone();
      throw error;
    }
  }

  /** @type {(limit: TimeLimit, verdict: number) => List} */
  #begin(limit, verdict) {
    const query = { verdict: Math.min(verdict, VERDICT_SECONDS), receipts: true };
    /** @type {Uint8Array[]} */
    const contents = [];
    let leave = () => {};
    const answer = new Promise(resolve => {
      const timer = setTimeout(() => leave(), LONGEST_WAIT_MS);
      leave = () => {
        clearTimeout(timer);
        this.#open = undefined;
        this.#underWay++;
        resolve(this.#send(limit, query, contents).finally(() => --this.#underWay || this.#open?.leave()));
      };
    });
    return { contents, leave, answer };
  }

  /** @type {(limit: TimeLimit, query: Dgt.Query, contents: Uint8Array[]) => Promise<any>} */
  #send(limit, query, contents) {
    return this.#node.ask(limit, '/batches', query, { type: 'application/octet-stream', bytes: concat(...contents) });
  }
}
