// The xcert family: X.509 certificates, keyed by owner.

import { Message, decodeCbor } from '../client.js';
import { guess } from '../codec/guess.js';
import { families as words } from '../words/en.js';
import { byName, sentence } from './common.js';

const namespace = '176c20';

/** @type {Family} */
export const xcert = {
  names: ['xcert'],
  payload(bytes) {
    const { Verb, Owner } = decodeCbor(bytes);
    return sentence(words.xcert[Verb], Owner);
  },
  fields: decodeCbor,
  state: {
    namespace,
    title: words.xcert.title,
    entries: bytes => Object.entries(decodeCbor(bytes)).map(([name, it]) => [name, guess(new Message(it).bytes(2))]),
    addresses: byName(namespace),
  },
};
