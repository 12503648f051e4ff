// Payments with the network's coin, the family `dec`.

import { balanceChangeOf, integerOf, timeOf } from './answers.js';
import { randomBytes, signBatch, signTransaction } from './batch.js';
import {
  COIN_ADDRESS,
  SCOPE,
  accountAddress,
  accountOfText,
  decAddress,
  shortHash,
  withChecksum,
} from './core/addresses.js';
import { fromText, toHex } from './core/codec/bytes.js';
import { encodeCbor } from './encode.js';
import { BadAnswer, Pruned, Rejected, TransferIdUsed, Undecided, hasCode, reading } from './errors.js';
import {
  DECIMAL,
  PUBLIC_KEY,
  TEXT,
  checkSigner,
  checked,
  checkedBytes,
  checkedInteger,
  checkedOptions,
  isActor,
} from './forms.js';
import { idOf } from './members.js';
import { decimalOf } from './values.js';

/** @typedef {Dgt.Transfer & { amount: string, verb: string }} Order A transfer whose fields have been checked. */
/** @typedef {{ signer: Dgt.Signer, network: string, nowMs: number }} Signing */

const ACCOUNT_NOT_FOUND = 120;
/** Before protocol 5, anyone can post a rejected payment again until it expires. */
const VALID_SECONDS = 300n;
const HOLD_LASTS_MS = 3_600_000;
const ID_IS_SPENT_FOR_MS = 7 * 86_400_000;
const SEARCHED_CHANGES = 10_000;

/**
 * The account of a public key, as `0x...`.
 * @type {(publicKey: string) => string}
 */
export const accountOf = publicKey => accountOfText(checked(publicKey, PUBLIC_KEY));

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
    const { head, complete = true } = checkedOptions(options, 'head', 'complete');
    await this.#identify();
    let base;
    try {
      for await (const { data, paging } of this.#client.pages(`/dec/accounts/${this.account}/history`, { head })) {
        base = reading(() => paging.base && integerOf(paging.base));
        yield* reading(() => data.map(balanceChangeOf));
      }
    } catch (error) {
      if (!hasCode(error, ACCOUNT_NOT_FOUND)) throw error;
    }
    if (base && complete) throw new Pruned(base);
  }

  /**
   * Pays, and returns only if the coins have moved. If more approvals are needed, it is rejected. For 7 days, the same
   * call pays no second time, and returns the first payment. So repeat it after `Undecided` or a crash.
   * @param {Dgt.Transfer} transfer
   * @returns {Promise<Dgt.Payment>}
   */
  async pay(transfer) {
    const outcome = await this.#send(transfer, true);
    if (outcome.status === 'paid') return outcome;
    throw new BadAnswer(`nothing was paid: transaction ${outcome.transactionId} was only counted as an approval`);
  }

  /**
   * Approves a payment from an account with several owners. The last approval that is needed pays.
   * @param {Dgt.Transfer} transfer
   */
  approve(transfer) {
    return this.#send(transfer, false);
  }

  /**
   * Pays a contract: holds the coins for it, and makes the call. Both take effect or neither. Repeats are as for `pay`.
   * @param {Dgt.Hold} hold
   * @param {Dgt.Call} call See `Contract.callOf`.
   * @returns {Promise<Dgt.Payment>}
   */
  async hold(hold, { family, version, payload }) {
    const { amount, transferId, lastsMs = HOLD_LASTS_MS } = checkedOptions(hold, 'amount', 'transferId', 'lastsMs');
    const to = accountOf(shortHash(`dgt.contract.${checked(family, TEXT)}`, 64));
    const order = { verb: 'hold', to, amount: decimalOf(amount), transferId: checkedTransferId(transferId) };
    // No simulation sees the hold, so none can tell the addresses.
    const call = { family, version, payload: checkedBytes(payload), inputs: [''], outputs: [''] };
    const signing = await this.#begin();
    const { signer, network, nowMs } = signing;
    const fields = { arbiter: to, now: true, until: secondsOf(nowMs + Number(checkedInteger(lastsMs))) };
    const written = decAddress('holds', transferId, this.account);
    const held = await this.#sign(signing, order, [transferId, 'holds'], fields, written);
    const nonce = `until=${nowMs + 1000 * Number(VALID_SECONDS)}:${toHex(randomBytes(16))}`;
    const called = await signTransaction(signer, { ...call, network, nonce });
    const batch = await signBatch(signer, [held, called], { final: true });
    try {
      return { status: 'paid', transactionId: held.id, isRepeat: false, receipt: await this.#client.commit(batch) };
    } catch (error) {
      if (!(error instanceof Rejected)) throw error;
      return this.#repeated(order, batch, error);
    }
  }

  /** @type {(transfer: Dgt.Transfer, now: boolean) => Promise<Dgt.Payment | Dgt.PendingApproval>} */
  async #send({ to, amount, transferId }, now) {
    checkedAccount(to);
    const order = { verb: 'send', to, amount: decimalOf(amount), transferId: checkedTransferId(transferId) };
    const signing = await this.#begin();
    if (to === this.account) throw new RangeError('the payee is the payer');
    const sent = await this.#sign(signing, order, [this.account, 'accounts'], { now }, accountAddress(to));
    const batch = await signBatch(signing.signer, [sent], { final: true });
    let receipt;
    try {
      receipt = await this.#client.commit(batch);
    } catch (error) {
      if (!(error instanceof Rejected)) throw error;
      return this.#repeated(order, batch, error);
    }
    const { transactionId, events } = receipt;
    for (const { type, attributes } of events) {
      const { account, approvals, needed, change, with: other } = Object.fromEntries(attributes);
      if (type === 'dec/approval') {
        return { status: 'pending', transactionId, approvals: Number(approvals), needed: Number(needed) };
      }
      if (type === 'dec/balance' && account === this.account && isPaid(order, { other, change })) {
        return { status: 'paid', transactionId, isRepeat: false };
      }
    }
    throw new Undecided(batch, 'it is committed, but its receipt shows neither this payment nor an approval');
  }

  /** @returns {Promise<Signing>} */
  async #begin() {
    if (!this.#signer) throw new TypeError('paying needs a key: new Wallet(client, key)');
    await this.#identify();
    return { signer: this.#signer, nowMs: await this.#client.now(), network: await this.#client.networkId() };
  }

  /**
   * @param {Signing} signing
   * @param {Order} order
   * @param {[name: string, group: string]} subject
   * @param {object} fields
   * @param {string} written The address that changes besides the account's.
   */
  #sign({ signer, network, nowMs }, { verb, to, amount, transferId }, subject, fields, written) {
    const all = { by: this.account, ...fields, tid: transferId, val: amount };
    const command = encodeCbor({
      Name: [...subject, SCOPE],
      To: [[to, 'accounts', SCOPE]],
      Value: { network, [verb]: all, timestamp: secondsOf(nowMs), valid: VALID_SECONDS },
      Verb: verb,
    });
    const [payload, outputs] = [encodeCbor({ val: command }), [accountAddress(this.account), written]];
    const inputs = [...outputs, COIN_ADDRESS];
    return signTransaction(signer, { family: 'dec', version: '1.0', payload, inputs, outputs, network });
  }

  /**
   * Finds the payment that a rejected one repeats, or throws. Any rejection is examined, because a repeat may break
   * another rule first, for example in a frozen account.
   * @type {(order: Order, batch: Dgt.Batch, rejection: Rejected) => Promise<Dgt.Payment>}
   */
  async #repeated(order, batch, rejection) {
    const isSpent = /^The transfer id .* has already been used$/.test(rejection.message);
    const earlier = await this.#search(order.transferId, rejection.blockId, isSpent).catch(error => {
      const context = `it was rejected (${rejection.message}), but the search for an earlier payment failed: `;
      throw new Undecided(batch, error, context);
    });
    if (earlier?.verb === order.verb && isPaid(order, earlier)) {
      return { status: 'paid', transactionId: earlier.transactionId, isRepeat: true };
    }
    if (earlier) {
      const use = `${earlier.verb} ${earlier.change.slice(1)} to ${earlier.other}`;
      throw new TransferIdUsed(`the transfer id ${JSON.stringify(order.transferId)} was used otherwise: ${use}`);
    }
    if (!isSpent) throw rejection;
    const searched = `the last ${SEARCHED_CHANGES} changes of the balance`;
    throw new TransferIdUsed(`${rejection.message}: it was cancelled, or its payment is not among ${searched}`);
  }

  /** @type {(transferId: string, head: string | null, isSpent: boolean) => Promise<Dgt.BalanceChange | undefined>} */
  async #search(transferId, head, isSpent) {
    // A node that is behind the rejection would deny the payment, and the caller would pay under another id.
    if (isSpent && !head) throw new BadAnswer('the node does not have the block of the rejection');
    const oldest = Date.now() - ID_IS_SPENT_FOR_MS;
    let searched = 0;
    try {
      for await (const entry of this.history({ head: head ?? undefined })) {
        if (++searched > SEARCHED_CHANGES || (entry.time.getTime() < oldest && !isSpent)) break;
        // Incoming payments have the ids of their own payers.
        if (entry.transferId === transferId && entry.change.startsWith('-')) return entry;
      }
    } catch (error) {
      if (!(error instanceof Pruned)) throw error;
      const { data } = await this.#client.get('/dag', { reverse: '', limit: 1 });
      if (reading(() => timeOf(data[0].time_ms).getTime()) >= oldest) throw error;
    }
    return undefined;
  }
}

