// Keeps a node that is behind from reporting a paid invoice as unpaid.

import { isFresh } from '../client.js';
import { FRESH_UNSUPPORTED } from '../endpoint.js';
import { hasCode } from '../errors.js';
import { readProtocol } from '../protocol.js';

/** @typedef {import('../client.js').Client} Client */

const FRESH_READS_SINCE = 5;

/**
 * Repeats a read as a fresh one. A status that `isFinal` is true at any node, so it needs no quorum.
 * @template T
 * @param {Client} client
 * @param {(client: Client) => Promise<T>} read
 * @param {(status: T) => boolean} isFinal
 * @returns {Promise<T>}
 */
export async function currentStatus(client, read, isFinal) {
  const known = await read(client);
  if (isFresh(client) || isFinal(known)) return known;
  try {
    return await read(client.fresh());
  } catch (error) {
    // An old network has no fresh reads. On a newer one, this code means that a proxy drops the confirmation.
    if (hasCode(error, FRESH_UNSUPPORTED) && (await readProtocol(client)) < FRESH_READS_SINCE) return known;
    throw error;
  }
}
