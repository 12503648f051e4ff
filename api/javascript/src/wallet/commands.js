// Signs the commands that a wallet gives to the families `dec`, `dgt_trade` and `dgt_run`.

import { randomBytes, signBatch, signTransaction } from '../batch.js';
import { COIN, COIN_ADDRESS, SCOPE, accountAddress, decAddress } from '../core/addresses.js';
import { toHex } from '../core/codec/bytes.js';
import { encodeCbor } from '../encode.js';

/** @typedef {import('./terms.js').Terms} Terms */
/**
 * Who signs a command, for which transfer id, and at what time of the chain.
 * @typedef {{ signer: Dgt.Signer, network: string, account: string, transferId: string, timeMs: number }} Signing
 */
/**
 * An order of `dec`: the name and group of its record, its fields, and what it writes besides its account.
 * @typedef {{ subject: [name: string, group: string], fields: object, written?: string[], to?: string }} Form
 */

/** An order that is held up for longer is rejected. */
const VALID_SECONDS = 300;
/** The prefix of all accounts, which a run declares instead of its payees. */
const ACCOUNTS = 'c2939ebc';
const TRADES = ['offer', 'accept'];

/** @type {(signing: Signing) => number} */
export const expiryOf = ({ timeMs }) => timeMs + 1000 * VALID_SECONDS;

/** @type {(signing: Signing, terms: Terms) => Promise<Dgt.Transaction>} */
export const signOrder = (signing, terms) => signTransaction(signing.signer, draftOf(signing, terms));

/** @type {(signing: Signing, terms: Terms) => Dgt.Draft} */
export function draftOf(signing, { order, now = false, once, call, run, approves = null }) {
  if (run) return runDraft(signing, run, { now, approves });
  if (TRADES.includes(order.verb)) return tradeDraft(signing, order, { now, approves });
  const { subject, fields, written = [], to } = formOf(order, signing.account);
  const command = {
    Name: [...subject, SCOPE],
    To: to && [[to, 'accounts', SCOPE]],
    Value: {
      ...valueOf(signing, order.verb, { ...fields, now }),
      approves: approves ?? undefined,
      call: call ? { contract: call.family, version: call.version, payload: call.payload } : undefined,
    },
    Verb: order.verb,
  };
  const version = once === false ? '1.0' : '1.1';
  return declared(signing, { family: 'dec', version, payload: inEnvelope(command) }, written, order.token);
}

/**
 * The call that follows a hold in its batch, and expires with it.
 * @type {(signing: Signing, call: Dgt.Call, options: { forRole: boolean }) => Promise<Dgt.Transaction>}
 */
export function signCall(signing, { family, version, payload }, { forRole }) {
  const { signer, network } = signing;
  /** @type {Dgt.Signer} */
  const caller = forRole ? signer : { publicKey: signer.publicKey, sign: it => signer.sign(it) };
  const nonce = `until=${expiryOf(signing)}:${toHex(randomBytes(16))}`;
  // No simulation sees the hold, so none can tell the addresses.
  return signTransaction(caller, { family, version, payload, inputs: [''], outputs: [''], network, nonce });
}

/** @type {(signing: Signing) => Promise<Dgt.Batch>} */
export async function signWithdrawal(signing) {
  return signBatch(signing.signer, [await cancelOf(signing, '1.0', {})], { final: true });
}

/** @type {(signing: Signing, terms: { reason: string | null, isSeal: boolean }) => Promise<Dgt.Transaction>} */
export const signReject = (signing, { reason, isSeal }) =>
  cancelOf(signing, '1.1', { reason: reason || null, used: isSeal || null });

/** @type {(signing: Signing, version: string, fields: object) => Promise<Dgt.Transaction>} */
function cancelOf(signing, version, fields) {
  const Value = valueOf(signing, 'cancel', fields);
  const payload = inEnvelope({ Name: [signing.account, 'accounts', SCOPE], Value, Verb: 'cancel' });
  return signTransaction(signing.signer, declared(signing, { family: 'dec', version, payload }, [], null));
}

/** @type {(order: Dgt.Order, by: string) => Form} */
function formOf(order, by) {
  const { verb, to, amount: val, name, token, payer, payee, account, limit } = order;
  if (verb === 'send' && to) return { subject: [by, 'accounts'], fields: { val }, written: [accountAddress(to)], to };
  if (verb === 'hold' && to && name) {
    const fields = { arbiter: order.arbiter, until: endOf(order), val };
    return { subject: [name, 'holds'], fields, written: [decAddress('holds', name, by)], to };
  }
  if ((verb === 'release' || verb === 'refund') && name && payer && payee) {
    const written = [decAddress('holds', name, payer), accountAddress(payer), accountAddress(payee)];
    return { subject: [name, 'holds'], fields: { made_by: order.madeBy, payer }, written, to: payee };
  }
  if (verb === 'burn') return { subject: [COIN, 'emissions'], fields: { supply_total: val }, written: [COIN_ADDRESS] };
  if (verb === 'opts') {
    const status = order.on === null ? null : order.on ? 'on' : 'off';
    return { subject: [by, 'accounts'], fields: { limit, spend_period: wholeOf(order.spendPeriod), status } };
  }
  if (verb === 'govern' && account) {
    const fields = { frozen: order.frozen, limit };
    return { subject: [account, 'accounts'], fields, written: [accountAddress(account)] };
  }
  const form = token && tokenFormOf(order, token, by);
  if (form) return { subject: [token, 'tokens'], ...form };
  throw new RangeError(`this library cannot sign that order ${JSON.stringify(verb)}; approve it with dgt dec approve`);
}

