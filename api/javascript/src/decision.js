// Posts a batch, and learns what became of it.
//
// Only a node's own refusal, or a failure before any byte has left, shows that a post was not taken. After anything
// else the outcome is open until a status decides it, whatever later posts are told.

import { integerOf, listOf } from './answers.js';
import { encodeBatch } from './batch.js';
import { concat } from './core/codec/bytes.js';
import { encodeMessage } from './encode.js';
import { BadAnswer, NodeError, Passing, Rejected, Unavailable, Undecided, reading } from './errors.js';
import { mayHaveArrived, refusalIn } from './failures.js';
import { checkBatch } from './forms.js';
import { SHARED_VERDICT_SECONDS } from './gathering.js';

/** @typedef {import('./limit.js').Limit} Limit */
/** @typedef {import('./endpoint.js').Endpoint} Endpoint */
/** @typedef {import('./failover.js').Failover} Failover */
/** @typedef {{ height: bigint, receipts?: unknown[] }} Commit The receipts are there if the node sent them along. */

export const NOT_HOLDER = 143;
const BODIES_FIELD = 15;

/**
 * The seconds for which a node may hold its answer back. It must come before the connection counts as silent.
 * @type {(nodes: Failover, limit: Limit) => number}
 */
function holdWithin({ nodes, silenceMs }, limit) {
  // Without any wait, a healthy node answers PENDING, and would be left for the next one.
  const least = nodes.length > 1 ? 1 : 0;
  return Math.max(least, Math.floor(Math.min(Math.max(0.8 * silenceMs, 1000), limit.left() / 2) / 1000));
}

/**
 * Posts the same bytes until a node has decided. One request is enough, unless the node is slow or lost.
 * @type {(nodes: Failover, batch: Dgt.Batch, wantsReceipts: boolean) => Promise<Commit>}
 */
export async function post(nodes, batch, wantsReceipts) {
  checkBatch(batch);
  const bodies = encodeMessage({ [BODIES_FIELD]: batch.private?.bodies ?? [] });
  const bytes = concat(encodeBatch({ ...batch, private: undefined }), bodies);
  const [path, receipts] = [batch.private ? '/private/batches' : '/batches', wantsReceipts || null];
  /** The nodes that have the batch. Posting it again would only fill a slow link. */
  const takers = new Set();
  let isOpen = false;
  /** @type {NodeError | undefined} */
  let lastRefusal;

  /**
   * The batch's status, unless the node has yet to be asked for it.
   * @type {(node: Endpoint, limit: Limit) => Promise<any>}
   */
  async function send(node, limit) {
    if (batch.private) await checkHolder(node, limit, batch.private.holders);
    // While other posts wait for their turn, this one must not keep it for long.
    const isCrowded = !node.lanes.hasRoom(node.lanes.posts);
    const verdict = Math.min(holdWithin(nodes, limit), isCrowded ? SHARED_VERDICT_SECONDS : Infinity);
    const query = { verdict, receipts };
    try {
      const status =
        node.gathering && !batch.private
          ? await node.gathering.post(limit, query, bytes)
          : (await node.ask(limit, path, query, { type: 'application/octet-stream', bytes })).data?.[0];
      isOpen = true;
      return isCrowded && status?.status === 'PENDING' ? undefined : status;
    } catch (failure) {
      if (mayHaveArrived(failure)) isOpen = true;
      else lastRefusal = refusalIn(failure) ?? lastRefusal;
      if (failure instanceof NodeError && !isOpen) throw failure;
      // Also after a refusal: an earlier call may have committed the batch.
      const status = await statusOf(node, limit, { id: batch.id, receipts }).catch(() => undefined);
      // Any other rejection may be older than the post whose answer was lost.
      const isDecided = status?.status === 'COMMITTED' || status?.final === true;
      if (!isDecided && status?.status !== 'PENDING') throw failure;
      isOpen = true;
      return isDecided ? status : undefined;
    }
  }

  /** @type {(node: Endpoint, limit: Limit) => Promise<Commit>} */
  async function attempt(node, limit) {
    let status = takers.delete(node) ? undefined : await send(node, limit);
    status ??= await awaitStatus(nodes, node, limit, { id: batch.id, receipts });
    if (status.status === 'PENDING') takers.add(node);
    return commitOf(node, limit, batch.id, status);
  }

  try {
    return await nodes.run(attempt, { isRead: false, sent: bytes.length });
  } catch (error) {
    if (error instanceof Rejected) throw error;
    const refusal = error instanceof Unavailable ? lastRefusal : error;
    if (!isOpen && refusal instanceof NodeError && refusal.code !== null) throw refusal;
    // Also if nothing has left: programs expect a node's refusal or this, and may safely post again.
    throw new Undecided(batch, error);
  }
}

