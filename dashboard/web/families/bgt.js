// The bgt family: wallets of demo tokens.

import { decodeCbor } from '../codec/cbor.js';
import { Message } from '../codec/protobuf.js';
import { families as words } from '../words/en.js';
import { number } from '../words/format.js';
import { byName, sentence } from './common.js';

const namespace = '449095';

/** @type {Family} */
export const bgt = {
  names: ['bgt'],
  payload(bytes) {
    const { Verb, Name, Value, To } = decodeCbor(bytes);
    return sentence(words.bgt[Verb], Name, Value, To);
  },
  state: {
    namespace,
    title: words.bgt.title,
    entries: bytes => Object.entries(decodeCbor(bytes)).map(([name, it]) => [name, number(new Message(it).integer(4))]),
    addresses: byName(namespace),
  },
};