/** @type {(order: Dgt.Order, token: string, by: string) => Omit<Form, 'subject'> | undefined} */
function tokenFormOf(order, token, by) {
  const { verb, to, cap, kind, price } = order;
  const record = decAddress('tokens', token);
  if (verb === 'token_define') return { fields: { cap, decimals: wholeOf(order.decimals), kind }, written: [record] };
  if (verb === 'token_mint' && to) return { fields: quantityOf(order), written: [record, ...heldBy(order, to)], to };
  if (verb === 'token_burn') return { fields: quantityOf(order), written: [record, ...heldBy(order, by)] };
  if (verb === 'token_transfer' && to) {
    return { fields: { ...quantityOf(order), price }, written: heldBy(order, by, to), to };
  }
  return undefined;
}

/** @typedef {{ now: boolean, approves: string | null }} Conditions */

/** @type {(signing: Signing, order: Dgt.Order, conditions: Conditions) => Dgt.Draft} */
function tradeDraft(signing, order, { now, approves }) {
  const { verb, to, token, price, offer } = order;
  if (!to) throw new RangeError('a trade needs the other party');
  const own = verb === 'offer' ? { buyer: to, until: endOf(order) } : { seller: to, offer };
  const common = { verb, by: signing.account, tid: signing.transferId, now, approves, token, price };
  const payload = encodeCbor(given({ ...common, ...own, ...quantityOf(order), ...validityOf(signing) }));
  const written = verb === 'offer' ? [] : heldBy(order, signing.account, to);
  return declared(signing, { family: 'dgt_trade', version: '1.0', payload }, written, token);
}

/**
 * @param {Signing} signing
 * @param {import('./run-lines.js').PartTerms} run
 * @param {Conditions} conditions
 * @returns {Dgt.Draft}
 */
function runDraft(signing, { lines, part, parts }, { now, approves }) {
  const fields = {
    ...validityOf(signing),
    approves,
    by: signing.account,
    lines: lines.map(({ to, amount, id }) => [to, `${amount}`, id]),
    now: now || null,
    part: BigInt(part),
    parts: BigInt(parts),
    tid: signing.transferId,
    verb: 'run',
  };
  const call = { family: 'dgt_run', version: '1.0', payload: encodeCbor(given(fields)) };
  const addresses = { inputs: [COIN_ADDRESS, ACCOUNTS], outputs: [ACCOUNTS] };
  return { ...call, ...addresses, network: signing.network };
}

/** @type {(order: Dgt.Order) => object} */
function quantityOf({ amount, name }) {
  if ((amount === null) === (name === null)) throw new RangeError('give either an amount of the token, or an item');
  return { val: amount, item: name };
}

/**
 * The addresses that change when these accounts give or get the order's tokens.
 * @type {(order: Dgt.Order, ...holders: string[]) => string[]}
 */
function heldBy({ token, name }, ...holders) {
  const item = name === null ? [] : [decAddress('items', name, token ?? '')];
  return [...holders.flatMap(it => [accountAddress(it), decAddress('holdings', token ?? '', it)]), ...item];
}

/** @type {(signing: Signing, verb: string, fields: object) => object} */
const valueOf = (signing, verb, fields) => ({
  [verb.replace(/^token_/, '')]: given({ by: signing.account, tid: signing.transferId, ...fields }),
  // From protocol 6 on, this keeps the id out of the account's list, which takes only 1,000 a week.
  record_only: true,
  ...validityOf(signing),
});

/** @type {(signing: Signing) => object} */
const validityOf = ({ network, timeMs }) => ({ network, timestamp: secondsOf(timeMs), valid: BigInt(VALID_SECONDS) });

/** @type {(fields: object) => object} */
const given = fields => Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null));

/** @type {(command: object) => Uint8Array} */
const inEnvelope = command => encodeCbor({ val: encodeCbor(command) });

/** @type {(signing: Signing, call: Dgt.Call, written: string[], token: string | null) => Dgt.Draft} */
function declared({ network, account }, call, written, token) {
  const outputs = [...new Set([accountAddress(account), ...written])];
  const inputs = [...new Set([...outputs, COIN_ADDRESS, ...(token ? [decAddress('tokens', token)] : [])])];
  return { ...call, inputs, outputs, network };
}

/** @type {(number: number | null) => bigint | null} */
const wholeOf = number => (number === null ? null : BigInt(number));

/** @type {(order: Dgt.Order) => string | null} */
const endOf = ({ until }) => until && secondsOf(until.getTime());

/**
 * With milliseconds, since an approval counts only if it is later than its signer's last `cancel`.
 * @type {(ms: number) => string}
 */
const secondsOf = ms => `${ms}`.replace(/\d{3}$/, '.$&');
