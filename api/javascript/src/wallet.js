// An account's coins and tokens, in the family `dec`.

import { listOf } from './answers.js';
import { requirePin, requireProtocol, signingNetwork, signingTime } from './client.js';
import { BadAnswer, Rejected, WouldBeRejected, hasCode, reading } from './errors.js';
import {
  DECIMAL,
  ID,
  TEXT,
  checkNoOptions,
  checkSigner,
  checked,
  checkedCall,
  checkedInteger,
  checkedOptions,
  isActor,
} from './forms.js';
import { holds } from './holds.js';
import { idOf, seenAs } from './members.js';
import { refusePlaceholderId } from './placeholder-ids.js';
import { listed, offers, pendingOrders, readItems, token as readToken } from './tokens.js';
import { decimalOf, within } from './values.js';
import { ACCOUNT_NOT_FOUND, accountOf, checkedAccount, checkedToken, checkedTransferId } from './wallet/accounts.js';
import { signCall, signWithdrawal } from './wallet/commands.js';
import { currentStatus } from './wallet/current-status.js';
import { Giving } from './wallet/giving.js';
import { historyOf } from './wallet/history.js';
import { checkedReason, reject } from './wallet/rejections.js';
import { checkedLines } from './wallet/run-lines.js';
import { RunGiving } from './wallet/run-payment.js';
import { readLines, readPlan, readRun } from './wallet/runs.js';
import { statementOf } from './wallet/statement.js';
import * as standing from './wallet/standing.js';
import { accountOfContract, holdForCall, newOrder } from './wallet/terms.js';
import { readTransfer } from './wallet/transfers.js';
import { Verdict } from './wallet/verdict.js';

const HOLD_LASTS_MS = 3_600_000;
/** The largest payload that fits into a command of `dec` beside its hold. */
const APPROVED_CALL_BYTES = 30 * 1024;

/**
 * An account: that of `signer`, or another `account` of which the signer is an owner. Reading needs no signer.
 * An actor has its role's account. With a later admin key, the first call changes `account` to that of the id.
 *
 * An order that gives an `Outcome` counts as the signer's approval, and the last one that is needed executes it. Its
 * repeats and errors are as for `pay`.
 */
export class Wallet {
  #client;
  #signer;
  #isIdentified;
  /** @type {Dgt.Draft[]} */
  #companions = [];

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

