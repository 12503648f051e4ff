// Checks that a transaction or its receipt is in a block (RFC 9162, 2.1.3.2).

import { Reader, framed, fromBase64, fromHex, toBase64, toHex, toText } from '../codec/bytes.js';
import { Message } from '../codec/protobuf.js';
import { ensure } from './ensure.js';
import { sha256 } from './sha2.js';

/** @type {(answer: Dgt.Inclusion, header: Dgt.Header) => Partial<Dgt.Claim>} */
export function checkInclusion(answer, header) {
  const { domain, root, count, read } = {
    entries_root: { domain: 'dgt-entries', root: header.entriesRoot, count: header.entries, read: readBatch },
    receipts_root: { domain: 'dgt-receipts', root: header.receiptsRoot, count: header.receipts, read: readReceipt },
  }[answer.root];
  const content = fromBase64(answer.content);
  ensure(rootOf(sha256([0], domain, framed(content)), answer.leaf_index, count - 1, answer.path) === root, 'root');
  return { transactionId: answer.id, ...read(new Reader(content), answer.id) };
}

/** @type {(node: Uint8Array, index: number, last: number, path: string[]) => string} */
function rootOf(node, index, last, path) {
  ensure(Number.isInteger(index) && index >= 0 && index <= last, 'root');
  for (const sibling of path.map(hash => fromHex(hash, 32))) {
    ensure(last > 0, 'root');
    // If the last node of a level has no sibling, it moves up unchanged.
    while (index === last && index % 2 === 0) index = last = last / 2;
    node = index % 2 ? sha256([1], sibling, node) : sha256([1], node, sibling);
    [index, last] = [index >>> 1, last >>> 1];
  }
  ensure(last === 0, 'root');
  return toHex(node);
}

/** @type {(reader: Reader, id: string) => Partial<Dgt.Claim>} */
function readReceipt(reader, id) {
  ensure(reader.hex(64) === id, 'transaction');
  const change = () => ({ address: reader.hex(35), data: reader.flag() ? toBase64(reader.framed()) : null });
  const text = () => toText(reader.framed());
  /** @type {string[]} */
  const data = [];
  const blob = () => data.push(toBase64(reader.framed()));
  const event = () => {
    const [type, pairs] = [text(), reader.list(reader.number(4), () => [text(), text()]), blob()];
    return { type, values: Object.fromEntries(pairs) };
  };
  const [values, events] = [reader.list(reader.number(4), change), reader.list(reader.number(4), event)];
  reader.list(reader.number(4), blob);
  return { values, events, data };
}

/** @type {(reader: Reader, id: string) => Partial<Dgt.Claim>} */
function readBatch(reader, id) {
  // Tag 1 is a rejection. With tag 2, a record follows the batch.
  ensure([0, 2].includes(reader.number(1)), 'transaction');
  const [batch] = [reader.hex(64), reader.framed()];
  const transaction = () => ({ id: reader.hex(64), header: reader.framed(), payload: reader.framed() });
  const all = reader.list(reader.number(4), transaction);
  const found = all.find(it => it.id === id);
  ensure(found, 'transaction');
  const header = new Message(found.header);
  return { transaction: { batch, family: header.text(3), signer: header.text(10), payload: toBase64(found.payload) } };
}
