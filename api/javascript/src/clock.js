// Remembers that this machine's clock was the chain's time, so that a busy program need not ask before each write.
//
// A chain that is ahead is never remembered. An estimate of its time could be later than what a cancellation then
// reads, and a cancellation voids only what was signed earlier.

/** Short, so that a chain which jumps ahead is noticed about as soon as by asking each time. */
const REMEMBERED_MS = 1000;

export class ClockCheck {
  #validUntil = -Infinity;

  get isValid() {
    return performance.now() < this.#validUntil;
  }

  /** @param {{ isChainAhead: boolean }} found */
  note({ isChainAhead }) {
    this.#validUntil = isChainAhead ? -Infinity : performance.now() + REMEMBERED_MS;
  }

  forget() {
    this.#validUntil = -Infinity;
  }
}
