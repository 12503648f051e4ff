// Verifies a proof or a certificate by the same rules as `dgt verify-proof` and `dgt verify-certificate`.

import { anchorOf, checkFinal, isConfirmed } from './anchor.js';
import { Invalid, ensure, reasons } from './ensure.js';
import { decodeHeader } from './header.js';
import { checkInclusion } from './inclusion.js';
import { checkState } from './state.js';

/** The families whose transactions may be mere approvals. */
const ORDER_FAMILIES = ['dec', 'dgt_trade', 'dgt_run'];

/**
 * @param {any} document A node's response, or the output of `dgt transaction proof`.
 * @param {any} network The `data` field of the `/network` response.
 * @param {Dgt.Trust | undefined} trust
 * @returns {Promise<Dgt.Verdict>}
 */
export async function verify(document, network, trust) {
  try {
    const anchor = anchorOf(network, trust);
    const claim = await ('certificate' in document.data ? checkFinal : checkProof)(anchor, document.data);
    if (document.receipt) {
      const { header, transactionId, values, events, unvoted } = await checkProof(anchor, document.receipt);
      ensure(claim.transaction && events && transactionId === claim.transactionId, 'transaction');
      ensure(header.id === claim.header.id, 'transaction');
      Object.assign(claim, { values, events });
      // Another committee could have certified the receipt.
      claim.unvoted.push(...unvoted.filter(({ id }) => !claim.unvoted.some(it => it.id === id)));
    }
    checkLabels(document, claim);
    if (!trust) return { result: 'consistent', claim };
    for (const block of claim.unvoted) ensure(isConfirmed(anchor, trust.acceptUnvoted, block), 'unvoted');
    return { result: mayBeMereApproval(claim) ? 'recorded' : 'proven', claim };
  } catch (error) {
    // Any error other than `Invalid` is caused by a missing or malformed field.
    return { result: 'invalid', reason: error instanceof Invalid ? error.message : reasons.encoding };
  }
}

/**
 * Whoever hands out the proof of an approval could remove its receipt.
 * @type {(claim: Dgt.Claim) => boolean}
 */
const mayBeMereApproval = ({ transaction, events }) =>
  ORDER_FAMILIES.includes(transaction?.family ?? '') && (!events || events.some(it => it.type === 'dec/approval'));

/**
 * No vote covers a label, but a reader may take it from the file. It may be missing.
 * @type {(shown: unknown, proven: string | bigint) => void}
 */
const checkLabel = (shown, proven) => ensure(`${shown ?? proven}` === `${proven}`, 'label');

/** @type {(document: any, claim: Dgt.Claim) => void} */
function checkLabels({ head, data, receipt }, { header, signers }) {
  if ('certificate' in data) {
    const last = decodeHeader(data.headers.at(-1));
    checkLabel(data.epoch, last.epoch);
    checkLabel(data.statement?.block_id, last.id);
    checkLabel(data.statement?.block_num, last.height);
    for (const section of data.sections ?? []) {
      for (const vote of section.signers ?? []) ensure(signers.includes(vote.name), 'label');
    }
    return;
  }
  checkLabel(head, header.id);
  for (const proof of [data, receipt]) {
    checkLabel(proof?.block.block_num, header.height);
    checkLabel(proof?.block.id, header.id);
  }
}

/** @type {(anchor: Dgt.Anchor, answer: any) => Promise<Dgt.Claim>} */
async function checkProof(anchor, answer) {
  const block = await checkFinal(anchor, answer.block);
  return { ...block, ...(typeof answer.root === 'string' ? checkInclusion : checkState)(answer, block.header) };
}
