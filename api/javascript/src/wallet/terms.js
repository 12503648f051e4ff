// What a caller requests of a wallet.

import { shortHash } from '../core/addresses.js';
import { concat, toHex } from '../core/codec/bytes.js';
import { sha256 } from '../core/proof/sha2.js';
import { TEXT, checked } from '../forms.js';
import { accountOf } from './accounts.js';

/**
 * @typedef {object} Terms
 * @property {Dgt.Order} order
 * @property {boolean} [now] The order is rejected instead of waiting for more approvals.
 * @property {boolean} [once] Only false lets the id be used again. Trades and runs ignore it.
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

/** @type {(verb: string, fields: Partial<Dgt.Order>) => Dgt.Order} */
export const newOrder = (verb, fields) => ({ verb, ...NO_FIELDS, ...fields });

/** @type {(order: Dgt.Order, other: Pick<Dgt.Order, 'verb' | 'to' | 'amount'>) => boolean} */
export const movesSameCoins = (order, { verb, to, amount }) =>
  verb === order.verb && to === order.to && amount !== null && canonical(amount) === canonical(order.amount);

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

/**
 * An owner who reads a call signs only its hold, so this is never left to the node.
 * @type {(order: Dgt.Order, call: Dgt.Call) => boolean}
 */
export function isForCall({ verb, to, name, arbiter }, call) {
  const hold = holdForCall(call, null, null);
  return verb === hold.verb && to === hold.to && name === hold.name && arbiter === hold.arbiter;
}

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
