// Tells whether the order that has used a transfer id has done all that the caller now asks for.
//
// The record of the id has the order's fields. The caller also asks for a duration and perhaps for a contract's call,
// which the record does not store. The rules are in docs/reference/transfer-ids.md, "What counts as a repeat".

import { listOf } from '../answers.js';
import { decAddress } from '../core/addresses.js';
import { fromBase64, toHex } from '../core/codec/bytes.js';
import { BadAnswer, DgtError, HeldWithoutCall, hasCode, reading } from '../errors.js';
import { ID, checked } from '../forms.js';
import { ACCOUNT_NOT_FOUND } from './accounts.js';
import { hasSameFields } from './terms.js';

/** @typedef {import('../client.js').Client} Client */
/** @typedef {import('./terms.js').Terms} Terms */
/** @typedef {import('./verdict.js').Verdict} Verdict */

/** How far the first signer's clock may be ahead. The ledger allows no more. */
const CLOCK_SKEW_MS = 300_000;
/** A duration counts from the signing, and the block may come until the order expires. */
const SLACK_MS = CLOCK_SKEW_MS + 300_000;
const SEARCHED_REVISIONS = 1000;

/**
 * Whether a pending order is the one that is asked for. With a duration, it may end earlier.
 * @type {(terms: Terms, pending: Dgt.Order | null) => boolean}
 */
export function mayJoin({ order, lastsMs }, pending) {
  if (!pending || !hasSameFields(order, pending)) return false;
  if (lastsMs === undefined || !pending.until || !order.until) return endsAlike(order, pending);
  return pending.until.getTime() - order.until.getTime() <= CLOCK_SKEW_MS;
}

/**
 * Null if the order repeats `first`. Otherwise the words that follow the text of `first` in the error, if any.
 * Throws `Undecided` if the node cannot tell, and `HeldWithoutCall` if the call is still to be made.
 * @type {(verdict: Verdict, terms: Terms, first: Dgt.Execution) => Promise<string | null>}
 */
export async function difference(verdict, terms, first) {
  const { client, signing } = verdict;
  const { order, call, paidCall } = terms;
  if (!hasSameFields(order, first.order)) return '';
  if (!(await verdict.asking(endsAsAsked(verdict, terms, first)))) return ', with another end';
  if (paidCall) return (await verdict.asking(batchHasCall(client, first, paidCall))) ? null : ', without this call';
  if (!call) return null;
  const hold = decAddress('holds', order.name ?? '', signing.account);
  if (await verdict.asking(isStillHeld(client, hold, first))) {
    throw new HeldWithoutCall('an earlier approval created the hold, and no call has settled it');
  }
  if (await verdict.asking(batchHasCall(client, first, call))) return null;
  const settlement = await verdict.asking(settledBy(client, hold, first));
  return isSameCall(settlement, call) ? null : ', and that hold was settled without its call';
}

/**
 * The family, version and payload of a committed transaction.
 * @type {(client: Client, transactionId: string) => Promise<Dgt.Call>}
 */
async function readTransaction(client, transactionId) {
  const { data } = await client.get(`/transactions/${transactionId}`);
  return reading(() => callOf(data));
}

/** @type {(verdict: Verdict, terms: Terms, first: Dgt.Execution) => Promise<boolean>} */
async function endsAsAsked({ client, signing }, { order, lastsMs }, first) {
  if (lastsMs === undefined || !first.order.until || !order.until) return endsAlike(order, first.order);
  // A caller that means a fixed date computes a shorter duration at each retry.
  if (Math.abs(first.order.until.getTime() - order.until.getTime()) <= SLACK_MS) return true;
  const excessMs = first.order.until.getTime() - first.time.getTime() - Number(lastsMs);
  if (excessMs >= -SLACK_MS) return excessMs <= SLACK_MS;
  // The duration began with the first approval, which may have been days before the last.
  if (first.approvedBy.length) return first.approvedBy.length > 1;
  try {
    const { data } = await client.get(`/dec/accounts/${signing.account}`);
    return reading(() => data.owners.needed > 1);
  } catch (error) {
    if (hasCode(error, ACCOUNT_NOT_FOUND)) return false;
    throw error;
  }
}

/**
 * Another transfer id may have made a hold for the same call since.
 * @type {(client: Client, hold: string, made: Dgt.Execution) => Promise<boolean>}
 */
async function isStillHeld(client, hold, made) {
  if (!(await client.state(hold))) return false;
  for await (const newest of writersOf(client, hold)) return newest === made.transactionId;
  return true;
}

/**
 * The transactions that have written to the hold's address, newest first.
 * @type {(client: Client, hold: string) => AsyncGenerator<string, void>}
 */
async function* writersOf(client, hold) {
  let searched = 0;
  for await (const { data } of client.pages(`/state/${hold}/history`)) {
    for (const revision of data) yield* reading(() => listOf(revision.transactions, id => checked(id, ID))).reverse();
    searched += data.length;
    if (searched >= SEARCHED_REVISIONS) return;
  }
}

/** @type {(client: Client, hold: Dgt.Execution, call: Dgt.Call) => Promise<boolean>} */
async function batchHasCall(client, { transactionId }, call) {
  const matches = await client.get('/find', { id: transactionId });
  const found = reading(() => listOf(matches.data, match => match).find(match => match.kind === 'transaction'));
  if (!found?.block_id) {
    throw new DgtError("the node no longer stores the earlier order's block; query a node with a longer history");
  }
  const { data } = await client.get(`/blocks/${reading(() => checked(found.block_id, ID))}`);
  /** @type {any[][]} */
  const batches = reading(() => listOf(data.batches, batch => listOf(batch.transactions, one => one)));
  for (const transactions of batches) {
    const at = transactions.findIndex(transaction => transaction?.header_signature === transactionId);
    if (at >= 0) return reading(() => transactions.slice(at + 1).some(later => isSameCall(callOf(later), call)));
  }
  throw new BadAnswer('the earlier order is missing from its block');
}

/**
 * The transaction that was the next to write to the hold's address.
 * @type {(client: Client, hold: string, made: Dgt.Execution) => Promise<Dgt.Call>}
 */
async function settledBy(client, hold, made) {
  let later = '';
  for await (const writer of writersOf(client, hold)) {
    if (writer === made.transactionId && later) return readTransaction(client, later);
    later = writer;
  }
  throw new DgtError('the node cannot determine what settled the hold; query a node with a longer history');
}

/** @type {(one: Dgt.Order, other: Dgt.Order) => boolean} */
const endsAlike = (one, other) => one.until?.getTime() === other.until?.getTime();

/** @type {(one: Dgt.Call, other: Dgt.Call) => boolean} */
const isSameCall = (one, other) =>
  one.family === other.family && one.version === other.version && toHex(one.payload) === toHex(other.payload);

/** @type {(transaction: any) => Dgt.Call} */
const callOf = ({ header, payload }) => ({
  family: header.family_name,
  version: header.family_version,
  payload: fromBase64(payload),
});
