// Posts an order with all that shares its batch, and finds out what the verdict means for its transfer id.

import { signBatch, signTransaction } from '../batch.js';
import { DgtError, HeldWithoutCall, Rejected, Undecided, messageOf, reading } from '../errors.js';
import { seenAs } from '../members.js';
import { BUILT_IN } from '../forms.js';
import { accountOf } from './accounts.js';
import { beginAttempt, endAttempt, noteSigned } from './attempts.js';
import { signCall, signOrder } from './commands.js';
import { compare } from './comparison.js';
import { readPartLines } from './runs.js';
import * as standing from './standing.js';
import { isForCall, movesSameCoins, needsCall, newOrder } from './terms.js';
import { readTransfer } from './transfers.js';
import { Verdict } from './verdict.js';

/** @typedef {import('./commands.js').Signing} Signing */
/** @typedef {import('./terms.js').Terms} Terms */

const UNPAID_PRICE = 'it delivers tokens without payment, although it names a price; cancel it, and offer them instead';
const NO_REPEAT = { isRepeat: false, firstTimeMs: null };

/** One call of a wallet. */
export class Giving {
  /**
   * @param {import('../client.js').Client} client
   * @param {Signing} signing
   * @param {Dgt.Draft[]} companions They follow the order in its batch.
   */
  constructor(client, signing, companions) {
    this.client = client;
    this.signing = signing;
    this.companions = companions;
  }

