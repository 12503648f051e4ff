// The orders that this process, page or worker has posted without learning their outcome.
//
// Such an order may wait at a node that is cut off, and pay after its repeat was rejected elsewhere. The list is shared
// by all wallets, because many programs make a new one for each call.

import { expiryOf } from './commands.js';

/** @typedef {import('./commands.js').Signing} Signing */
/** @typedef {{ batchId: string, expiresMs: number }} Attempt */

/**
 * How long an attempt is kept after it has expired by the signer's clock. The chain's time may be behind that, but no
 * order is accepted while it is more than 5 minutes behind.
 */
const KEPT_MS = 3_600_000;

/**
 * By network, since each has its own time, and then by account and transfer id. The latest id comes last.
 * @type {Map<string, Map<string, Attempt[]>>}
 */
const open = new Map();

/**
 * Notes an attempt before it is posted, and returns the open ones with the same transfer id.
 * @type {(signing: Signing, batchId: string) => Attempt[]}
 */
export function beginAttempt(signing, batchId) {
  /** @type {(attempt: Attempt) => boolean} */
  const isRecent = ({ expiresMs }) => signing.timeMs < expiresMs + KEPT_MS;
  const ids = idsOf(signing.network);
  for (const [oldest, attempts] of ids) {
    if (attempts.some(isRecent)) break;
    ids.delete(oldest);
  }
  const key = keyOf(signing);
  const earlier = ids.get(key)?.filter(isRecent) ?? [];
  ids.delete(key);
  ids.set(key, [...earlier, { batchId, expiresMs: expiryOf(signing) }]);
  return earlier;
}

/**
 * The batch is decided, or no node has taken it.
 * @type {(signing: Signing, batchId: string) => void}
 */
export function endAttempt(signing, batchId) {
  const [ids, key] = [idsOf(signing.network), keyOf(signing)];
  const others = ids.get(key)?.filter(it => it.batchId !== batchId) ?? [];
  if (others.length) ids.set(key, others);
  else ids.delete(key);
}

/**
 * Whether an attempt can be in a block after the one of this time.
 * @type {(client: import('../client.js').Client, attempt: Attempt, after: Date) => Promise<boolean>}
 */
export async function mayCommit(client, { batchId, expiresMs }, after) {
  if (expiresMs <= after.getTime()) return false;
  const answer = await client.get('/batch_statuses', { id: batchId }).catch(() => undefined);
  return answer?.data?.[0]?.final !== true;
}

/** @type {(network: string) => Map<string, Attempt[]>} */
function idsOf(network) {
  const ids = open.get(network) ?? new Map();
  open.set(network, ids);
  return ids;
}

/** @type {(signing: Signing) => string} */
const keyOf = ({ account, transferId }) => `${account} ${transferId}`;
