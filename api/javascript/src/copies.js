// Waits until other nodes store the private values of committed rows. The node decides how many copies are enough.

import { TooFewCopies, messageOf } from './errors.js';

const ROWS_IN_REQUEST = 1000;

/**
 * Throws `TooFewCopies`, and no other error. `post` sends a request to `/private/reports`.
 * @param {Dgt.CopyCheck} check
 * @param {(question: object, query: Dgt.Query) => Promise<any>} post
 * @param {number} timeoutMs
 */
export async function awaitCopies({ container, rows, wanted }, post, timeoutMs) {
  const deadline = performance.now() + timeoutMs;
  for (let start = 0; start < rows.length; ) {
    const question = { container, rows: rows.slice(start, start + ROWS_IN_REQUEST) };
    // The client takes a silence of more than a second for a dead connection.
    const response = await post(question, { wait: 1, copies: wanted }).catch(cause => {
      throw new TooFewCopies(`the copies of their private values cannot be checked: ${messageOf(cause)}`, { cause });
    });
    // A node of 0.6.0 does not decide.
    const shortfall = response?.copies?.shortfall;
    if (!shortfall) start += ROWS_IN_REQUEST;
    else if (response.copies.is_final || performance.now() >= deadline) throw new TooFewCopies(shortfall);
  }
}
