// The bgt family: wallets of demo tokens.

import { Message, decodeCbor } from '../client.js';
import { families as words } from '../words/en.js';
import { number } from '../words/format.js';
import { byName, namedAddress, sentence } from './common.js';

const namespace = '449095';

/** @type {Family} */
export const bgt = {
  names: ['bgt'],
  payload: ({ Verb, Name, Value, To }) => sentence(words.bgt[Verb], Name, Value, To),
  fields: decodeCbor,
  movement(bytes, signer) {
    const { Verb, Name, Value, To } = decodeCbor(bytes);
    /** @type {(name: string) => { name: string, address: string }} */
    const wallet = name => ({ name, address: namedAddress(namespace, name) });
    const sum = { amount: `${Value}`, unit: 'bgt' };
    if (Verb === 'trans') return { ...sum, from: wallet(Name), to: wallet(To), done: 'paid' };
    return Verb === 'dec' ? { ...sum, from: wallet(Name) } : { ...sum, from: { key: signer }, to: wallet(Name) };
  },
  state: byName(namespace, words.bgt.title, it => number(new Message(it).integer(4))),
};
