// Payments with the network's coin, the family `dec`.

import { shortHash } from './core/addresses.js';
import { BadAnswer, DgtError, Rejected, Undecided, Unsupported, hasCode, reading } from './errors.js';
import { DECIMAL, TEXT, checkSigner, checked, checkedBytes, checkedInteger, checkedOptions, isActor } from './forms.js';
import { idOf } from './members.js';
import { decimalOf } from './values.js';
import { ACCOUNT_NOT_FOUND, accountOf, checkedAccount, checkedTransferId } from './wallet/accounts.js';
import { beginAttempt, endAttempt } from './wallet/attempts.js';
import { signCancel, signHold, signSend } from './wallet/commands.js';
import { historyOf } from './wallet/history.js';
import * as search from './wallet/search.js';
import * as standing from './wallet/standing.js';
import { movesSameCoins } from './wallet/terms.js';
import { readTransfer } from './wallet/transfers.js';
import { Verdict } from './wallet/verdict.js';

/** @typedef {import('./wallet/commands.js').Signing} Signing */
/** @typedef {import('./wallet/terms.js').Terms} Terms */
/** @typedef {Dgt.Payment | Dgt.PendingApproval} Outcome */

const HOLD_LASTS_MS = 3_600_000;

/**
 * An account: that of `signer`, or another `account` of which the signer is an owner. Reading needs no signer.
 * An actor has its role's account. With a later admin key, the first call changes `account` to that of the id.
 */
export class Wallet {
  #client;
  #signer;
  #isIdentified;

  /**
   * @param {import('./client.js').Client} client
   * @param {Dgt.Signer} [signer]
   * @param {{ account?: string }} options
   */
  constructor(client, signer, options = {}) {
    if (signer) checkSigner(signer);
    const key = isActor(signer) ? signer.roleKey : signer?.publicKey;
    const { account = key && accountOf(key) } = checkedOptions(options, 'account');
    this.#client = client;
    this.#signer = signer;
    this.#isIdentified = options.account !== undefined || isActor(signer);
    this.account = checkedAccount(account);
  }

