// The dgt_request family: the idempotency keys that signers have used or cancelled.

import { decodeCbor } from '../client.js';
import { requestWords as words } from '../words/en.js';
import { sentence } from './common.js';

/** @type {Family} */
export const request = {
  names: ['dgt_request'],
  payload: ({ Verb, Key }) => sentence(words[Verb], Key),
  fields: decodeCbor,
  state: {
    namespace: '00d005',
    title: words.title,
    hasKeys: true,
    entries(bytes) {
      const { Signer, Key, Digest } = decodeCbor(bytes);
      return [[sentence('{0}', Key), sentence(Digest ? words.used : words.cancelled, Signer)]];
    },
    addresses: () => [],
  },
};
