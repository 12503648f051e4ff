// The bgt family: wallets of demo tokens.

import { Message, decodeCbor } from '../client.js';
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
  fields: decodeCbor,
  movement(bytes, signer) {
    const { Verb, Name, Value, To } = decodeCbor(bytes);
    const wallet = (/** @type {string} */ name) => ({ name, address: byName(namespace)(name)[0] });
    const sum = { amount: `${Value}`, unit: 'bgt' };
    if (Verb === 'trans') return { ...sum, from: wallet(Name), to: wallet(To), done: 'paid' };
    return Verb === 'dec' ? { ...sum, from: wallet(Name) } : { ...sum, from: { key: signer }, to: wallet(Name) };
  },
  state: {
    namespace,
    title: words.bgt.title,
    entries: bytes => Object.entries(decodeCbor(bytes)).map(([name, it]) => [name, number(new Message(it).integer(4))]),
    addresses: byName(namespace),
  },
};
