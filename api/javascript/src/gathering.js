// Request coalescing: sends the batches that are committed at the same time in one request.
//
// A batch leaves at once unless a post is under way at its node. Then it waits for the end of that post, but never
// long, and leaves with all that have come meanwhile. Each caller learns what a post of its own would have told it, so
// failover and verdicts work as without gathering. If a proxy does not pass a list, the next ones are at most half as
// large.

import { concat } from './core/codec/bytes.js';
import { NodeError, Passing, messageOf, reading } from './errors.js';
import { Reset, TooLarge, mayHaveArrived, refusalIn } from './failures.js';

/** @typedef {import('./limit.js').Limit} Limit */
/** @typedef {{ contents: Uint8Array[], size: number, leave: () => void, answer: Promise<any> }} List */

/** How long a slow post can hold up the next one, and an undecided batch the verdicts of the others. */
const LONGEST_WAIT_MS = 250;
export const SHARED_VERDICT_SECONDS = 2;
const MOST_BATCHES = 100;
/** A larger batch gains nothing, and would slow the others down. */
const BATCH_BYTES = 8192;
/** A limit may be raised, or may have been something else. */
const LIMIT_KEPT_MS = 600_000;

/** What the way to a node has shown about the size of lists. */
class SizeLimit {
  #bytes = 0;
  #until = 0;
  /**
   * The size of a list that was reset, until one as large has passed.
   * @type {number | undefined}
   */
  #suspect;

  get mostBytes() {
    return performance.now() < this.#until ? this.#bytes : Infinity;
  }

  /** @param {number} size */
  noteSuccess(size) {
    if (size >= (this.#suspect ?? 0)) this.#suspect = undefined;
  }

  /**
   * Proxies refuse a size with 413, but also with 400 or 403, or by a reset. One reset may have any cause.
   * @type {(failure: unknown, size: number) => boolean}
   */
  shrinksAfter(failure, size) {
    if (failure instanceof Reset && this.#suspect === undefined) {
      this.#suspect = size;
      return false;
    }
    const isRefused = failure instanceof NodeError && (failure.code === null || failure.status === 413);
    if (!isRefused && !(failure instanceof Reset)) return false;
    this.#bytes = Math.min(this.mostBytes, size / 2);
    this.#until = performance.now() + LIMIT_KEPT_MS;
    return true;
  }
}

/** The posts to one node. */
export class Gathering {
  #node;
  #underWay = 0;
  #sizeLimit = new SizeLimit();
  /** @type {List | undefined} */
  #open;

  /** @param {import('./endpoint.js').Endpoint} node */
  constructor(node) {
    this.#node = node;
  }

  /**
   * Posts an encoded batch, and returns its status if it is decided.
   * @type {(limit: Limit, query: { verdict: number, receipts: true | null }, bytes: Uint8Array) => Promise<any>}
   */
  async post(limit, query, bytes) {
    const alone = async () => (await this.#send(limit, query, [bytes])).data?.[0];
    // A caller that is nearly out of time would end the request for all.
    const isHurried = limit.left() < 1000 * (SHARED_VERDICT_SECONDS + 1);
    if (bytes.length > BATCH_BYTES || isHurried || !limit.mayGiveUp) return alone();
    if (this.#open && this.#open.size + bytes.length > this.#sizeLimit.mostBytes) this.#open.leave();
    const list = (this.#open ??= this.#begin(limit, query.verdict));
    const place = list.contents.push(bytes) - 1;
    list.size += bytes.length;
    if (!this.#underWay || list.contents.length >= MOST_BATCHES) list.leave();
    // The request has the time of the first caller.
    if (place && !(await this.#node.lanes.posts.waitFor(list.answer, limit))) throw new Passing('timed out');
    try {
      const answer = await list.answer;
      const status = reading(() => answer.data?.[place]);
      return status?.status === 'PENDING' ? undefined : status;
    } catch (error) {
      // The node takes all or none, so another batch may be the cause.
      const isRefusal = (refusalIn(error)?.status ?? Infinity) < 500 && !mayHaveArrived(error);
      if (isRefusal && list.contents.length > 1) return alone();
      throw error;
    }
  }

  /** @type {(limit: Limit, verdict: number) => List} */
  #begin(limit, verdict) {
    const query = { verdict: Math.min(verdict, SHARED_VERDICT_SECONDS), receipts: true };
    let leave = () => {};
    const answer = new Promise(resolve => {
      const timer = setTimeout(() => leave(), LONGEST_WAIT_MS);
      leave = () => {
        clearTimeout(timer);
        this.#open = undefined;
        this.#underWay++;
        resolve(this.#sendList(limit, query, list).finally(() => --this.#underWay || this.#open?.leave()));
      };
    });
    /** @type {List} */
    const list = { contents: [], size: 0, leave, answer };
    return list;
  }

  /** @type {(limit: Limit, query: Dgt.Query, list: List) => Promise<any>} */
  async #sendList(limit, query, { contents, size }) {
    try {
      const answer = await this.#send(limit, query, contents);
      this.#sizeLimit.noteSuccess(size);
      return answer;
    } catch (error) {
      const isTooLarge = contents.length > 1 && this.#sizeLimit.shrinksAfter(error, size) && mayHaveArrived(error);
      throw isTooLarge ? new TooLarge(messageOf(error)) : error;
    }
  }

  /** @type {(limit: Limit, query: Dgt.Query, contents: Uint8Array[]) => Promise<any>} */
  #send(limit, query, contents) {
    return this.#node.ask(limit, '/batches', query, { type: 'application/octet-stream', bytes: concat(...contents) });
  }
}
