// The intkey family: named integers.

import { decodeCbor } from '../client.js';
import { families as words } from '../words/en.js';
import { number } from '../words/format.js';
import { byName, sentence } from './common.js';

const namespace = '1cf126';

/** @type {Family} */
export const intkey = {
  names: ['intkey'],
  payload(bytes) {
    const { Verb, Name, Value } = decodeCbor(bytes);
    return sentence(words.intkey[Verb], Name, Value);
  },
  fields: decodeCbor,
  state: {
    namespace,
    title: words.intkey.title,
    entries: bytes => Object.entries(decodeCbor(bytes)).map(([name, it]) => [name, number(it)]),
    addresses: byName(namespace),
  },
};
