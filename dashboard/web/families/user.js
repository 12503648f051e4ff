// The dgt_user family: the keys that a member has enrolled.

import { decodeCbor, shortHash, toText } from '../client.js';
import { families as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { sentence } from './common.js';

const namespace = '00d002';

/** @type {(roles?: string[], expires?: bigint | number | null) => string} */
const terms = (roles = [], expires = null) =>
  roles.map(it => sentence(words.user.role, it)).join('') +
  (expires === null ? '' : fill(words.user.until, new Date(Number(expires)).toISOString()));

/** @type {Family} */
export const user = {
  names: ['dgt_user'],
  payload: ({ Verb, Key, Label = '', Roles, Expires }) =>
    sentence(words.user[Verb], Key.slice(0, 16), Label) + terms(Roles, Expires),
  fields: decodeCbor,
  movement: (bytes, signer) => ({ from: { key: signer }, to: { key: `${decodeCbor(bytes).Key}` } }),
  state: {
    namespace,
    title: words.user.title,
    hasKeys: true,
    entries(bytes) {
      const { key, member, label, roles, expires_ms, removed } = JSON.parse(toText(bytes));
      const record = fill(removed ? words.user.removed : words.user.record, key, member);
      return [[sentence(words.user.label, label), record + terms(roles, expires_ms)]];
    },
    addresses: key => [namespace + shortHash(key, 64)],
  },
};
