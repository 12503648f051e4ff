// UI texts for proofs.

import { proofReasons } from '../../client.js';

export const checks = {
  block: 'Let your browser verify that this block is final.',
  transaction: 'Let your browser verify this transaction’s finality, outcome and state changes.',
  batch: 'Let your browser verify that this batch is final.',
  value: 'Let your browser verify this value.',
  balance: 'Let your browser verify this balance.',
  absence: 'Let your browser verify that this address has no value.',
  payload: 'Check payload and signer',
  proven: 'Proven by your network file.',
  recorded: 'Recorded, but not proven to be executed.',
  consistent: 'Consistent, but this node supplied the keys.',
  invalid: 'Invalid.',
  incomplete: 'Incomplete, so nothing is proven.',
  unchecked: 'Not checked.',
  rowProof: 'Only dgt can verify the proof of a container’s row:',
  addTrust: 'Add your network file to prove it',
  unvoted: 'No committee voted for block {0}, or for any validators that it appoints:',
  unvotedHelp: 'Only a rollback in the network file makes it final. Confirm the network id with the members.',
  signedBy: 'Signed by',
  elsewhere: 'Verify it without this node',
  caveat:
    'A page cannot vouch for the node that serves it. Check its proofs with dgt, or on another node that you trust.',
  save: 'Download the proof',
  trust: 'Your network file',
  trustHelp: 'Run this on your own copy of the network file, and paste the output. It stays in this browser.',
  acceptUnvoted: 'Accepted network id, after a relaunch',
  useTrust: 'Trust this network',
  trusted: 'Proofs are checked against this network.',
  forget: 'Forget it',
  badTrust: 'The lines “network”, “committee” and “block 0” are needed. Paste the whole output.',
  noStorage: 'This browser does not let the page store it.',
  file: 'A proof from another node',
  fileHelp: 'A JSON file with a certificate or a proof. It stays in this browser.',
};

export const reasons = {
  json: 'The file is not JSON, or is larger than 64 MiB.',
  ...proofReasons,
  other: 'The proof does not match what the node shows on this page.',
};
