// The dgt_member family: each member's name, and the net keys of its nodes.

import { decodeCbor, shortHash } from '../client.js';
import { families as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { sentence } from './common.js';

const namespace = '00d001';

/** @type {(nodes: string[]) => string} */
const count = ({ length }) => fill(length === 1 ? words.member.one : words.member.many, length);

/** @type {Family} */
export const member = {
  names: ['dgt_member'],
  payload: ({ Name, Nodes }) => fill(words.member.set, sentence('{0}', Name), count(Nodes)),
  fields: decodeCbor,
  state: {
    namespace,
    title: words.member.title,
    entries(bytes) {
      const { Key, Name, Nodes } = decodeCbor(bytes);
      const record = [fill(words.member.record, Key, count(Nodes)), ...Nodes].join('\n');
      // Any key can record any name.
      return [[sentence(words.member.name, Name), record]];
    },
    addresses: key => [namespace + shortHash(key, 64)],
  },
};
