// The time that a call has, and each of its attempts.

import { BYTES_PER_MS, TimeLimit } from './core/rest.js';

/** The end of a call, which its attempts postpone. */
export class Deadline {
  #ms;
  #end;
  #furthest = 0;

  /** @param {number} ms */
  constructor(ms) {
    this.#ms = ms;
    this.#end = performance.now() + ms;
  }

  left() {
    return this.#end - performance.now();
  }

  /** @param {number} ms */
  postpone(ms) {
    this.#end += ms;
  }

  /**
   * Adds time for the bytes that an attempt has moved so far. Only the attempt that got furthest counts, or repeats
   * could keep a call alive for ever.
   * @param {number} bytes
   */
  countMoved(bytes) {
    if (bytes <= this.#furthest) return;
    this.postpone(Math.min((bytes - this.#furthest) / BYTES_PER_MS, Math.max(this.#ms - this.left(), 0)));
    this.#furthest = bytes;
  }
}

/** The time of one attempt at one node, with the rules for its requests, and what their answers have shown. */
export class Limit extends TimeLimit {
  /** How long a request may go unanswered before its connection is taken for dead. */
  silenceMs = Infinity;
  /** Whether a post of batches may be given up then. That happens once in a call, since the node may only be slow. */
  mayGiveUp = true;
  /** Whether the node must show that it lives while an answer is due. */
  isProbed = false;
  /** Whether the last answer said that the node is not ready. */
  isUnready = false;
  /** @type {Deadline | undefined} */
  call;
  #moved = 0;

  /** @param {number} bytes Sent bytes count, too. */
  received(bytes) {
    super.received(bytes);
    this.call?.countMoved((this.#moved += bytes));
  }
}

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
 * Rejects as soon as the signal aborts.
 * @type {<T>(promise: T | Promise<T>, signal: AbortSignal) => Promise<T>}
 */
export function unlessAborted(promise, signal) {
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal.reason);
    signal.addEventListener('abort', abort);
    if (signal.aborted) abort();
    Promise.resolve(promise)
      .then(resolve, reject)
      .finally(() => signal.removeEventListener('abort', abort));
  });
}
