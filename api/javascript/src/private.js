// Private columns. The ledger has only a salted hash of a row's private values; the holders' nodes have its body.

import { randomBytes } from './batch.js';
import { concat, fromHex, fromInteger } from './core/codec/bytes.js';
import { sha256 } from './core/proof/sha2.js';
import { encodeCbor } from './encode.js';

/** @typedef {import('./values.js').Cell} Cell */

/** The ledger's column for the hash. */
export const COMMITMENT = 'commitment';
/**
 * What a node appends to a row's private values: `ok`, `missing` or `invalid`.
 * @type {Dgt.Column}
 */
export const STATUS = { name: '_private', type: 'STRING' };
const SALT_BYTES = 32;

/** @type {(options: Dgt.PrivateOptions) => Dgt.Query} */
export const privateQuery = ({ private: isPrivate, complete = true }) => (isPrivate ? { private: true, complete } : {});

/**
 * Salts the private values of a row, and binds them to its container and address.
 * @param {{ id: string, rowsPrefix: Uint8Array }} container
 * @param {Cell[]} key
 * @param {Cell[]} values
 */
export function seal({ id, rowsPrefix }, key, values) {
  const body = concat(randomBytes(SALT_BYTES), encodeCbor(values));
  return { body, commitment: sha256('dgt-private-row', fromHex(id, 64), rowsPrefix, rowSuffix(key), body) };
}

/**
 * The end of a row's address: 8 bytes that sort like the key's first cell, and a hash of all its cells.
 * @type {(key: Cell[]) => Uint8Array}
 */
function rowSuffix(key) {
  const [first] = key;
  const order = typeof first === 'bigint' ? fromInteger(first + 2n ** 63n, 8) : concat(`${first}`, new Uint8Array(8));
  return concat(order.subarray(0, 8), sha256(encodeCbor(key)).subarray(0, 15));
}
