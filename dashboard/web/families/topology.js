// The dgt_topology family: declarations that nodes sign with their vote keys. It stores its state in `dgt.topology`.

import { Message } from '../codec/protobuf.js';
import { families as words } from '../words/en.js';
import { sentence } from './common.js';

const ACTS = ['unset', 'ready', 'rotate', 'address'];

/** @type {Family} */
export const topology = {
  names: ['dgt_topology'],
  payload(bytes) {
    const payload = new Message(bytes);
    return sentence(words.topology[ACTS[payload.choice(1)]], payload.text(2), payload.text(3), payload.text(5));
  },
};
