// The dgt_topology family: declarations that nodes sign with their vote keys. It stores its state in `dgt.topology`.

import { Message } from '../client.js';
import { families as words } from '../words/en.js';
import { sentence } from './common.js';

const ACTS = ['unset', 'ready', 'rotate', 'address'];

/** @type {Family} */
export const topology = {
  names: ['dgt_topology'],
  payload: ({ act, change, vote_key, address }) => sentence(words.topology[act], change, vote_key, address),
  fields(bytes) {
    const payload = new Message(bytes);
    const act = ACTS[payload.choice(1)];
    if (act === 'ready') return { act, change: payload.text(2), until_ms: payload.integer(6) };
    if (act === 'rotate') return { act, vote_key: payload.text(3), proof: payload.bytes(7) };
    return { act, address: payload.text(5) };
  },
};
