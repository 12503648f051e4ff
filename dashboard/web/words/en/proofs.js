// The texts about proofs.

export const checks = {
  block: 'Let your browser verify that this block is final.',
  transaction: 'Let your browser verify that this transaction is final, and what it changed.',
  batch: 'Let your browser verify that this batch is final.',
  value: 'Let your browser verify this value.',
  balance: 'Let your browser verify this balance.',
  absence: 'Let your browser verify that this address has no value.',
  payload: 'Check payload and signer',
  proven: 'Proven by your network file.',
  consistent: 'Consistent, but this node supplied the keys.',
  invalid: 'Invalid.',
  incomplete: 'Incomplete, so nothing is proven.',
  addTrust: 'Add your network file to prove it',
  signedBy: 'Signed by',
  elsewhere: 'Verify it without this node',
  caveat:
    'A page cannot vouch for the node that serves it. Check that node’s proofs on a node that you trust, or with dgt.',
  save: 'Download the proof',
  trust: 'Your network file',
  trustHelp: 'Run this on your own copy of the network file, and paste the output. It stays in this browser.',
  useTrust: 'Trust this network',
  trusted: 'Proofs are checked against this network.',
  forget: 'Forget it',
  badTrust: 'The lines “network”, “committee” and “block 0” are needed. Paste the whole output.',
  noStorage: 'This browser does not let the page store anything.',
  file: 'A proof from another node',
  fileHelp: 'Choose a JSON file with a certificate or a proof. It stays in this browser.',
};

export const reasons = {
  json: 'The file is not JSON, or is larger than 64 MiB.',
  encoding: 'This is not a proof: a field is missing or malformed.',
  trust: 'This node’s network is not the one of your network file. After a rollback, use the new file.',
  network: 'The block belongs to another network, or was rolled back.',
  committee: 'The block belongs to another committee.',
  epoch:
    'Changes of the committee are missing; nodes cut very long lists short. Save the pages of /network?from_epoch=N, and pass each to dgt with --epochs.',
  chain: 'The headers are not consecutive.',
  genesis: 'There is no certificate, and the network file does not define this block.',
  certificate: 'The certificate is not a finalization of this block.',
  quorum: 'The signers are not a quorum.',
  signature: 'A signature does not verify.',
  root: 'The proof does not lead to the root in the block’s header.',
  transaction: 'The proof belongs to another transaction.',
  other: 'The proof does not match what the node shows on this page.',
};
