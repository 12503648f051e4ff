// Posts a batch, and learns what became of it.

import { integerOf, listOf } from './answers.js';
import { encodeBatch } from './batch.js';
import { concat } from './core/codec/bytes.js';
import { encodeMessage } from './encode.js';
import { BadAnswer, NodeError, Passing, Rejected, Undecided, reading } from './errors.js';
import { checkBatch } from './forms.js';

/** @typedef {import('./core/rest.js').TimeLimit} TimeLimit */
/** @typedef {import('./endpoint.js').Endpoint} Endpoint */
/** @typedef {import('./failover.js').Failover} Failover */
/** @typedef {{ height: bigint, receipts?: unknown[] }} Commit The receipts are there if the node sent them along. */

const LONGEST_WAIT_SECONDS = 10;
const NOT_HOLDER = 143;
const BODIES_FIELD = 15;

/**
 * Without any wait, a healthy node answers PENDING, and would be left for the next one.
 * @type {(nodes: Failover, limit: TimeLimit) => number}
 */
const waitWithin = ({ nodes }, limit) =>
  Math.max(Math.min(LONGEST_WAIT_SECONDS, Math.floor(limit.left() / 2000)), nodes.length > 1 ? 1 : 0);

/**
 * Posts the same bytes until a node has decided. One request is enough, unless the node is old, slow or lost.
 * @type {(nodes: Failover, batch: Dgt.Batch, wantsReceipts: boolean) => Promise<Commit>}
 */
export async function post(nodes, batch, wantsReceipts) {
  checkBatch(batch);
  const bodies = encodeMessage({ [BODIES_FIELD]: batch.private?.bodies ?? [] });
  const bytes = concat(encodeBatch({ ...batch, private: undefined }), bodies);
  const [path, receipts] = [batch.private ? '/private/batches' : '/batches', wantsReceipts || null];
  /** The nodes that have the batch. Posting it again would only fill a slow link. */
  const takers = new Set();
  let mayHaveArrived = false;

  /** @type {(node: Endpoint, limit: TimeLimit) => Promise<any>} */
  async function send(node, limit) {
    if (batch.private) await checkHolder(node, limit, batch.private.holders);
    const hadArrived = mayHaveArrived;
    mayHaveArrived = true;
    try {
      const query = { verdict: waitWithin(nodes, limit), receipts };
      if (node.gathering && !batch.private) return await node.gathering.post(limit, query, bytes);
      return (await node.ask(limit, path, query, { type: 'application/octet-stream', bytes })).data?.[0];
    } catch (error) {
      if (isRefusal(error)) mayHaveArrived = hadArrived;
      if (!(error instanceof Passing)) throw error;
      // Only a commit counts here. A rejection may be older than the post whose answer was lost.
      const status = await statusOf(node, limit, { id: batch.id, receipts }).catch(() => undefined);
      if (status?.status !== 'COMMITTED') throw error;
      return status;
    }
  }

  /** @type {(node: Endpoint, limit: TimeLimit) => Promise<Commit>} */
  async function attempt(node, limit) {
    let status = takers.delete(node) ? undefined : await send(node, limit);
    status ??= await statusOf(node, limit, { id: batch.id, wait: waitWithin(nodes, limit), receipts });
    if (status.status === 'PENDING') takers.add(node);
    return commitOf(node, limit, batch.id, status);
  }

  try {
    return await nodes.run(attempt, { sent: bytes.length });
  } catch (error) {
    throw error instanceof Rejected || (isRefusal(error) && !mayHaveArrived) ? error : new Undecided(batch, error);
  }
}

/** @type {(nodes: Failover, id: string) => Promise<Commit>} */
export async function awaitCommit(nodes, id) {
  try {
    return await nodes.run(async (node, limit) =>
      commitOf(node, limit, id, await statusOf(node, limit, { id, wait: waitWithin(nodes, limit) })),
    );
  } catch (error) {
    throw error instanceof Rejected ? error : new Undecided(id, error);
  }
}

/**
 * A proxy's refusal, which has no code, does not show that the node lacks the batch.
 * @type {(error: unknown) => boolean}
 */
const isRefusal = error => error instanceof NodeError && error.code !== null;

/** @type {(node: Endpoint, limit: TimeLimit, query: Dgt.Query) => Promise<any>} */
async function statusOf(node, limit, query) {
  const answer = await node.ask(limit, '/batch_statuses', query);
  return reading(() => ({ ...answer.data[0] }));
}

/**
 * Returns only if the batch is committed.
 * @type {(node: Endpoint, limit: TimeLimit, batchId: string, status: any) => Promise<Commit>}
 */
async function commitOf(node, limit, batchId, found) {
  const { id, status, reason, invalid_transactions, block_num, receipts } = found;
  if (id !== batchId) throw new BadAnswer(`${node.url} answered for another batch`);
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
    const isFinal = found.final === true;
    throw new Rejected(message ?? 'rejected without a reason', { batchId, transactionId, blockId, height, isFinal });
  }
  if (status !== 'COMMITTED') throw new Passing(reading(() => [status, reason].filter(Boolean).join(': ')));
  const height = block_num ?? (await find('batch', id))?.block_num;
  return { height: reading(() => integerOf(height)), receipts };
}

/**
 * A node sees the values that are posted to it before it refuses them.
 * @type {(node: Endpoint, limit: TimeLimit, holders: string[]) => Promise<void>}
 */
async function checkHolder(node, limit, holders) {
  const store = (await node.ask(limit, '/status')).data?.node?.private;
  if (store?.member === null) throw new Passing('it has not opened a private store');
  if (!holders.includes(store?.member) || store.is_unlisted) {
    const reason = `nothing was sent to ${node.url}, because no holder has and lists it; see \`dgt member set\``;
    throw new NodeError(403, NOT_HOLDER, reason);
  }
}
