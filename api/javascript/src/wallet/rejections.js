// Rejects and seals transfer ids.
//
// An owner's rejection always commits, even if the id has paid or other owners can still approve the order. The result
// therefore follows from the id's state after that block, as in the Rust client's `Closure`.

import { signBatch } from '../batch.js';
import { decAddress } from '../core/addresses.js';
import { fromText } from '../core/codec/bytes.js';
import { AlreadyPaid, PartlyPaid, Rejected, WouldBeRejected } from '../errors.js';
import { TEXT, checked } from '../forms.js';
import { signReject } from './commands.js';
import { readRun } from './runs.js';
import { stillPending, transferAfter, unknownUse } from './standing.js';
import { hasPaid, readTransfer } from './transfers.js';
import { Verdict } from './verdict.js';

/** @typedef {import('../client.js').Client} Client */
/** @typedef {import('./commands.js').Signing} Signing */

const REASON_BYTES = 200;
const CONTROL_CHARACTER = /[\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]/;
/** What a rejection can achieve, from the best result to the worst. */
const [VOID, SEALED, PAID, USED, OPEN, PENDING] = [0, 1, 2, 3, 4, 5];

/** @type {(reason: unknown) => string | null} */
export function checkedReason(reason) {
  if (reason == null) return null;
  const text = checked(reason, TEXT);
  if (fromText(text).length > REASON_BYTES || CONTROL_CHARACTER.test(text)) {
    throw new RangeError(`the reason must be at most ${REASON_BYTES} bytes of text without control characters`);
  }
  return text;
}

/**
 * @param {Client} client
 * @param {Signing} signing
 * @param {{ reason: string | null, isSeal: boolean }} terms
 * @returns {Promise<Dgt.TransferState>}
 */
export async function reject(client, signing, terms) {
  if (!terms.isSeal) await refuseNameOfHold(client, signing);
  const ids = await idsToReject(client, signing);
  const rejections = await Promise.all(ids.map(transferId => signReject({ ...signing, transferId }, terms)));
  const batch = await signBatch(signing.signer, rejections, { final: true });
  let failure;
  try {
    await client.submit(batch);
  } catch (error) {
    if (!(error instanceof Rejected)) throw error;
    failure = error;
  }
  const verdict = new Verdict(client, signing, batch, failure);
  return conclude(verdict, await verdict.asking(partsAfter(verdict, ids)), terms.isSeal);
}

/**
 * The state of the rejected ids, and of any part that the maker has begun in the meantime.
 * @type {(verdict: Verdict, ids: string[]) => Promise<Dgt.TransferState[]>}
 */
async function partsAfter(verdict, ids) {
  const parts = await Promise.all(ids.map(id => transferAfter(verdict, id)));
  const begun = (await idsToReject(verdict.client, verdict.signing)).filter(id => !ids.includes(id));
  return [...parts, ...(await Promise.all(begun.map(id => transferAfter(verdict, id))))];
}

/** @type {(verdict: Verdict, parts: Dgt.TransferState[], isSeal: boolean) => Dgt.TransferState} */
function conclude(verdict, parts, isSeal) {
  const closures = parts.map(part => closureOf(part, isSeal));
  const worst = Math.max(...closures);
  const transfer = parts[closures.indexOf(worst)];
  if (worst === VOID || worst === SEALED) return transfer;
  if (worst === PAID) throw closures.includes(VOID) ? new PartlyPaid(parts) : new AlreadyPaid(transfer);
  if (worst === USED) throw unknownUse(verdict, transfer);
  if (worst === PENDING) throw stillPending(verdict, transfer, 'other owners can still approve the order');
  // Nothing was rejected, so nothing about the payment is final.
  if (verdict.rejection && !parts.some(hasPaid)) throw verdict.rejected({ mayBeFinal: false });
  throw verdict.undecided(`the transfer id ${JSON.stringify(transfer.id)} can still be used; reject again`);
}

/** @type {(transfer: Dgt.TransferState, isSeal: boolean) => number} */
function closureOf(transfer, isSeal) {
  const { status, once, cancellation } = transfer;
  if (status === 'pending') return PENDING;
  if (status === 'offered') return OPEN;
  if (once && cancellation && !hasPaid(transfer)) return VOID;
  if (once && isSeal) return SEALED;
  if (hasPaid(transfer)) return PAID;
  return status === 'used' ? USED : OPEN;
}

/**
 * The id itself, followed by those of the other parts if it names a run.
 * @type {(client: Client, signing: Signing) => Promise<string[]>}
 */
async function idsToReject(client, { account, transferId }) {
  const run = await readRun(client, account, transferId);
  const laterParts = run.id === transferId ? run.parts.slice(1) : [];
  // An unrelated order may have the id of a part that was never begun.
  return [transferId, ...laterParts.filter(part => part.state !== 'used').map(part => part.transfer.id)];
}

/**
 * The command gives a hold a transfer id that differs from its name. Voiding the name would pass for the hold's end.
 * @type {(client: Client, signing: Signing) => Promise<void>}
 */
async function refuseNameOfHold(client, { account, transferId }) {
  if (!(await client.state(decAddress('holds', transferId, account)))) return;
  const { status, execution, offer, rejected, run } = await readTransfer(client, account, transferId);
  if (!['free', 'cancelled'].includes(status) || execution || offer || rejected || run) return;
  const cause = `${JSON.stringify(transferId)} is the name of an open hold, not the transfer id of an order`;
  throw new WouldBeRejected(`${cause}. A rejection would not stop the hold; use refund`);
}
