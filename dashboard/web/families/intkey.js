// The intkey family: named integers.

import { decodeCbor } from '../client.js';
import { families as words } from '../words/en.js';
import { number } from '../words/format.js';
import { byName, sentence } from './common.js';

/** @type {Family} */
export const intkey = {
  names: ['intkey'],
  payload: ({ Verb, Name, Value }) => sentence(words.intkey[Verb], Name, Value),
  fields: decodeCbor,
  state: byName('1cf126', words.intkey.title, number),
};
