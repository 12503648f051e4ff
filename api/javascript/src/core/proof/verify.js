// Verifies a proof or a certificate by the same rules as `dgt verify-proof` and `dgt verify-certificate`.

import { anchorOf, checkFinal } from './anchor.js';
import { Invalid, ensure, reasons } from './ensure.js';
import { checkInclusion } from './inclusion.js';
import { checkState } from './state.js';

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
      const { transactionId, values, events, unvoted } = await checkProof(anchor, document.receipt);
      ensure(claim.transaction && events && transactionId === claim.transactionId, 'transaction');
      Object.assign(claim, { values, events });
      // A genuine transaction could come with a receipt from a forged block.
      claim.unvoted.push(...unvoted.filter(({ id }) => !claim.unvoted.some(it => it.id === id)));
    }
    return { result: trust ? 'proven' : 'consistent', claim };
  } catch (error) {
    // Any error other than `Invalid` is caused by a missing or malformed field.
    return { result: 'invalid', reason: error instanceof Invalid ? error.message : reasons.encoding };
  }
}

/** @type {(anchor: Dgt.Anchor, answer: any) => Promise<Dgt.Claim>} */
async function checkProof(anchor, answer) {
  const block = await checkFinal(anchor, answer.block);
  return { ...block, ...(typeof answer.root === 'string' ? checkInclusion : checkState)(answer, block.header) };
}
