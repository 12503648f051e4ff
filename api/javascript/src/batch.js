// Signs and encodes transactions and batches. The field numbers are those of Sawtooth's messages.

import { concat, toHex } from './core/codec/bytes.js';
import { Message } from './core/codec/protobuf.js';
import { encodeMessage } from './encode.js';
import {
  ID,
  NETWORK,
  PREFIX,
  PUBLIC_KEY,
  checkBatch,
  checkSigner,
  checked,
  checkedBytes,
  checkedOptions,
  isActor,
} from './forms.js';
import { subtle } from './key.js';
import { signatureOf } from './signatures.js';

/** Field 15 of a batch's header, with the number 1. */
const FIRST_ROUND = [15 << 3, 1];

/** @type {(length: number) => Uint8Array} */
export const randomBytes = length => crypto.getRandomValues(new Uint8Array(length));

/**
 * Signs a payload of any family.
 * @type {(signer: Dgt.Signer, draft: Dgt.Draft) => Promise<Dgt.Transaction>}
 */
export async function signTransaction(signer, draft) {
  checkSigner(signer);
  const optional = /** @type {const} */ (['dependencies', 'network', 'nonce', 'batcher']);
  checkedOptions(draft, 'family', 'version', 'payload', 'inputs', 'outputs', ...optional);
  const { network, dependencies = [], nonce = toHex(randomBytes(16)), batcher = signer.publicKey } = draft;
  const actor = isActor(signer) ? `@${signer.member}.${signer.role}` : '';
  if (actor && network === undefined) throw new TypeError('a transaction for a role needs the field network');
  // The caller may use its buffer again.
  const payload = concat(checkedBytes(draft.payload));
  const header = encodeMessage({
    1: checked(batcher, PUBLIC_KEY),
    2: dependencies.map(it => checked(it, ID)),
    3: draft.family,
    4: draft.version,
    5: draft.inputs.map(it => checked(it, PREFIX)),
    6: network === undefined ? nonce : `dgt-network:${checked(network, NETWORK)}${actor}:${nonce}`,
    7: draft.outputs.map(it => checked(it, PREFIX)),
    9: toHex(new Uint8Array(await subtle().digest('SHA-512', payload))),
    10: checked(signer.publicKey, PUBLIC_KEY),
  });
  return { id: await signatureOf(signer, header), header, payload };
}

/**
 * Signs transactions, which will be executed in this order.
 * @type {(signer: Dgt.Signer, transactions: Dgt.Transaction[], options?: Dgt.BatchOptions) => Promise<Dgt.Batch>}
 */
export async function signBatch(signer, transactions, options = {}) {
  checkSigner(signer);
  const round = checkedOptions(options, 'final').final ? FIRST_ROUND : [];
  if (!transactions.length) throw new RangeError('a batch needs at least one transaction');
  if (transactions.some(it => new Message(it.header).text(1) !== signer.publicKey)) {
    throw new RangeError(`each transaction must name the batch's signer as its batcher: ${signer.publicKey}`);
  }
  const header = concat(encodeMessage({ 1: signer.publicKey, 2: transactions.map(it => it.id) }), round);
  return { id: await signatureOf(signer, header), header, transactions };
}

/**
 * A protobuf `BatchList` with this batch, for `POST /batches` or `dgt batch submit`.
 * It refuses a batch with private values: without them, its rows would commit and never be readable.
 * @type {(batch: Dgt.Batch) => Dgt.Bytes}
 */
export function encodeBatch(batch) {
  checkBatch(batch);
  if (batch.private?.bodies.length) {
    throw new TypeError('encoding would lose the private values; store the batch in IndexedDB, or with v8.serialize');
  }
  const { id, header, transactions } = batch;
  const encoded = transactions.map(it => encodeMessage({ 1: it.header, 2: it.id, 3: it.payload }));
  return encodeMessage({ 1: encodeMessage({ 1: header, 2: id, 3: encoded }) });
}

/**
 * The batch that `encodeBatch` gave these bytes for. Only a node checks its signatures.
 * @type {(bytes: Uint8Array) => Dgt.Batch}
 */
export function decodeBatch(bytes) {
  const [batch, ...others] = new Message(concat(checkedBytes(bytes))).messages(1);
  if (!batch || others.length) throw new RangeError('the bytes are not one encoded batch');
  const signed = (/** @type {Message} */ it) => ({ id: checked(it.text(2), ID), header: it.bytes(1) });
  return { ...signed(batch), transactions: batch.messages(3).map(it => ({ ...signed(it), payload: it.bytes(3) })) };
}
