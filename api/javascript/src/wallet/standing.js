// Determines the outcome of a rejected order, or of a withdrawal, from the state of its transfer id.
//
// A rejected batch says little about a payment, since it may be the repeat of one that was made. So the wallet asks
// what has become of the id, at that block or a later one. If an order has the id, the node compares the two. Without
// a response, the outcome is unknown.

import { AlreadyPaid, HeldWithoutCall, StillPending, TransferIdLapsed, TransferIdUsed } from '../errors.js';
import { compare } from './comparison.js';
import { readTransfer } from './transfers.js';
import { checkHeight } from './verdict.js';

/** @typedef {import('./attempts.js').Attempt} Attempt */
/** @typedef {import('./comparison.js').Comparison} Comparison */
/** @typedef {import('./terms.js').Terms} Terms */
/** @typedef {import('./verdict.js').Verdict} Verdict */
/** @typedef {'executed' | 'offered' | 'pending' | 'cancelled' | 'unused'} Standing What has the id, for one command. */

/** @type {(verdict: Verdict, terms: Terms, earlier: Attempt[]) => Promise<Dgt.Outcome>} */
export async function afterRejection(verdict, terms, earlier) {
  const { word, transfer, isApproved, reason } = await comparisonAfter(verdict, terms);
  const { execution, run, offer, pending } = transfer;
  const payment = execution ?? run?.payment;
  if (word === 'already_done' && payment) return { status: 'paid', ...repeatOf(payment) };
  if (word === 'still_offered' && offer) return { status: 'offered', ...repeatOf(offer) };
  if (word === 'lapsed') throw new TransferIdLapsed(transfer);
  if (word === 'held_without_call') {
    throw new HeldWithoutCall('an earlier approval created the hold, and no call has settled it');
  }
  if (word === 'not_called') {
    throw idUsed(transfer, terms.paidCall ? ', without this call' : ', and that hold was settled without its call');
  }
  if (['used', 'other_offer', 'cancelled'].includes(word)) throw idUsed(transfer);
  if (['approved', 'blocked', 'pending'].includes(word) && pending) {
    if (terms.now || !isApproved) throw stillPending(verdict, transfer);
    const { transactionId, approvedBy, needed } = pending;
    return { status: 'pending', transactionId, approvals: approvedBy.length, needed };
  }
  if (word !== 'unused') {
    throw verdict.undecided(reason ?? `the node's verdict is ${JSON.stringify(word)}; do not pay under another id`);
  }
  await verdict.ruleOut(earlier, transfer.time);
  throw verdict.rejected({ mayBeFinal: true });
}

/** @type {(verdict: Verdict, terms: Terms) => Promise<Comparison>} */
async function comparisonAfter(verdict, terms) {
  const transfer = await verdict.asking(transferAfter(verdict));
  const standing = standingOf(verdict, transfer, terms);
  if (standing === 'cancelled' || standing === 'unused') return { word: standing, transfer };
  const ask = async () => {
    const comparison = await compare(verdict.client, verdict.signing, terms, verdict.rejection?.code);
    checkHeight(comparison.transfer.height, await verdict.height());
    return comparison;
  };
  return verdict.asking(ask());
}

/**
 * `owner` is the account under which the signer's approvals are listed.
 * @type {(verdict: Verdict, owner: string) => Promise<Dgt.TransferState>}
 */
export async function afterWithdrawal(verdict, owner) {
  const transfer = await verdict.asking(transferAfter(verdict));
  // Whoever withdraws wants to know that the id has never paid.
  const standing = standingOf(verdict, transfer, { once: true });
  if (standing === 'executed') throw new AlreadyPaid(transfer);
  // After a rejected withdrawal, an approval that is under way may still count.
  if (standing === 'pending' && (verdict.rejection || transfer.pending?.approvedBy.includes(owner))) {
    throw stillPending(verdict, transfer, 'the signer has approved it again');
  }
  // Nothing was withdrawn, so nothing about the payment is final.
  if (verdict.rejection && standing !== 'cancelled') throw verdict.rejected({ mayBeFinal: false });
  if (standing === 'offered') throw verdict.undecided('other owners have opened the offer since');
  return transfer;
}

/** @type {(verdict: Verdict, transferId?: string) => Promise<Dgt.TransferState>} */
export async function transferAfter(verdict, transferId = verdict.signing.transferId) {
  const transfer = await readTransfer(verdict.client, verdict.signing.account, transferId);
  checkHeight(transfer.height, await verdict.height());
  return transfer;
}

/** @type {(verdict: Verdict, transfer: Dgt.TransferState, terms: { once?: boolean }) => Standing} */
function standingOf(verdict, transfer, { once }) {
  const { execution, run, cancellation, pending, offer, freeFrom } = transfer;
  if (run?.payment || (execution && once !== false)) return 'executed';
  // The id may have been in use for the command, and be free by now.
  const earliestMs = Math.min(transfer.time.getTime(), verdict.signing.timeMs);
  const isWithinWeek = freeFrom !== null && earliestMs < freeFrom.getTime();
  if (!(transfer.once || isWithinWeek || verdict.saysIdIsUsed)) return pending ? 'pending' : 'unused';
  if (cancellation) return 'cancelled';
  if (execution) return 'executed';
  if (offer) return 'offered';
  throw unknownUse(verdict, transfer);
}

/** @type {(verdict: Verdict, transfer: Dgt.TransferState) => import('../errors.js').Undecided} */
export function unknownUse(verdict, { id, once }) {
  if (!once) {
    return verdict.undecided("this node cannot determine the transfer id's use; query one with a longer history");
  }
  return verdict.undecided(
    `the transfer id ${JSON.stringify(id)} is sealed as already used, and the ledger does not show for which order; ` +
      'check your own records, and do not pay under another id',
  );
}

/** @type {(first: Dgt.RunPayment) => Omit<Dgt.Offered, 'status'>} */
const repeatOf = ({ transactionId, time }) => ({ transactionId, isRepeat: true, firstTimeMs: time.getTime() });

/** @type {(transfer: Dgt.TransferState, difference?: string) => TransferIdUsed} */
const idUsed = (transfer, difference = '') =>
  new TransferIdUsed(`the transfer id ${JSON.stringify(transfer.id)} ${lastUse(transfer)}${difference}`, { transfer });

/**
 * `cause` is for a batch that was committed.
 * @type {(verdict: Verdict, transfer: Dgt.TransferState, cause?: string) => StillPending}
 */
export function stillPending({ batch, rejection }, transfer, cause = 'the order awaits approval') {
  if (rejection) return new StillPending(transfer, rejection.message, rejection);
  const ids = { batchId: batch.id, transactionId: batch.transactions[0].id, blockId: null };
  return new StillPending(transfer, cause, ids);
}

/** @type {(transfer: Dgt.TransferState) => string} */
function lastUse({ status, execution, run, cancellation, offer, rejections }) {
  if (run?.payment) return `was used otherwise: ${run.text}`;
  if (status === 'expired') return 'was an offer, which has expired';
  const use = execution ?? (cancellation ? null : offer);
  if (!use && cancellation && rejections.length) {
    const reasons = rejections.map(({ owner, reason }) => (reason ? `${owner}: ${JSON.stringify(reason)}` : owner));
    return `was rejected for ever at ${cancellation.time.toISOString()} by ${reasons.join(', ')}`;
  }
  if (!use) return 'was cancelled';
  const { verb, amount, to, text } = use.order;
  const words = verb === 'send' ? `send ${amount} to ${to}` : text;
  return cancellation ? `was cancelled, and earlier used to ${words}` : `was used otherwise: ${words}`;
}
