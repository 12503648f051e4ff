// Asks a node what has become of a transfer id.

import { integerOf, listOf, timeOf } from '../answers.js';
import { fromBase64 } from '../core/codec/bytes.js';
import { BadAnswer, reading } from '../errors.js';
import { DECIMAL, ID, TEXT, checked } from '../forms.js';
import { isForCall } from './terms.js';

/** @typedef {import('../client.js').Client} Client */

const STATUSES = ['free', 'pending', 'offered', 'expired', 'cancelled', 'done', 'used'];

/** @type {(client: Client, account: string, transferId: string) => Promise<Dgt.TransferState>} */
export async function readTransfer(client, account, transferId) {
  const { data } = await client.get(`/dec/accounts/${account}/transfer`, { id: transferId });
  return checkedTransfer(data, account, transferId);
}

/** @type {(found: unknown, account: string, transferId: string) => Dgt.TransferState} */
export function checkedTransfer(found, account, transferId) {
  const transfer = reading(() => transferOf(found));
  if (transfer.account !== account || transfer.id !== transferId) {
    throw new BadAnswer('the node returned another transfer id');
  }
  if (!STATUSES.includes(transfer.status)) {
    throw new BadAnswer(`the transfer id has the status ${transfer.status}, which only a later version knows`);
  }
  return transfer;
}

/** @type {(found: any) => Dgt.TransferState} */
export const transferOf = found => ({
  account: found.account,
  id: found.id,
  status: found.status,
  height: integerOf(found.block_num),
  time: timeOf(found.time_ms),
  once: found.once === true,
  freeFrom: found.free_ms === null ? null : timeOf(found.free_ms),
  pending: found.pending === null ? null : pendingOf(found.pending),
  execution: found.execution === null ? null : executionOf(found.execution),
  cancellation: found.cancellation === null ? null : cancellationOf(found.cancellation),
  offer: found.offer === null ? null : executionOf(found.offer),
  rejected: found.rejected === null ? null : orderOf(found.rejected),
  ...sharedFieldsOf(found),
});

/** @type {(transfer: Dgt.TransferState) => boolean} */
export const hasPaid = ({ execution, run }) => !!(execution ?? run?.payment);

/** @type {(found: unknown) => number} */
export const countOf = found => Number(integerOf(found));

/** @type {(found: any) => Dgt.PendingOrder} */
export function pendingOf(found) {
  const order = found.order === null ? null : orderOf(found.order);
  const shown = found.call;
  const call = shown && { family: shown.contract, version: shown.version, payload: fromBase64(shown.payload) };
  return {
    account: checked(found.account, TEXT),
    id: checked(found.id, TEXT),
    order,
    // The owner reads the call, but signs only the hold.
    call: order && call && isForCall(order, call) ? call : null,
    approvedBy: listOf(found.approved_by, it => checked(it, TEXT)),
    needed: Number(integerOf(found.needed)),
    once: found.once === true,
    lapses: timeOf(found.lapses_ms),
    transactionId: checked(found.transaction_id, ID),
    ...sharedFieldsOf(found),
  };
}

/**
 * The fields that a transfer and a pending order both have.
 * @type {(found: any) => Pick<Dgt.TransferState, 'run' | 'rejections' | 'signers'>}
 */
const sharedFieldsOf = ({ run, rejections, signers }) => ({
  run: run === null ? null : summaryOf(run),
  rejections: listOf(rejections, rejectionOf),
  signers: listOf(signers, signerOf),
});

/** @type {(found: any) => Dgt.RunSummary} */
const summaryOf = found => ({
  id: checked(found.id, TEXT),
  part: countOf(found.part),
  parts: countOf(found.parts),
  count: countOf(found.count),
  total: checked(found.total, DECIMAL),
  digest: checked(found.digest, TEXT),
  text: checked(found.text, TEXT),
  payment: found.payment === null ? null : paymentOf(found.payment),
});

/** @type {(found: any) => Dgt.RunPayment} */
const paymentOf = found => ({
  approvedBy: listOf(found.approved_by, owner => checked(owner, TEXT)),
  time: timeOf(found.time_ms),
  transactionId: checked(found.transaction_id, ID),
});

/** @type {(found: any) => Dgt.OrderRejection} */
const rejectionOf = found => ({
  owner: checked(found.owner, TEXT),
  reason: found.reason,
  time: timeOf(found.time_ms),
  transactionId: checked(found.transaction_id, ID),
});

/** @type {(found: any) => Dgt.OrderSigner} */
const signerOf = ({ owner, key, user, transaction_id }) => ({
  owner: checked(owner, TEXT),
  key,
  user,
  transactionId: transaction_id,
});

/** @type {(found: any) => Dgt.Execution} */
const executionOf = found => ({
  order: orderOf(found.order),
  approvedBy: listOf(found.approved_by, it => checked(it, TEXT)),
  time: timeOf(found.time_ms),
  transactionId: checked(found.transaction_id, ID),
});

/** @type {(found: any) => Dgt.Cancellation} */
const cancellationOf = found => ({ time: timeOf(found.time_ms), transactionId: checked(found.transaction_id, ID) });

/** @type {(found: any) => Dgt.Order} */
const orderOf = found => ({
  verb: checked(found.verb, TEXT),
  text: checked(found.text, TEXT),
  to: found.to === null ? null : checked(found.to, TEXT),
  amount: optionalDecimal(found.amount),
  name: found.name,
  token: found.token,
  arbiter: found.arbiter,
  price: optionalDecimal(found.price),
  offer: found.offer,
  until: found.until_ms === null ? null : timeOf(found.until_ms),
  payer: found.payer,
  payee: found.payee,
  madeBy: found.made_by,
  kind: found.kind,
  decimals: found.decimals,
  cap: optionalDecimal(found.cap),
  account: found.account,
  limit: optionalDecimal(found.limit),
  spendPeriod: found.spend_period,
  on: found.on,
  frozen: found.frozen,
});

/** @type {(found: unknown) => string | null} */
const optionalDecimal = found => (found === null ? null : checked(found, DECIMAL));
