// Reads the ledger's record of an idempotency key.

import { integerOf, listOf, receiptOf, timeOf } from '../answers.js';
import { shortHash } from '../core/addresses.js';
import { BadAnswer, reading } from '../errors.js';
import { ID, PUBLIC_KEY, checkNoOptions, checkSigner, checked, isActor } from '../forms.js';
import { idOf, seenAs } from '../members.js';
import { checkedLabel } from '../wallet/accounts.js';

const NAMESPACE = '00d005';

/** @type {(text: string) => string} */
export const checkedIdempotencyKey = text => checkedLabel(text, 'an idempotency key', 255);

/** @type {(signer: string, idempotencyKey: string) => string} */
export const recordAddress = (signer, idempotencyKey) =>
  NAMESPACE + shortHash(`dgt.request.${signer}.${idempotencyKey}`, 64);

/**
 * What became of a signer's idempotency key, by a fresh read. `signer` may also be a public key as families see it.
 * @param {import('../client.js').Client} client
 * @param {Dgt.Signer | string} signer
 * @param {string} idempotencyKey
 * @param {never} [surplus]
 * @returns {Promise<Dgt.WriteStatus>}
 */
export async function writeStatus(client, signer, idempotencyKey, surplus) {
  checkNoOptions(surplus);
  const key = checkedIdempotencyKey(idempotencyKey);
  if (typeof signer === 'string') return readStatus(client, checked(signer, PUBLIC_KEY), key);
  checkSigner(signer);
  const found = await readStatus(client, await seenAs(client, signer), key);
  if (found.status !== 'unused' || isActor(signer) || found.signer !== signer.publicKey) return found;
  // The key may have become a member's admin key since it was looked up, or the node may have been behind. A new view
  // remembers no id.
  const id = await idOf(client.fresh(), signer.publicKey);
  return id === found.signer ? found : readStatus(client, id, key);
}

/** @type {(client: import('../client.js').Client, id: string, key: string) => Promise<Dgt.WriteStatus>} */
async function readStatus(client, id, key) {
  const answer = await client.fresh().get('/idempotency_key', { signer: id, key });
  const found = reading(() => statusOf(answer));
  if (found.signer !== id || found.idempotencyKey !== key) {
    throw new BadAnswer('the node returned another idempotency key');
  }
  return found;
}

/** @type {(answer: any) => Dgt.WriteStatus} */
function statusOf({ data }) {
  const { signer, key, status, transaction_id, time_ms, block_num, batch_id, receipts, digest, private_digest } = data;
  if (!['unused', 'done', 'cancelled'].includes(status)) throw new RangeError("the key's status is unknown");
  if (status === 'done' && !digest) throw new RangeError('the record of a used key is incomplete');
  return {
    signer,
    idempotencyKey: key,
    status,
    transactionId: status === 'unused' ? null : checked(transaction_id, ID),
    time: time_ms === null ? null : timeOf(time_ms),
    height: block_num === null ? null : integerOf(block_num),
    batchId: batch_id,
    receipts: receipts === null ? null : listOf(receipts, receipt => receiptOf(receipt, receipt.id)).slice(1),
    digest,
    privateDigest: private_digest,
  };
}