  /**
   * A wallet whose order shares its batch with these transactions, such as those of `Container.preparePut`. All take
   * effect or none, so an order that needs more approvals is rejected. The repeat of an order that has paid executes
   * none of them, also if it has paid without them.
   * @param {Dgt.Draft[]} transactions
   * @returns {Wallet}
   */
  togetherWith(transactions) {
    if (!Array.isArray(transactions)) throw new TypeError('expected a list of transactions; await preparePut');
    const wallet = new Wallet(this.#client, this.#signer, this.#isIdentified ? { account: this.account } : {});
    wallet.#companions = [...transactions];
    return wallet;
  }

  /** The coins in the account, as a decimal. One that has never received any has '0'. */
  async balance(/** @type {{ head?: Dgt.Moment }} */ options = {}) {
    const { head } = checkedOptions(options, 'head');
    await this.#identify();
    const account = await this.#read(this.account, head);
    return account === null ? '0' : reading(() => checked(account.balance, DECIMAL));
  }

  /**
   * The tokens that the account has.
   * @param {never} [surplus]
   * @returns {Promise<Dgt.Holding[]>}
   */
  async holdings(surplus) {
    checkNoOptions(surplus);
    await this.#identify();
    const { account } = this;
    const found = await this.#read(account);
    if (found === null) return [];
    /** @type {(found: any) => Dgt.Holding} */
    const holdingOf = ({ token, amount }) => ({ account, token, amount: checked(amount, DECIMAL) });
    if (!found.truncated) return reading(() => listOf(found.tokens, holdingOf));
    const paged = listed(this.#client, `/dec/accounts/${account}/holdings`, { limit: 1000 }, holdingOf);
    const holdings = [];
    for await (const holding of paged) holdings.push(holding);
    return holdings;
  }

  /**
   * The account's items of all unique tokens.
   * @param {never} [surplus]
   * @returns {AsyncGenerator<Dgt.TokenItem, void>}
   */
  async *items(surplus) {
    checkNoOptions(surplus);
    await this.#identify();
    yield* readItems(this.#client, `/dec/accounts/${this.account}`, {});
  }

  /**
   * The open holds that the account has made.
   * @param {never} [surplus]
   * @returns {AsyncGenerator<Dgt.OpenHold, void>}
   */
  async *holds(surplus) {
    checkNoOptions(surplus);
    await this.#identify();
    yield* holds(this.#client, { payer: this.account });
  }

  /**
   * The open holds whose payee is the account.
   * @param {never} [surplus]
   * @returns {AsyncGenerator<Dgt.OpenHold, void>}
   */
  async *incomingHolds(surplus) {
    checkNoOptions(surplus);
    await this.#identify();
    yield* holds(this.#client, { payee: this.account });
  }

  /**
   * The open offers from and to the account.
   * @param {never} [surplus]
   * @returns {AsyncGenerator<Dgt.Offer, void>}
   */
  async *offers(surplus) {
    checkNoOptions(surplus);
    await this.#identify();
    yield* offers(this.#client, { account: this.account });
  }

  /**
   * The account's orders that await approval, also those that this signer has approved.
   * @param {never} [surplus]
   * @returns {AsyncGenerator<Dgt.PendingOrder, void>}
   */
  async *pending(surplus) {
    checkNoOptions(surplus);
    await this.#identify();
    yield* pendingOrders(this.#client, { account: this.account });
  }

  /**
   * The account's pending orders that lack this signer's approval, unless the signer has rejected them.
   * @param {never} [surplus]
   * @returns {AsyncGenerator<Dgt.PendingOrder, void>}
   */
  async *inbox(surplus) {
    checkNoOptions(surplus);
    const own = await this.#owner();
    for await (const pending of this.pending()) {
      if (pending.rejections.some(rejection => rejection.owner === own)) continue;
      // After the threshold was lowered, a repeated approval executes an order.
      if (!pending.approvedBy.includes(own) || pending.approvedBy.length >= pending.needed) yield pending;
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
   * The statement of the coins or of a token for a period.
   * @param {Dgt.StatementOptions} options
   */
  async statement(options = {}) {
    checkedOptions(options, 'from', 'to', 'token');
    await this.#identify();
    return statementOf(this.#client, this.account, options);
  }

  /**
   * Like `history`, for the account's holding of a token since the vote for protocol 6.
   * @param {string} token
   * @param {Dgt.HistoryOptions} options
   * @returns {AsyncGenerator<Dgt.BalanceChange, void>}
   */
  async *tokenHistory(token, options = {}) {
    checkedOptions(options, 'head', 'complete');
    // A token that does not exist must not pass for one without changes.
    await readToken(this.#client, token);
    await this.#identify();
    yield* historyOf(this.#client, this.account, { ...options, token });
  }

  /**
   * What has become of a transfer id. For a payment run with several parts, that is only the first part; see `run`.
   * Unless the id is paid for ever, the read is fresh.
   * @param {string} transferId
   * @param {never} [surplus]
   * @returns {Promise<Dgt.TransferState>}
   */
  async transfer(transferId, surplus) {
    checkNoOptions(surplus);
    checkedTransferId(transferId);
    await this.#identify();
    return currentStatus(
      this.#client,
      client => readTransfer(client, this.account, transferId),
      transfer => transfer.status === 'done' && transfer.once,
    );
  }

  /**
   * Pays, and returns only if the coins have moved. If more approvals are needed, it is rejected. The same call pays no
   * second time, and returns the first payment. So repeat it after `Undecided` or a crash.
   *
   * If it throws a `Rejected` that `isFinal`, the id has not paid, and no call that this process has made can still pay
   * it. For the calls of a process that crashed, `reject` the id.
   * @param {Dgt.Transfer} transfer
   * @param {never} [surplus]
   * @returns {Promise<Dgt.Payment>}
   */
  async pay(transfer, surplus) {
    checkNoOptions(surplus);
    return paid(await this.#send(transfer, true));
  }

  /**
   * Approves a payment from an account with several owners. The last approval that is needed pays.
   * @param {Dgt.Transfer} transfer
   * @param {never} [surplus]
   */
  async approve(transfer, surplus) {
    checkNoOptions(surplus);
    return this.#send(transfer, false);
  }

  /**
   * How the node would pay a list of up to 50,000 lines. It signs nothing, and reports bad lines in the plan.
   * @param {string} runId
   * @param {Dgt.RunLine[]} lines
   * @returns {Promise<Dgt.RunPlan>}
   */
  async planRun(runId, lines) {
    const request = { id: checkedTransferId(runId), lines: checkedLines(lines) };
    await this.#identify();
    return readPlan(this.#client, this.account, { ...request, signer: this.#signer ? await this.#owner() : null });
  }

  /**
   * Pays a list, and returns only if every line is paid.
   *
   * No line's id pays twice, so repeat the call with the same list after any error or a crash. The node splits a list
   * of more than 500 lines into parts, each of which pays all its lines or none.
   *
   * Throws `RunRefused` if the plan has bad lines or problems, and `RunIncomplete` if only some parts are paid.
   * @param {string} runId
   * @param {Dgt.RunLine[]} lines
   * @param {never} [surplus]
   * @returns {Promise<Dgt.RunOutcome>}
   */
  async payRun(runId, lines, surplus) {
    checkNoOptions(surplus);
    return this.#giveRun(runId, lines, { now: true });
  }

  /**
   * Like `payRun`, for the maker or a checker of an account with several owners. Check `isPaid`.
   *
   * It approves exactly these `lines`: your own list, or the result of `runLines` after you have checked it.
   * @param {string} runId
   * @param {Dgt.RunLine[]} lines
   * @param {never} [surplus]
   * @returns {Promise<Dgt.RunOutcome>}
   */
  async approveRun(runId, lines, surplus) {
    checkNoOptions(surplus);
    if (lines == null) {
      throw new TypeError('approveRun needs the lines that you have checked; runLines reads those of a pending run');
    }
    return this.#giveRun(runId, lines, { now: false });
  }

  /**
   * The status of a payment run and of all its parts. Unless the run is paid, the read is fresh.
   * @param {string} runId
   * @param {never} [surplus]
   * @returns {Promise<Dgt.PaymentRun>}
   */
  async run(runId, surplus) {
    checkNoOptions(surplus);
    checkedTransferId(runId);
    await this.#identify();
    return currentStatus(
      this.#client,
      client => readRun(client, this.account, runId),
      run => run.status === 'paid',
    );
  }

  /**
   * The lines of all parts of a run. Throws `WouldBeRejected` if a part is missing, void or pruned.
   * @param {string} runId
   * @returns {Promise<Dgt.RunLine[]>}
   */
  async runLines(runId) {
    checkedTransferId(runId);
    await this.#identify();
    return readLines(this.#client, this.account, runId);
  }

  /**
   * Pays a contract: holds the coins for it, and makes the call. Both take effect or neither. Repeats are as for `pay`:
   * they need the same call and duration.
   * @param {Dgt.Hold} hold
   * @param {Dgt.Call} target See `Contract.callOf`.
   * @param {never} [surplus]
   * @returns {Promise<Dgt.Payment>}
   */
  async hold(hold, target, surplus) {
    checkNoOptions(surplus);
    checkedOptions(hold, 'amount', 'transferId', 'lastsMs', 'once');
    const { amount, transferId, lastsMs = HOLD_LASTS_MS, once } = hold;
    const call = checkedCall(target);
    const [to, coins] = [accountOfContract(call.family), decimalOf(amount)];
    const giving = await this.#begin(transferId);
    const order = newOrder('hold', { to, amount: coins, name: transferId, arbiter: to, until: endOf(giving, lastsMs) });
    const terms = { order, now: true, once, paidCall: call, lastsMs };
    return paid(await giving.give(terms, () => signCall(giving.signing, call, { forRole: true })));
  }

  /**
   * Like `hold`, for an account with other owners, who approve the coins together with the call. The hold is named
   * after the call, so no other call can take it. `lastsMs` must leave time for all approvals. The contract must take
   * the hold with the SDK's `dec::take_approved`.
   * @param {Dgt.Hold & { lastsMs: number }} hold
   * @param {Dgt.Call} call
   * @param {never} [surplus]
   */
  async approveCall(hold, call, surplus) {
    checkNoOptions(surplus);
    checkedOptions(hold, 'amount', 'transferId', 'lastsMs', 'once');
    const { amount, transferId, lastsMs, once } = hold;
    if (checkedCall(call).payload.length > APPROVED_CALL_BYTES) {
      throw new RangeError(`a call that needs approvals is limited to ${APPROVED_CALL_BYTES} bytes`);
    }
    const giving = await this.#begin(transferId);
    const terms = { order: holdForCall(call, decimalOf(amount), endOf(giving, lastsMs)), once, lastsMs };
    const pending = await giving.pendingLike(terms);
    if (pending) return giving.approvePending({ ...pending, call }, once !== false);
    const account = await this.#read(this.account);
    const isLast = account === null || reading(() => account.owners.needed === 1);
    return giving.giveForCall(terms, call, { isLast });
  }

  /**
   * Approves a listed order. It signs the fields of `pending.order`, so check those, and not its `text`. If the owners
   * have replaced the order since, it throws `StillPending`. The last approval of a hold for a call also signs and
   * makes that call, so check its payload. For a payment run, it approves the listed part alone.
   * It throws `Rejected` with the code `approval_void` if the order was withdrawn or has lapsed.
   * @param {Dgt.PendingOrder} pending
   * @param {{ once?: boolean }} options The approval takes `once` from the order. With true, it adds that to the order.
   */
  async approvePending(pending, options = {}) {
    const { once = false } = checkedOptions(options, 'once');
    // Without it, the approval would enter the order anew after its withdrawal.
    const approves = within('pending.transactionId', () => checked(pending.transactionId, ID));
    return (await this.#beginWithAnyId(pending.id)).approvePending(pending, once, approves);
  }

  /**
   * Sets coins aside for a payee, in a hold whose name is `transferId`. The payer can release it, the payee can refund
   * it, and an `arbiter` can do either. After `lastsMs`, the payer can also refund it.
   * @param {Dgt.NewHold} hold
   * @param {never} [surplus]
   */
  async holdFor(hold, surplus) {
    checkNoOptions(surplus);
    checkedOptions(hold, 'payee', 'amount', 'lastsMs', 'arbiter', 'transferId', 'once');
    const { payee, amount, lastsMs, transferId, once } = hold;
    const arbiter = hold.arbiter === undefined ? null : checkedAccount(hold.arbiter);
    const fields = { to: checkedAccount(payee), amount: decimalOf(amount), name: transferId, arbiter };
    const giving = await this.#begin(transferId);
    return giving.giveOrJoin({ order: newOrder('hold', { ...fields, until: endOf(giving, lastsMs) }), once, lastsMs });
  }

  /**
   * Pays a hold to its payee. Throws `WouldBeRejected` if there is no such hold.
   * @param {Dgt.Settlement} settlement
   * @param {never} [surplus]
   */
  async release(settlement, surplus) {
    checkNoOptions(surplus);
    return this.#settle('release', settlement);
  }

  /**
   * Like `release`, but the coins return to the payer.
   * @param {Dgt.Settlement} settlement
   * @param {never} [surplus]
   */
  async refund(settlement, surplus) {
    checkNoOptions(surplus);
    return this.#settle('refund', settlement);
  }

  /**
   * Defines a token, which only this account can mint.
   * @param {Dgt.NewToken} definition
   * @param {never} [surplus]
   */
  async defineToken(definition, surplus) {
    checkNoOptions(surplus);
    checkedOptions(definition, 'token', 'decimals', 'unique', 'cap', 'transferId', 'once');
    const { token, decimals = 0, unique = false, cap } = definition;
    if (unique && decimals) throw new RangeError('a unique token has no decimals');
    const order = newOrder('token_define', {
      token: checkedToken(token),
      kind: unique ? 'unique' : 'fungible',
      decimals: Number(checkedInteger(decimals)),
      cap: cap === undefined ? null : decimalOf(cap),
    });
    return this.#give(order, definition);
  }

  /**
   * Creates tokens in the account `to`.
   * @param {Dgt.TokenOrder & { to: string }} order
   * @param {never} [surplus]
   */
  async mintToken(order, surplus) {
    checkNoOptions(surplus);
    checkedOptions(order, 'token', 'amount', 'item', 'to', 'transferId', 'once');
    return this.#give(ofTokens('token_mint', order, checkedAccount(order.to)), order);
  }

  /**
   * Gives tokens away. To be paid for them, make an `offer`.
   * @param {Dgt.TokenOrder & { to: string }} order
   * @param {never} [surplus]
   */
  async transferToken(order, surplus) {
    checkNoOptions(surplus);
    checkedOptions(order, 'token', 'amount', 'item', 'to', 'transferId', 'once');
    return this.#give(ofTokens('token_transfer', order, checkedAccount(order.to)), order);
  }

  /**
   * Destroys tokens of this account.
   * @param {Dgt.TokenOrder} order
   * @param {never} [surplus]
   */
  async burnToken(order, surplus) {
    checkNoOptions(surplus);
    checkedOptions(order, 'token', 'amount', 'item', 'transferId', 'once');
    return this.#give(ofTokens('token_burn', order, null), order);
  }

  /**
   * Offers tokens to one buyer. The last approval opens the offer. That reserves nothing, and any one owner can
   * `reject` it until it is accepted. A repeat says how the offer stands.
   * @param {Dgt.Trade & { buyer: string, lastsMs: number }} offer
   * @param {never} [surplus]
   */
  async offer(offer, surplus) {
    checkNoOptions(surplus);
    checkedOptions(offer, 'buyer', 'token', 'amount', 'item', 'price', 'lastsMs', 'transferId');
    const order = { ...ofTokens('offer', offer, checkedAccount(offer.buyer)), price: decimalOf(offer.price) };
    const giving = await this.#begin(offer.transferId);
    return giving.giveOrJoin({ order: { ...order, until: endOf(giving, offer.lastsMs) }, lastsMs: offer.lastsMs });
  }

  /**
   * Accepts the offer that the seller has opened under its id `offer`, if it has these terms. The last approval moves
   * the tokens and the coins, or is rejected.
   * @param {Dgt.Trade & { seller: string, offer: string }} trade
   * @param {never} [surplus]
   */
  async accept(trade, surplus) {
    checkNoOptions(surplus);
    checkedOptions(trade, 'seller', 'offer', 'token', 'amount', 'item', 'price', 'transferId');
    const { seller, offer, price } = trade;
    const order = ofTokens('accept', trade, checkedAccount(seller));
    return this.#give({ ...order, price: decimalOf(price), offer: checked(offer, TEXT) }, trade);
  }

  /**
   * Rejects a transfer id as one owner, and returns only if the id is void: it has not paid, and never will. It is safe
   * to repeat.
   *
   * If enough other owners remain to approve a pending order, the rejection counts, but it throws `StillPending`.
   * Throws `AlreadyPaid` if it is too late. The id of a run stands for all its parts, so it may throw `PartlyPaid`.
   *
   * Success concerns only this id of this account. If the result has no `rejected`, `offer` or `run`, no order was
   * known under the id. The name of an open hold throws `WouldBeRejected`; use `refund`.
   * @param {string} transferId
   * @param {string} [reason] It is public, and has at most 200 bytes.
   * @returns {Promise<Dgt.TransferState>}
   */
  async reject(transferId, reason) {
    const terms = { reason: checkedReason(reason), isSeal: false };
    return reject(this.#client, (await this.#beginWithAnyId(transferId)).signing, terms);
  }

  /**
   * Closes an id that paid before the ledger remembered ids. It never pays again, and is never called unpaid. Unlike
   * `reject`, it also returns if the ledger knows the payment.
   * @param {string} transferId
   * @returns {Promise<Dgt.TransferState>}
   */
  async seal(transferId) {
    return reject(this.#client, (await this.#beginWithAnyId(transferId)).signing, { reason: null, isSeal: true });
  }

  /**
   * The same as `reject`: it returns only if the id is void for ever.
   * @param {string} transferId
   * @param {string} [reason]
   * @returns {Promise<Dgt.TransferState>}
   */
  async cancel(transferId, reason) {
    return this.reject(transferId, reason);
  }

  /**
   * Takes back this signer's approval, and returns only if that does not count and the id has not paid. It is safe to
   * repeat. Throws `AlreadyPaid` if it is too late.
   *
   * **The order can still pay** by other owners' approvals; see the result's `pending`. If the account needs one
   * approval, the id is void for 7 days. An open offer is closed for good. It works under any protocol.
   * @param {string} transferId
   * @returns {Promise<Dgt.TransferState>}
   */
  async withdraw(transferId) {
    // It voids only what was signed with an earlier time, perhaps by another process.
    const signing = await this.#signing(transferId, { readsTime: true });
    const owner = await this.#owner();
    const batch = await signWithdrawal(signing);
    let rejection;
    try {
      await this.#client.submit(batch);
    } catch (error) {
      if (!(error instanceof Rejected)) throw error;
      rejection = error;
    }
    return standing.afterWithdrawal(new Verdict(this.#client, signing, batch, rejection), owner);
  }

  /** @type {(transfer: Dgt.Transfer, now: boolean) => Promise<Dgt.Payment | Dgt.PendingApproval>} */
  async #send(transfer, now) {
    const { to, amount, transferId, once } = checkedOptions(transfer, 'to', 'amount', 'transferId', 'once');
    const order = newOrder('send', { to: checkedAccount(to), amount: decimalOf(amount) });
    const outcome = await (await this.#begin(transferId)).give({ order, now, once });
    return /** @type {Dgt.Payment | Dgt.PendingApproval} */ (outcome);
  }

  /**
   * @param {string} runId
   * @param {Dgt.RunLine[]} lines
   * @param {{ now: boolean }} options
   */
  async #giveRun(runId, lines, options) {
    requirePin(this.#client);
    refusePlaceholderId(checkedTransferId(runId));
    const request = { id: runId, lines: checkedLines(lines), signer: await this.#owner() };
    await this.#identify();
    await requireProtocol(this.#client);
    // The plan of another network must not pass for a paid run.
    await signingNetwork(this.#client);
    const plan = () => readPlan(this.#client, this.account, request);
    return new RunGiving(request.lines, plan, partId => this.#begin(partId), options).give();
  }

  /** @type {(verb: string, settlement: Dgt.Settlement) => Promise<Dgt.Outcome>} */
  async #settle(verb, settlement) {
    checkedOptions(settlement, 'payer', 'name', 'payee', 'transferId', 'once');
    checkedTransferId(settlement.transferId);
    const [payer, name] = [checkedAccount(settlement.payer), checked(settlement.name, TEXT)];
    const payee = checkedAccount(settlement.payee ?? (await this.#payeeOf(payer, name, settlement.transferId)));
    return this.#give(newOrder(verb, { name, payer, payee }), settlement);
  }

  /**
   * A repeat finds no hold any more, but the record of its transfer id has the payee.
   * @type {(payer: string, name: string, transferId: string) => Promise<string>}
   */
  async #payeeOf(payer, name, transferId) {
    const account = await this.#read(payer);
    const hold = account === null ? null : reading(() => listOf(account.holds, it => it).find(it => it.name === name));
    if (hold?.payee) return hold.payee;
    await this.#identify();
    const { execution } = await readTransfer(this.#client, this.account, transferId);
    if (execution?.order.payee) return execution.order.payee;
    for await (const listedHold of account?.truncated ? holds(this.#client, { payer }) : []) {
      if (listedHold.name === name) return listedHold.payee;
    }
    throw new WouldBeRejected(`${payer} has no hold ${JSON.stringify(name)}`);
  }

  /**
   * An account as a node has it, or null if it does not exist.
   * @type {(account: string, head?: Dgt.Moment) => Promise<any>}
   */
  async #read(account, head = undefined) {
    try {
      const { data } = await this.#client.get(`/dec/accounts/${account}`, { head });
      return data ?? {};
    } catch (error) {
      if (hasCode(error, ACCOUNT_NOT_FOUND)) return null;
      throw error;
    }
  }

  /** @type {(order: Dgt.Order, id: Dgt.Identified) => Promise<Dgt.Outcome>} */
  async #give(order, { transferId, once }) {
    return (await this.#begin(transferId)).give({ order, once });
  }

  /** The account under which this signer's approvals and rejections are listed. */
  async #owner() {
    return accountOf(await seenAs(this.#client, this.#requireSigner()));
  }

  #requireSigner() {
    if (!this.#signer) throw new TypeError('paying needs a key: new Wallet(client, key)');
    return this.#signer;
  }

  /** @param {string} transferId */
  async #begin(transferId) {
    refusePlaceholderId(checkedTransferId(transferId));
    return this.#beginWithAnyId(transferId);
  }

  /** @param {string} transferId */
  async #beginWithAnyId(transferId) {
    const signing = await this.#signing(transferId);
    await requireProtocol(this.#client);
    return new Giving(this.#client, signing, this.#companions);
  }

  /** @param {string} transferId */
  async #signing(transferId, { readsTime = false } = {}) {
    checkedTransferId(transferId);
    const signer = this.#requireSigner();
    const network = await signingNetwork(this.#client);
    await this.#identify();
    const timeMs = await (readsTime ? this.#client.now() : signingTime(this.#client));
    return { signer, network, account: this.account, transferId, timeMs };
  }
}

/** @type {(giving: Giving, lastsMs: number) => Date} */
function endOf({ signing }, lastsMs) {
  const end = new Date(signing.timeMs + Number(checkedInteger(lastsMs)));
  if (Number.isNaN(end.getTime())) throw new RangeError('lastsMs is out of range');
  return end;
}

/** @type {(verb: string, tokens: Dgt.Tokens, to: string | null) => Dgt.Order} */
const ofTokens = (verb, { token, amount, item }, to) =>
  newOrder(verb, {
    to,
    token: checkedToken(token),
    amount: amount == null ? null : decimalOf(amount),
    name: item == null ? null : checked(item, TEXT),
  });

/** @type {(outcome: Dgt.Outcome) => Dgt.Payment} */
function paid(outcome) {
  if (outcome.status === 'paid') return outcome;
  throw new BadAnswer(`transaction ${outcome.transactionId} was counted as an approval, but a payment was expected`);
}
