// The sawtooth_settings family: the network's settings, and the votes on them.

import { Message, fromBase64 } from '../client.js';
import { families as words } from '../words/en.js';
import { dottedAddress, sentence } from './common.js';

export const SETTINGS = '000000';
/** The key prefix of the voting settings. */
export const VOTE = 'sawtooth.settings.vote.';
const [PROPOSE, ACCEPT] = [1, 1];

/** @type {(bytes: Bytes) => string[][]} */
export const decodeSettings = bytes => new Message(bytes).messages(1).map(entry => [entry.text(1), entry.text(2)]);

/** @type {(proposal: Message) => string} */
const describeProposal = proposal => sentence(words.settings.propose, proposal.text(1), proposal.text(2));

/** @param {string} value */
export const decodeProposals = value =>
  new Message(fromBase64(value)).messages(1).map(candidate => ({
    id: candidate.text(1),
    summary: describeProposal(candidate.message(2)),
    votes: candidate.messages(3).map(vote => ({ key: vote.text(1), accepts: vote.choice(2) === ACCEPT })),
  }));

/** @type {Family} */
export const settings = {
  names: ['sawtooth_settings', 'dgt_settings'],
  payload(bytes) {
    const payload = new Message(bytes);
    const data = payload.message(2);
    if (payload.choice(1) === PROPOSE) return describeProposal(data);
    return sentence(data.choice(2) === ACCEPT ? words.settings.accept : words.settings.reject, data.text(1));
  },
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