  /**
   * @param {Terms} asked
   * @param {() => Promise<Dgt.Transaction>} [call] Signs the call of a contract that follows the order.
   * @returns {Promise<Dgt.Outcome>}
   */
  async give(asked, call) {
    const { client, signing } = this;
    const { order } = asked;
    if (['send', 'token_transfer'].includes(order.verb) && order.to === signing.account) {
      throw new RangeError('the payee is the payer');
    }
    // The rest of the batch must not take effect after a mere approval.
    const now = asked.now || !!call || this.companions.length > 0;
    const terms = { ...asked, now };
    const attempt = beginAttempt(signing);
    const batch = await this.#sign(terms, call).catch(error => {
      endAttempt(signing, attempt);
      throw error;
    });
    const earlier = noteSigned(signing, attempt, batch.id);
    const result = await client.commit(batch).catch(error => {
      if (error instanceof DgtError && !(error instanceof Undecided)) return error;
      // The attempt stays open, also if the caller's own `fetch` was aborted.
      throw error;
    });
    endAttempt(signing, attempt);
    if (result instanceof DgtError && !(result instanceof Rejected)) throw result;
    if (!(result instanceof Rejected)) {
      const receipt = await this.#receiptOf(batch, call ? 1 : 0, result);
      if (!call) return outcomeOf(signing, order, batch, receipt);
      return { status: 'paid', transactionId: batch.transactions[0].id, ...NO_REPEAT, receipt };
    }
    return standing.afterRejection(new Verdict(client, signing, batch, result), terms, earlier);
  }

  /** @type {(terms: Terms, call?: () => Promise<Dgt.Transaction>) => Promise<Dgt.Batch>} */
  async #sign(terms, call) {
    const { signer, network } = this.signing;
    const first = [await signOrder(this.signing, terms), ...(call ? [await call()] : [])];
    const companions = await Promise.all(this.companions.map(draft => signTransaction(signer, { ...draft, network })));
    return signBatch(signer, [...first, ...companions], { final: true });
  }

  /**
   * @param {import('./run-lines.js').PartTerms} run
   * @param {Pick<Terms, 'now' | 'approves'>} options
   */
  async givePart(run, { now, approves }) {
    if (this.companions.length) {
      throw new RangeError('a payment run cannot share its batch; use a wallet without togetherWith');
    }
    return this.give({ order: newOrder('run', {}), now, run, approves });
  }

  /**
   * Without `approves`, the caller wants this order even if the other owners withdraw.
   * @param {Dgt.PendingOrder} pending
   * @param {boolean} once Makes the id permanent even if the pending order does not.
   * @param {string} [approves]
   * @returns {Promise<Dgt.Outcome>}
   */
  async approvePending(pending, once, approves) {
    const { account, order, call, run } = pending;
    if (account !== this.signing.account) throw new RangeError('the pending order belongs to another account');
    if (run) {
      const lines = await readPartLines(this.client, account, run);
      return this.givePart({ ...run, lines }, { now: false, approves });
    }
    if (!order) {
      throw new RangeError('this node cannot show the pending order; to approve it, submit the same order yourself');
    }
    const terms = { order, once: once || pending.once, approves };
    if (!call) {
      if (needsCall(order)) throw new RangeError('the hold is for a call that this node cannot show');
      if (order.verb === 'token_transfer' && order.price !== null) throw new RangeError(UNPAID_PRICE);
      return this.give(terms);
    }
    if (!isForCall(order, call)) {
      throw new RangeError('the pending order is not the hold that its contract call requires');
    }
    const own = accountOf(await seenAs(this.client, this.signing.signer));
    const others = pending.approvedBy.filter(it => it !== own);
    return this.giveForCall(terms, call, { isLast: others.length + 1 >= pending.needed });
  }

  /**
   * Gives an order whose end was asked for as a duration.
   * @param {Terms} terms
   */
  async giveOrJoin(terms) {
    const pending = await this.pendingLike(terms);
    return pending ? this.approvePending(pending, terms.once !== false) : this.give(terms);
  }

  /**
   * The same order, if it awaits approval and ends no later. Co-signers must repeat the first one's end.
   * @param {Terms} terms
   */
  async pendingLike(terms) {
    const { client, signing } = this;
    const { pending } = await readTransfer(client, signing.account, signing.transferId);
    if (!pending) return null;
    const { isSameOrder, transfer } = await compare(client, signing, terms);
    return isSameOrder ? transfer.pending : null;
  }

  /** @type {(terms: Terms, call: Dgt.Call, options: { isLast: boolean }) => Promise<Dgt.Outcome>} */
  async giveForCall(terms, call, { isLast }) {
    await this.#checkContract(call.family);
    // The contract must not care who makes the call.
    const sign = () => signCall(this.signing, call, { forRole: false });
    const hasCall = isLast || this.companions.length > 0;
    const outcome = await this.give({ ...terms, call }, hasCall ? sign : undefined);
    if (outcome.status !== 'paid' || outcome.isRepeat || hasCall) return outcome;
    // Another owner's approval came in between, so this one was the last.
    const batch = await sign()
      .then(signed => signBatch(this.signing.signer, [signed], { final: true }))
      .catch(error => {
        throw new HeldWithoutCall(messageOf(error));
      });
    const receipt = await this.client.commit(batch).catch(error => {
      if (error instanceof Rejected) throw new HeldWithoutCall(error.message);
      throw new Undecided(batch, error, 'the coins are held for the call, but ');
    });
    return { ...outcome, receipt };
  }

  /**
   * The first owner has chosen the name, and could otherwise have this key sign for any family.
   * @param {string} name
   */
  async #checkContract(name) {
    /** @type {{ data: any[] }} */
    const { data } = BUILT_IN.test(name) ? { data: [] } : await this.client.get('/tx_families');
    if (!reading(() => data.some(it => it.name === name && it.contract?.definition.calls.includes('dec')))) {
      throw new RangeError(`${JSON.stringify(name)} is not a contract that can accept a hold`);
    }
  }

  /** @type {(batch: Dgt.Batch, at: number, last: Dgt.Receipt) => Promise<Dgt.Receipt>} */
  async #receiptOf(batch, at, last) {
    if (at === batch.transactions.length - 1) return last;
    return this.client.receipt(batch.transactions[at].id).catch(error => {
      throw new Undecided(batch, error, 'the batch is committed, but reading its receipt failed: ');
    });
  }
}

/** @type {(signing: Signing, order: Dgt.Order, batch: Dgt.Batch, receipt: Dgt.Receipt) => Dgt.Outcome} */
function outcomeOf(signing, order, batch, { transactionId, events }) {
  for (const { type, attributes } of events) {
    const { account, approvals, needed, change, with: to } = Object.fromEntries(attributes);
    if (type === 'dec/approval') {
      return { status: 'pending', transactionId, approvals: Number(approvals), needed: Number(needed) };
    }
    const isDebit = type === 'dec/balance' && account === signing.account && change?.startsWith('-');
    if (isDebit && movesSameCoins(order, { verb: 'send', to, amount: change.slice(1) })) {
      return { status: 'paid', transactionId, ...NO_REPEAT };
    }
  }
  if (order.verb === 'offer') return { status: 'offered', transactionId, ...NO_REPEAT };
  if (order.verb !== 'send') return { status: 'paid', transactionId, ...NO_REPEAT };
  throw new Undecided(batch, 'it is committed, but its receipt shows neither this payment nor an approval');
}
