// The xcert family: X.509 certificates, keyed by owner.

import { Message, decodeCbor } from '../client.js';
import { guess } from '../codec/guess.js';
import { families as words } from '../words/en.js';
import { byName, sentence } from './common.js';

/** @type {Family} */
export const xcert = {
  names: ['xcert'],
  payload: ({ Verb, Owner }) => sentence(words.xcert[Verb], Owner),
  fields: decodeCbor,
  state: byName('176c20', words.xcert.title, it => guess(new Message(it).bytes(2))),
};
