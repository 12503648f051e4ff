// The sawtooth_settings family: the network's settings, and the votes on them.

import { Message, fromBase64 } from '../client.js';
import { families as words } from '../words/en.js';
import { dottedAddress, sentence } from './common.js';

export const SETTINGS = '000000';
export const VOTE = 'sawtooth.settings.vote.';
const [PROPOSE, ACCEPT] = [1, 1];

/** @type {(bytes: Bytes) => string[][]} */
export const decodeSettings = bytes => new Message(bytes).messages(1).map(entry => [entry.text(1), entry.text(2)]);

/** @type {(name: string, value: string) => string} */
function describeProposal(name, value) {
  if (name !== 'dgt.admin_keys') return sentence(words.settings.propose, name, value);
  return sentence(value.includes(' ') ? words.settings.replace : words.settings.open, ...value.split(' '));
}

/** @param {string} base64 */
export const decodeProposals = base64 =>
  new Message(fromBase64(base64)).messages(1).map(candidate => {
    const [setting, value] = [1, 2].map(field => candidate.message(2).text(field));
    const votes = candidate.messages(3).map(vote => ({ key: vote.text(1), accepts: vote.choice(2) === ACCEPT }));
    return { id: candidate.text(1), setting, value, summary: describeProposal(setting, value), votes };
  });

/** @type {Family} */
export const settings = {
  names: ['sawtooth_settings', 'dgt_settings'],
  payload: ({ setting, value, vote, proposal_id }) =>
    vote ? sentence(words.settings[vote], proposal_id) : describeProposal(setting, value),
  fields(bytes) {
    const payload = new Message(bytes);
    const data = payload.message(2);
    return payload.choice(1) === PROPOSE
      ? { action: 'PROPOSE', setting: data.text(1), value: data.text(2), nonce: data.text(3) }
      : { action: 'VOTE', proposal_id: data.text(1), vote: data.choice(2) === ACCEPT ? 'ACCEPT' : 'REJECT' };
  },
  collectsVotes: true,
  state: {
    namespace: SETTINGS,
    title: words.settings.title,
    hasKeys: true,
    entries: bytes =>
      decodeSettings(bytes).map(([key, value]) => [
        key,
        key === `${VOTE}proposals`
          ? decodeProposals(value)
              .map(it => it.summary)
              .join('; ')
          : value,
      ]),
    addresses: name => [dottedAddress(SETTINGS, name)],
  },
};
