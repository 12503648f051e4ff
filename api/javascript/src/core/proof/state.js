// Checks an address's value, or its absence, against a state root (ledger/FORMAT.md).

import { Reader, fromBase64, fromHex, fromText, toHex } from '../codec/bytes.js';
import { ensure } from './ensure.js';
import { sha256 } from './sha2.js';

const EMPTY = fromText('SPARSE_MERKLE_PLACEHOLDER_HASH__');
/** Where a proof's path ends: at the address's own leaf, in an empty subtree, or at another leaf. */
const [PRESENT, VACANT, OTHER] = [0, 1, 2];

/** @type {(bytes: Uint8Array) => string} */
const bitsOf = bytes => Array.from(bytes, byte => byte.toString(2).padStart(8, '0')).join('');

/** @type {(answer: Dgt.StateProof, header: Dgt.Header) => Partial<Dgt.Claim>} */
export function checkState({ address, proof, value = null }, header) {
  const reader = new Reader(fromBase64(proof));
  const key = sha256(fromHex(address, 35));
  const path = bitsOf(key);
  const end = reader.number(1);
  ensure(value === null ? end === VACANT || end === OTHER : end === PRESENT, 'root');
  const leaf = end === OTHER ? [reader.take(32), reader.take(32)] : [key, sha256(fromBase64(value ?? ''))];
  const siblings = readSiblings(reader);
  const leafPath = bitsOf(leaf[0]);
  ensure(end !== OTHER || (leafPath !== path && leafPath.startsWith(path.slice(0, siblings.length))), 'root');
  const root = siblings.reduce(
    (node, sibling, level) => {
      const pair = path[siblings.length - 1 - level] === '1' ? [sibling, node] : [node, sibling];
      return sha256('JMT::IntrnalNode', ...pair);
    },
    end === VACANT ? EMPTY : sha256('JMT::LeafNode', ...leaf),
  );
  ensure(toHex(root) === header.stateRoot, 'root');
  return { values: [{ address, data: value }] };
}

/** @type {(reader: Reader) => Uint8Array[]} */
function readSiblings(reader) {
  const count = reader.number(2);
  const bitmap = bitsOf(reader.take(Math.ceil(count / 8)));
  ensure(count <= 256 && !bitmap.includes('1', count), 'encoding');
  const siblings = Array.from(bitmap.slice(0, count), bit => (bit === '1' ? reader.take(32) : EMPTY));
  for (const sibling of siblings) ensure(sibling === EMPTY || toHex(sibling) !== toHex(EMPTY), 'encoding');
  reader.finish();
  return siblings;
}
