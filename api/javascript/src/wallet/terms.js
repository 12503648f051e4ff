// What a caller asks a wallet for, and whether something on the ledger is just that.

import { shortHash } from '../core/addresses.js';
import { concat, toHex } from '../core/codec/bytes.js';
import { sha256 } from '../core/proof/sha2.js';
import { TEXT, checked } from '../forms.js';
import { accountOf } from './accounts.js';

/**
 * @typedef {object} Terms
 * @property {Dgt.Order} order
 * @property {boolean} [now] The order is rejected instead of waiting for more approvals.
 * @property {boolean} [once]
 * @property {Dgt.Call | null} [call] The one that a hold is named after. The other owners read it in the payload.
 * @property {Dgt.Call} [paidCall] It follows a hold that is not named after it.
 * @property {string | null} [approves] The first transaction of the only pending order that this one may join.
 * @property {number} [lastsMs] Set if the order's end was given as a duration.
 * @property {import('./run-lines.js').PartTerms} [run] The lines of an order with the verb `run`.
 */

/** @type {Omit<Dgt.Order, 'verb'>} */
const NO_FIELDS = {
  text: '',
  to: null,
  amount: null,
  name: null,
  token: null,
  arbiter: null,
  price: null,
  offer: null,
  until: null,
  payer: null,
  payee: null,
  madeBy: null,
  kind: null,
  decimals: null,
  cap: null,
  account: null,
  limit: null,
  spendPeriod: null,
  on: null,
  frozen: null,
};
const FIELDS = /** @type {(keyof Dgt.Order)[]} */ (['verb', ...Object.keys(NO_FIELDS)]);

/** @type {(verb: string, fields: Partial<Dgt.Order>) => Dgt.Order} */
export const newOrder = (verb, fields) => ({ verb, ...NO_FIELDS, ...fields });

/** @type {(order: Dgt.Order, other: Pick<Dgt.Order, 'verb' | 'to' | 'amount'>) => boolean} */
export const movesSameCoins = (order, { verb, to, amount }) =>
  verb === order.verb && to === order.to && amount !== null && canonical(amount) === canonical(order.amount);

/**
 * Compares all but the ends. Only repeats.js says whether an order repeats an earlier one.
 * @type {(order: Dgt.Order, earlier: Dgt.Order) => boolean}
 */
export function hasSameFields(order, earlier) {
  if (order.madeBy && earlier.madeBy && order.madeBy !== earlier.madeBy) return false;
  const [one, other] = [order, earlier].map(asRequested);
  return FIELDS.every(name => one[name] === other[name]);
}

/**
 * A caller settles a hold whatever its amount.
 * @type {(order: Dgt.Order) => Dgt.Order}
 */
function asRequested(order) {
  const [amount, price, cap, limit] = [order.amount, order.price, order.cap, order.limit].map(canonical);
  const ofHold = ['release', 'refund'].includes(order.verb) ? { to: null, amount: null, madeBy: null } : {};
  return { ...order, amount, price, cap, limit, text: '', until: null, ...ofHold };
}

/** @type {(name: string) => string} */
export const accountOfContract = name => accountOf(shortHash(`dgt.contract.${checked(name, TEXT)}`, 64));

/**
 * The hold that only this call can take, because its name is the call's hash.
 * @type {(call: Dgt.Call, amount: string | null, until: Date | null) => Dgt.Order}
 */
export function holdForCall({ family, version, payload }, amount, until) {
  const name = `call-${toHex(sha256(concat(sha256(version), payload))).slice(0, 56)}`;
  const to = accountOfContract(family);
  return newOrder('hold', { to, amount, name, arbiter: to, until });
}

/** @type {(order: Dgt.Order, call: Dgt.Call) => boolean} */
export const isForCall = (order, call) => hasSameFields(holdForCall(call, order.amount, order.until), order);

/** @type {(order: Dgt.Order) => boolean} */
export const needsCall = ({ verb, name }) => verb === 'hold' && /^call-[0-9a-f]{56}$/.test(name ?? '');

/**
 * Equal amounts give equal texts.
 * @type {(decimal: string | null) => string | null}
 */
function canonical(decimal) {
  if (decimal === null) return null;
  const [whole, fraction = ''] = decimal.split('.');
  return `${whole.replace(/^\+?0*/, '')}.${fraction.replace(/0+$/, '')}`;
}
