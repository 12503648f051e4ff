// The sawtooth_identity family: policies that permit or deny keys, and the roles that use those policies.

import { Message, shortHash } from '../client.js';
import { families as words } from '../words/en.js';
import { dottedAddress, sentence } from './common.js';

const namespace = '00001d';
const [POLICIES, ROLES] = [`${namespace}00`, `${namespace}01`];
const [POLICY, PERMIT] = [1, 1];

/** @type {(isPolicy: boolean, item: Message) => Permission} */
function decode(isPolicy, item) {
  if (!isPolicy) return { type: 'ROLE', name: item.text(1), policy_name: item.text(2) };
  const entries = item.messages(2).map(it => [it.choice(1) === PERMIT ? 'PERMIT_KEY' : 'DENY_KEY', it.text(2)]);
  return { type: 'POLICY', name: item.text(1), entries };
}

/** @type {(fields: Permission) => string[]} */
function describe({ name, policy_name, entries }) {
  const { policy, role } = words.identity;
  if (!entries) return [sentence(role, name), sentence(policy, policy_name)];
  return [sentence(policy, name), entries.map(([type, key]) => sentence(words.identity[type], key)).join(', ')];
}

/** @type {Family} */
export const identity = {
  names: ['sawtooth_identity'],
  payload: fields => describe(fields).join(': '),
  fields(bytes) {
    const payload = new Message(bytes);
    return decode(payload.choice(1) === POLICY, payload.message(2));
  },
  state: {
    namespace,
    title: words.identity.title,
    hasKeys: true,
    entries: (bytes, address) =>
      new Message(bytes).messages(1).map(it => describe(decode(address.startsWith(POLICIES), it))),
    addresses: name => [POLICIES + shortHash(name, 62), dottedAddress(ROLES, name)],
  },
};