/**
 * With milliseconds, since an approval counts only if it is later than its signer's last `cancel`.
 * @type {(ms: number) => string}
 */
const secondsOf = ms => `${ms}`.replace(/\d{3}$/, '.$&');

/** @type {(order: Order, entry: { other: string, change?: string }) => boolean} */
const isPaid = ({ to, amount }, { other, change }) =>
  other === to && !!change?.startsWith('-') && canonical(change.slice(1)) === canonical(amount);

/**
 * Equal amounts give equal texts.
 * @type {(decimal: string) => string}
 */
function canonical(decimal) {
  const [whole, fraction = ''] = decimal.split('.');
  return `${whole.replace(/^\+?0*/, '')}.${fraction.replace(/0+$/, '')}`;
}

/**
 * A public key is refused as well: it has no checksum, and coins sent to a mistyped one are lost.
 * @type {(text: unknown) => string}
 */
function checkedAccount(text) {
  const form = 'an account: 0x and 44 lower-case hex characters with a valid checksum; see accountOf';
  const account = checked(text, [/^0x[0-9a-f]{44}$/, form]);
  if (account !== withChecksum(account.slice(2, 42))) throw new TypeError(`expected ${form}`);
  return account;
}

/** @type {(text: string) => string} */
function checkedTransferId(text) {
  const { length } = fromText(checked(text, TEXT));
  if (length < 1 || length > 64) throw new RangeError('a transfer id must have 1 to 64 bytes');
  // Two ids that look the same would pay twice.
  if (text !== text.trim().normalize('NFC') || /(?! )[\p{C}\p{Z}]/u.test(text)) {
    throw new RangeError("a transfer id must be printable, in Unicode's form NFC, and have no outer spaces");
  }
  return text;
}
