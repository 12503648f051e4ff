// The families that store the code of contracts, and that call them for clients of Sawtooth Sabre.

import { Message, sha256, toHex } from '../client.js';
import { guess } from '../codec/guess.js';
import { contracts as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { sentence } from './common.js';

const EXECUTE_CONTRACT = 3;

/** @type {Family} */
export const code = {
  names: ['dgt_code'],
  payload: it => fill(words.store, fill(words.part, it.bytes, it.sha256)),
  fields: bytes => ({ bytes: bytes.length, sha256: toHex(sha256(bytes)) }),
  state: {
    namespace: '00c0de',
    title: words.code,
    entries: (bytes, address) => [['', fill(words.part, bytes.length, address.slice(6))]],
    addresses: () => [],
  },
};

/** @param {Bytes} bytes */
function execution(bytes) {
  const payload = new Message(bytes);
  if (payload.choice(1) !== EXECUTE_CONTRACT) throw new SyntaxError('action');
  return payload.message(4);
}

/** @type {Family} */
export const sabre = {
  names: ['sabre'],
  payload: (it, bytes) => `${sentence(words.call, it.contract, it.version)} ${guess(execution(bytes).bytes(5))}`,
  fields: bytes => ({ contract: execution(bytes).text(1), version: execution(bytes).text(2) }),
  carried: bytes => execution(bytes).bytes(5),
};
