// Request coalescing: sends the batches that are committed at the same time in one request.
//
// A batch leaves at once unless other callers are expected: those whose post is under way at its node, and those that
// have just got their verdicts. Then it waits for them briefly, and leaves with all that have come. It does not wait
// for an earlier post's verdict, or each call would take two commits.
//
// Each caller learns what a post of its own would have told it, so failover and verdicts work as without gathering. If
// a proxy does not pass a list, the next ones are at most half as large.

import { concat } from './core/codec/bytes.js';
import { NodeError, Passing, messageOf, reading } from './errors.js';
import { Reset, TooLarge, mayHaveArrived, refusalIn } from './failures.js';

/** @typedef {import('./limit.js').Limit} Limit */
/** @typedef {{ contents: Uint8Array[], size: number, began: number, leave: () => void, answer: Promise<any> }} List */

/** How long a list waits for other callers, and how long after their verdicts these are expected back. */
const LINGER_MS = 15;
/**
 * With so many posts under way, or no free connection, a list waits for one of them to end, but at most this long. A
 * browser has six connections to a node.
 */
const [MANY_POSTS, LONGEST_WAIT_MS] = [5, 250];
/** How long an undecided batch can hold up the verdicts of the others. */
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
  /** The callers that have got their verdicts and have not come back, and until when they are expected. */
  #released = { callers: 0, until: 0 };
  #sizeLimit = new SizeLimit();
  /** @type {List | undefined} */
  #open;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;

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
    this.#released.callers = Math.max(this.#released.callers - 1, 0);
    this.#schedule();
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
      leave = () => {
        clearTimeout(this.#timer);
        this.#open = undefined;
        this.#underWay++;
        resolve(this.#sendList(limit, query, list).finally(() => this.#endPost(list.contents.length)));
      };
    });
    /** @type {List} */
    const list = { contents: [], size: 0, began: performance.now(), leave, answer };
    return list;
  }

  /** Lets the open list leave now, or sets the time at which it will. */
  #schedule() {
    const list = this.#open;
    if (!list) return;
    const waitMs = this.#departureOf(list) - performance.now();
    clearTimeout(this.#timer);
    if (waitMs > 0 && list.contents.length < MOST_BATCHES) this.#timer = setTimeout(list.leave, waitMs);
    else list.leave();
  }

  /** @param {List} list */
  #departureOf({ began }) {
    const hasRoom = this.#underWay < MANY_POSTS && this.#node.lanes.hasRoom(this.#node.lanes.posts);
    if (this.#underWay) return began + (hasRoom ? LINGER_MS : LONGEST_WAIT_MS);
    return this.#released.callers ? Math.min(began + LINGER_MS, this.#released.until) : began;
  }

  /** @param {number} callers */
  #endPost(callers) {
    const now = performance.now();
    const earlier = now < this.#released.until ? this.#released.callers : 0;
    this.#released = { callers: callers + earlier, until: now + LINGER_MS };
    this.#underWay--;
    this.#schedule();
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
