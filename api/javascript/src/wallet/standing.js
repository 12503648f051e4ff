// Tells the outcome of a rejected order, or of a cancellation, from the state of its transfer id.
//
// A rejected batch says little about a payment, since it may be the repeat of one that was made. So the wallet asks
// what has become of the id, at that block or a later one. If it gets no answer, the outcome is unknown. These are the
// rules of the Rust client, in api/client/src/wallet.

import { AlreadyPaid, StillPending, TransferIdUsed } from '../errors.js';
import { seenAs } from '../members.js';
import { accountOf } from './accounts.js';
import { difference, mayJoin } from './repeats.js';
import { readTransfer } from './transfers.js';
import { checkHeight } from './verdict.js';

/** @typedef {import('./attempts.js').Attempt} Attempt */
/** @typedef {import('./terms.js').Terms} Terms */
/** @typedef {import('./verdict.js').Verdict} Verdict */
/**
 * What has the id, as far as one command is concerned. At most one field is set, and none if the id is unused.
 * @typedef {Partial<Pick<Dgt.TransferState, 'execution' | 'cancellation' | 'pending' | 'offer'>>} Standing
 */

/** @type {(verdict: Verdict, terms: Terms, earlier: Attempt[]) => Promise<Dgt.Outcome>} */
export async function afterRejection(verdict, terms, earlier) {
  const transfer = await verdict.asking(transferAfter(verdict));
  const { run } = transfer;
  if (run?.payment) {
    if (isSamePart(terms, run)) return { status: 'paid', transactionId: run.payment.transactionId, isRepeat: true };
    const message = `the transfer id ${JSON.stringify(transfer.id)} was used otherwise: ${run.text}`;
    throw new TransferIdUsed(message, { transfer });
  }
  const { execution, cancellation, pending, offer } = standingOf(verdict, transfer, terms);
  const first = execution ?? (transfer.status === 'offered' ? offer : null);
  // The end of an accepted offer counts from its opening.
  const differs = first ? await difference(verdict, terms, transfer.offer ?? first) : '';
  if (first && differs === null) {
    const { transactionId } = first;
    if (execution) return { status: 'paid', transactionId, isRepeat: true };
    return { status: 'offered', transactionId, isRepeat: true };
  }
  if (execution || cancellation || offer) {
    const message = `the transfer id ${JSON.stringify(transfer.id)} ${lastUse(transfer)}${differs}`;
    throw new TransferIdUsed(message, { transfer });
  }
  if (pending) {
    if (terms.now || !(await hasApproved(verdict, terms, pending))) throw stillPending(verdict, transfer);
    const { transactionId, approvedBy, needed } = pending;
    return { status: 'pending', transactionId, approvals: approvedBy.length, needed };
  }
  await verdict.ruleOut(earlier, transfer.time);
  throw verdict.rejected({ mayBeFinal: true });
}

/** @type {(verdict: Verdict) => Promise<Dgt.TransferState>} */
export async function afterCancel(verdict) {
  const transfer = await verdict.asking(transferAfter(verdict));
  if (transfer.run?.payment) throw new AlreadyPaid(transfer);
  // Whoever cancels wants to know that the id has never paid.
  const { execution, cancellation, pending, offer } = standingOf(verdict, transfer, { once: true });
  if (execution) throw new AlreadyPaid(transfer);
  if (pending) throw stillPending(verdict, transfer);
  // Nothing was cancelled, so nothing about the payment is final.
  if (verdict.rejection && !cancellation) throw verdict.rejected({ mayBeFinal: false });
  if (offer) throw verdict.undecided('other owners have opened the offer since');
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
  const { execution, cancellation, pending, offer, freeFrom } = transfer;
  if (once && execution) return { execution };
  // The id may have been in use for the command, and be free by now.
  const earliestMs = Math.min(transfer.time.getTime(), verdict.signing.timeMs);
  const isWithinWeek = freeFrom !== null && earliestMs < freeFrom.getTime();
  if (!(transfer.once || isWithinWeek || verdict.saysIdIsUsed)) return { pending };
  if (cancellation) return { cancellation };
  if (execution) return { execution };
  if (offer) return { offer };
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

/** @type {(terms: Terms, found: Dgt.RunSummary | null) => boolean} */
const isSamePart = ({ run }, found) =>
  !!run && !!found && run.digest === found.digest && run.part === found.part && run.parts === found.parts;

/** @type {(verdict: Verdict, terms: Terms, pending: Dgt.PendingOrder) => Promise<boolean>} */
async function hasApproved(verdict, terms, pending) {
  const isSame = mayJoin(terms, pending.order) || isSamePart(terms, pending.run);
  if (!isSame || (terms.once && !pending.once)) return false;
  return pending.approvedBy.includes(accountOf(await verdict.asking(seenAs(verdict.client, verdict.signing.signer))));
}

/**
 * `cause` is for a batch that was committed.
 * @type {(verdict: Verdict, transfer: Dgt.TransferState, cause?: string) => StillPending}
 */
export function stillPending({ batch, rejection }, transfer, cause = 'other owners have approved it') {
  if (rejection) return new StillPending(transfer, rejection.message, rejection);
  const ids = { batchId: batch.id, transactionId: batch.transactions[0].id, blockId: null };
  return new StillPending(transfer, cause, ids);
}

/** @type {(transfer: Dgt.TransferState) => string} */
function lastUse({ status, execution, cancellation, offer, rejections }) {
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
