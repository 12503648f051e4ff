// Request coalescing for reads: calls that need the same answer at the same time share one request.
//
// A call joins only a request that has not left yet. So its answer is as new as that of a request of its own, and
// nothing is cached. A request leaves at once unless the same one is under way. Then it waits for that, but never long.

import { DgtError, NodeError } from './errors.js';

const LONGEST_WAIT_MS = 10;

export class SharedReads {
  /**
   * The requests that have not left, by their questions.
   * @type {Map<string, Promise<any>>}
   */
  #open = new Map();
  /**
   * The newest request of each question, while it is under way.
   * @type {Map<string, Promise<any>>}
   */
  #underWay = new Map();

  /**
   * What `ask` returns here, or in another call with the same question. Nobody may change the answer.
   * @type {(question: string, ask: () => Promise<any>) => Promise<any>}
   */
  read(question, ask) {
    const joined = this.#open.get(question);
    const answer = joined ?? this.#lead(question, ask);
    this.#open.set(question, answer);
    // All calls take the same steps, so they are resumed together and share their next read, too.
    return answer.catch(error => (joined && !concernsAll(error) ? ask() : Promise.reject(error)));
  }

  /** @type {(question: string, ask: () => Promise<any>) => Promise<any>} */
  async #lead(question, ask) {
    // Even if there is nothing to wait for, this lets the calls join that were resumed together with this one.
    await endOrTimeout(this.#underWay.get(question));
    this.#open.delete(question);
    const answer = ask();
    this.#underWay.set(question, answer);
    return answer.finally(() => this.#underWay.get(question) === answer && this.#underWay.delete(question));
  }
}

/**
 * A token, and the function that gives it, may depend on the call.
 * @param {unknown} error
 */
export const concernsAll = error =>
  error instanceof DgtError && !(error instanceof NodeError && [401, 403].includes(error.status));

/** @type {(request: Promise<unknown> | undefined) => Promise<void>} */
function endOrTimeout(request) {
  return new Promise(resolve => {
    if (!request) return resolve();
    const end = () => (clearTimeout(timer), resolve());
    const timer = setTimeout(end, LONGEST_WAIT_MS);
    request.then(end, end);
  });
}