/** @type {(nodes: Failover, id: string) => Promise<Commit>} */
export async function awaitCommit(nodes, id) {
  /** @type {(node: Endpoint, limit: Limit) => Promise<Commit>} */
  const attempt = async (node, limit) => commitOf(node, limit, id, await awaitStatus(nodes, node, limit, { id }));
  try {
    return await nodes.run(attempt, { isRead: false });
  } catch (error) {
    throw error instanceof Rejected ? error : new Undecided(id, error);
  }
}

/**
 * Other long polls may keep their places for minutes. A question without a wait needs none of these.
 * @type {(nodes: Failover, node: Endpoint, limit: Limit, query: Dgt.Query) => Promise<any>}
 */
const awaitStatus = (nodes, node, limit, query) =>
  statusOf(node, limit, { ...query, wait: node.lanes.hasRoom(node.lanes.waits) ? holdWithin(nodes, limit) : 0 });

/** @type {(node: Endpoint, limit: Limit, query: Dgt.Query) => Promise<any>} */
async function statusOf(node, limit, query) {
  const answer = await node.ask(limit, '/batch_statuses', query);
  return reading(() => ({ ...answer.data[0] }));
}

/**
 * Returns only if the batch is committed.
 * @type {(node: Endpoint, limit: Limit, batchId: string, status: any) => Promise<Commit>}
 */
async function commitOf(node, limit, batchId, found) {
  const { id, status, reason, invalid_transactions, block_num, receipts } = found;
  if (id !== batchId) throw new BadAnswer(`${node.url} returned the status of another batch`);
  /** @type {(kind: string, after?: string) => Promise<any>} */
  const find = async (kind, after) => {
    const { data } = await node.ask(limit, '/find', { id, after });
    return reading(() => listOf(data, it => it).find(it => it.kind === kind));
  };
  if (status === 'INVALID') {
    const { id: transactionId, message } = reading(() => ({ ...invalid_transactions[0] }));
    // A failure here must not lead to another post, which would be executed anew.
    const block = await find('rejected').catch(() => undefined);
    const blockId = block?.block_id ?? null;
    const blockNum = block_num ?? block?.block_num;
    const height = blockNum == null ? null : reading(() => integerOf(blockNum));
    const verdict = { batchId, transactionId, blockId, height, isFinal: found.final === true };
    throw new Rejected(message ?? 'rejected without a reason', { ...verdict, code: found.rejection_code });
  }
  if (status !== 'COMMITTED') throw new Passing(reading(() => [status, reason].filter(Boolean).join(': ')));
  const height = block_num ?? (await find('batch', id))?.block_num;
  return { height: reading(() => integerOf(height)), receipts };
}

/**
 * A node sees the values that are posted to it before it refuses them.
 * @type {(node: Endpoint, limit: Limit, holders: string[]) => Promise<void>}
 */
async function checkHolder(node, limit, holders) {
  const store = (await node.ask(limit, '/status')).data?.node?.private;
  if (store?.member === null) throw new Passing('the node has not opened a private store');
  if (!holders.includes(store?.member) || store.is_unlisted) {
    const reason = `nothing was sent to ${node.url}, which is not registered for a holder; see \`dgt member set\``;
    throw new NodeError(403, NOT_HOLDER, reason);
  }
}
