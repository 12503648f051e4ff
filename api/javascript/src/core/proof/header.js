// Decodes a block header (ledger/FORMAT.md).

import { Reader, fromBase64, toHex } from '../codec/bytes.js';
import { ensure } from './ensure.js';
import { sha512 } from './sha2.js';

/** @type {(base64: string) => Dgt.Header} */
export function decodeHeader(base64) {
  const bytes = fromBase64(base64);
  const reader = new Reader(bytes);
  const version = reader.number(1);
  ensure(version === 1 || version === 2, 'encoding');
  const header = {
    id: toHex(sha512('dgt-block', bytes)),
    network: reader.hex(32),
    epoch: reader.u64(),
    view: reader.u64(),
    height: reader.u64(),
    parent: reader.hex(64),
    proposer: `c${reader.number(2) + 1}-${reader.number(2) + 1}`,
    time: reader.u64(),
    entries: reader.number(4),
    receipts: reader.number(4),
    entriesRoot: reader.hex(32),
    stateRoot: reader.hex(32),
    receiptsRoot: reader.hex(32),
    committee: reader.hex(32),
    nextCommittee: reader.flag() && reader.hex(32),
    idsHash: version === 2 && reader.hex(32),
  };
  reader.finish();
  return header;
}
