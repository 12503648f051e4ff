// Bounds the requests that a client has under way at one node, and so its connections.

import { Unsent } from './failures.js';
import { unlessAborted } from './limit.js';

/** @typedef {import('./limit.js').Limit} Limit */
/** @typedef {{ begin?: () => void }} Turn */

/** A fair semaphore. Time in its queue does not count against a call while the requests ahead succeed. */
export class Lane {
  #width;
  /** @type {Set<Turn>} */
  #holders = new Set();
  /** @type {Set<Turn>} */
  #queue = new Set();
  #succeededAt = 0;

  /** @param {number} width */
  constructor(width) {
    this.#width = width;
  }

  /** Below 1, a request would leave at once. */
  get load() {
    return (this.#holders.size + this.#queue.size) / this.#width;
  }

  /**
   * @template T
   * @param {Limit} limit
   * @param {() => Promise<T>} request
   */
  async inTurn(limit, request) {
    /** @type {Turn} */
    const turn = {};
    try {
      (this.load < 1 ? this.#holders : this.#queue).add(turn);
      if (this.#queue.has(turn)) {
        const begun = new Promise(resolve => (turn.begin = () => resolve(undefined)));
        if (!(await this.waitFor(begun, limit))) {
          throw new Unsent(`timed out behind ${this.#width} requests without an answer`);
        }
      }
      const answer = await request();
      this.#succeededAt = performance.now();
      return answer;
    } finally {
      this.#queue.delete(turn);
      const [next] = this.#queue;
      if (this.#holders.delete(turn) && next) {
        this.#queue.delete(next);
        this.#holders.add(next);
        next.begin?.();
      }
    }
  }

  /**
   * Whether the promise has settled in time. Only the time since the lane's last success counts.
   * @type {(promise: Promise<unknown>, limit: Limit) => Promise<boolean>}
   */
  async waitFor(promise, limit) {
    let countedFrom = performance.now();
    let [end, timer] = [countedFrom + limit.left(), 0];
    const left = () => {
      const refundMs = Math.max(this.#succeededAt - countedFrom, 0);
      countedFrom += refundMs;
      end += refundMs;
      limit.call?.postpone(refundMs);
      return end - performance.now();
    };
    const watch = () => void (left() > 0 ? (timer = setTimeout(watch, left())) : limit.abort());
    limit.set(Infinity);
    watch();
    await unlessAborted(promise, limit.signal).catch(() => {});
    clearTimeout(timer);
    limit.set(left());
    return !limit.signal.aborted;
  }
}
