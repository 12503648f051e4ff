// Why a proof is invalid.

export const reasons = {
  encoding: 'This is not a proof: a field is missing or malformed.',
  trust: 'This node’s network does not match your network file. After a rollback, use the new file.',
  network: 'The block belongs to another network, or was rolled back.',
  committee: 'The block belongs to another committee.',
  epoch:
    'Committee changes are missing, because nodes truncate very long lists. Save the pages of /network?from_epoch=N, and pass each to dgt with --epochs.',
  chain: 'The headers are not consecutive.',
  genesis: 'There is no certificate, and the network file does not define this block.',
  certificate: 'The certificate is not a finalization of this block.',
  quorum: 'The signers are not a quorum.',
  signature: 'A signature does not verify.',
  root: 'The proof does not lead to the root in the block’s header.',
  transaction: 'The proof belongs to another transaction.',
  label: 'The file was altered.',
  unvoted: 'No committee voted for this block or its validators. Confirm the network id with the members.',
};

export class Invalid extends Error {}

/**
 * @param {unknown} condition
 * @param {keyof typeof reasons} reason
 * @returns {asserts condition}
 */
export function ensure(condition, reason) {
  if (!condition) throw new Invalid(reasons[reason]);
}
