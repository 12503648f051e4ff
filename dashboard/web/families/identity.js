// The sawtooth_identity family: policies that permit or deny keys, and the roles that use those policies.

import { Message, shortHash } from '../client.js';
import { families as words } from '../words/en.js';
import { dottedAddress, sentence } from './common.js';

const namespace = '00001d';
const [POLICIES, ROLES] = [`${namespace}00`, `${namespace}01`];
const [POLICY, PERMIT] = [1, 1];

/** @type {(isPolicy: boolean, item: Message) => string[]} */
function describe(isPolicy, item) {
  const { policy, role, permit, deny } = words.identity;
  if (!isPolicy) return [sentence(role, item.text(1)), sentence(policy, item.text(2))];
  const rules = item.messages(2).map(entry => sentence(entry.choice(1) === PERMIT ? permit : deny, entry.text(2)));
  return [sentence(policy, item.text(1)), rules.join(', ')];
}

/** @type {Family} */
export const identity = {
  names: ['sawtooth_identity'],
  payload(bytes) {
    const payload = new Message(bytes);
    return describe(payload.choice(1) === POLICY, payload.message(2)).join(': ');
  },
  fields(bytes) {
    const payload = new Message(bytes);
    const item = payload.message(2);
    if (payload.choice(1) !== POLICY) return { type: 'ROLE', name: item.text(1), policy_name: item.text(2) };
    const entries = item.messages(2).map(it => [it.choice(1) === PERMIT ? 'PERMIT_KEY' : 'DENY_KEY', it.text(2)]);
    return { type: 'POLICY', name: item.text(1), entries };
  },
  state: {
    namespace,
    title: words.identity.title,
    hasKeys: true,
    entries: (bytes, address) => new Message(bytes).messages(1).map(it => describe(address.startsWith(POLICIES), it)),
    addresses: name => [POLICIES + shortHash(name, 62), dottedAddress(ROLES, name)],
  },
};