  /** Asks only once, because a transfer id prevents a second payment only from the same account. */
  async #identify() {
    if (!this.#signer || this.#isIdentified) return;
    this.account = accountOf(await idOf(this.#client, this.#signer.publicKey));
    this.#isIdentified = true;
  }

  /** The coins in the account, as a decimal. One that has never received any has '0'. */
  async balance() {
    await this.#identify();
    try {
      const { data } = await this.#client.get(`/dec/accounts/${this.account}`);
      return reading(() => checked(data.balance, DECIMAL));
    } catch (error) {
      if (hasCode(error, ACCOUNT_NOT_FOUND)) return '0';
      throw error;
    }
  }

  /**
   * The changes of the balance, newest first.
   * @param {Dgt.HistoryOptions} options
   * @returns {AsyncGenerator<Dgt.BalanceChange, void>}
   */
  async *history(options = {}) {
    checkedOptions(options, 'head', 'complete');
    await this.#identify();
    yield* historyOf(this.#client, this.account, options);
  }

  /**
   * What has become of a transfer id. Throws `Unsupported` at a node before 0.5.0.
   * @param {string} transferId
   * @returns {Promise<Dgt.TransferState>}
   */
  async transfer(transferId) {
    checkedTransferId(transferId);
    await this.#identify();
    return readTransfer(this.#client, this.account, transferId);
  }

  /**
   * Pays, and returns only if the coins have moved. If more approvals are needed, it is rejected. The same call pays no
   * second time, and returns the first payment: for 7 days, or for ever with `once`. So repeat it after `Undecided` or
   * a crash.
   *
   * If it throws a `Rejected` that `isFinal`, the id has not paid, and no call that this process has made can still pay
   * it. For the calls of a process that crashed, `cancel` the id.
   * @param {Dgt.Transfer} transfer
   * @param {unknown} [surplus]
   * @returns {Promise<Dgt.Payment>}
   */
  async pay(transfer, surplus) {
    refuseMisplacedOnce(surplus);
    return paid(await this.#send(transfer, true));
  }

  /**
   * Approves a payment from an account with several owners. The last approval that is needed pays.
   * @param {Dgt.Transfer} transfer
   * @param {unknown} [surplus]
   */
  async approve(transfer, surplus) {
    refuseMisplacedOnce(surplus);
    return this.#send(transfer, false);
  }

  /**
   * Pays a contract: holds the coins for it, and makes the call. Both take effect or neither. Repeats are as for `pay`.
   * @param {Dgt.Hold} hold
   * @param {Dgt.Call} call See `Contract.callOf`.
   * @returns {Promise<Dgt.Payment>}
   */
  async hold(hold, { family, version, payload }) {
    checkedOptions(hold, 'amount', 'transferId', 'lastsMs', 'once');
    const { amount, transferId, lastsMs = HOLD_LASTS_MS, once = false } = hold;
    const to = accountOf(shortHash(`dgt.contract.${checked(family, TEXT)}`, 64));
    const terms = { verb: 'hold', to, amount: decimalOf(amount), now: true, once };
    const call = { family, version, payload: checkedBytes(payload) };
    const signing = await this.#begin(transferId);
    const batch = await signHold(signing, terms, Number(checkedInteger(lastsMs)), call);
    /** @type {(receipt: Dgt.Receipt) => Dgt.Payment} */
    const read = receipt => ({ status: 'paid', transactionId: batch.transactions[0].id, isRepeat: false, receipt });
    return paid(await this.#give(signing, terms, batch, read));
  }

  /**
   * Makes certain that a transfer id has not paid, and that no earlier call of this signer will. It returns only then,
   * and is safe to repeat. Throws `AlreadyPaid` if it is too late.
   *
   * If the account needs one approval, the id is void for 7 days. Otherwise this withdraws the signer's approval, and
   * throws `StillPending` while others' remain.
   * @param {string} transferId
   * @returns {Promise<Dgt.TransferState>}
   */
  async cancel(transferId) {
    const signing = await this.#begin(transferId);
    const batch = await signCancel(signing);
    let rejection;
    try {
      await this.#client.submit(batch);
    } catch (error) {
      if (!(error instanceof Rejected)) throw error;
      rejection = error;
    }
    const verdict = new Verdict(this.#client, signing, batch, rejection);
    return standing.afterCancel(verdict).catch(error => {
      if (!(error instanceof Unsupported)) throw error;
      return search.afterCancel(verdict);
    });
  }

  /** @type {(transfer: Dgt.Transfer, now: boolean) => Promise<Dgt.Payment | Dgt.PendingApproval>} */
  async #send({ to, amount, transferId, once = false }, now) {
    const terms = { verb: 'send', to: checkedAccount(to), amount: decimalOf(amount), now, once };
    const signing = await this.#begin(transferId);
    if (to === signing.account) throw new RangeError('the payee is the payer');
    const batch = await signSend(signing, terms);
    return this.#give(signing, terms, batch, receipt => outcomeOfSend(signing, terms, batch, receipt));
  }

  /** @type {(transferId: string) => Promise<Signing>} */
  async #begin(transferId) {
    checkedTransferId(transferId);
    if (!this.#signer) throw new TypeError('paying needs a key: new Wallet(client, key)');
    await this.#identify();
    const timeMs = await this.#client.now();
    return { signer: this.#signer, network: await this.#client.networkId(), account: this.account, transferId, timeMs };
  }

  /**
   * Posts an order.
   * @param {Signing} signing
   * @param {Terms} terms
   * @param {Dgt.Batch} batch
   * @param {(receipt: Dgt.Receipt) => Outcome} read Tells the outcome of a committed batch from its last receipt.
   * @returns {Promise<Outcome>}
   */
  async #give(signing, terms, batch, read) {
    const earlier = beginAttempt(signing, batch.id);
    const result = await this.#client.commit(batch).catch(error => {
      if (error instanceof DgtError && !(error instanceof Undecided)) return error;
      // The attempt stays open, also if the caller's own `fetch` was aborted.
      throw error;
    });
    endAttempt(signing, batch.id);
    if (result instanceof DgtError && !(result instanceof Rejected)) throw result;
    if (!(result instanceof Rejected)) return read(result);
    const verdict = new Verdict(this.#client, signing, batch, result);
    return standing.afterRejection(verdict, terms, earlier).catch(error => {
      if (!(error instanceof Unsupported)) throw error;
      return search.afterRejection(verdict, terms, earlier);
    });
  }
}

/** @type {(signing: Signing, terms: Terms, batch: Dgt.Batch, receipt: Dgt.Receipt) => Outcome} */
function outcomeOfSend(signing, terms, batch, { transactionId, events }) {
  for (const { type, attributes } of events) {
    const { account, approvals, needed, change, with: to } = Object.fromEntries(attributes);
    if (type === 'dec/approval') {
      return { status: 'pending', transactionId, approvals: Number(approvals), needed: Number(needed) };
    }
    const isDebit = type === 'dec/balance' && account === signing.account && change?.startsWith('-');
    if (isDebit && movesSameCoins(terms, { verb: 'send', to, amount: change.slice(1) })) {
      return { status: 'paid', transactionId, isRepeat: false };
    }
  }
  throw new Undecided(batch, 'it is committed, but its receipt shows neither this payment nor an approval');
}

/** @type {(outcome: Outcome) => Dgt.Payment} */
function paid(outcome) {
  if (outcome.status === 'paid') return outcome;
  throw new BadAnswer(`transaction ${outcome.transactionId} was counted as an approval, which was not asked for`);
}

/**
 * Other calls take their options last. Ignoring `once` there would let the id pay again after a week.
 * @param {unknown} surplus
 */
function refuseMisplacedOnce(surplus) {
  if ('once' in Object(surplus)) throw new TypeError('once belongs in the first argument, beside transferId');
}
