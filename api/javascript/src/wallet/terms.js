// What a caller asks a wallet for, and whether something on the ledger is just that.

/**
 * @typedef {object} Terms
 * @property {string} verb
 * @property {string} to
 * @property {string} amount
 * @property {boolean} now The order is rejected instead of waiting for more approvals.
 * @property {boolean} once
 */

/** @type {(terms: Terms, order: Pick<Dgt.Order, 'verb' | 'to' | 'amount'>) => boolean} */
export const movesSameCoins = (terms, { verb, to, amount }) =>
  verb === terms.verb && to === terms.to && amount !== null && canonical(amount) === canonical(terms.amount);

/**
 * A hold's end does not count, because the caller gives it as a duration.
 * @type {(terms: Terms, transferId: string, order: Dgt.Order | null) => boolean}
 */
export function repeats(terms, transferId, order) {
  if (!order || !movesSameCoins(terms, order)) return false;
  return order.verb !== 'hold' || (order.name === transferId && order.arbiter === terms.to);
}

/**
 * Equal amounts give equal texts.
 * @type {(decimal: string) => string}
 */
function canonical(decimal) {
  const [whole, fraction = ''] = decimal.split('.');
  return `${whole.replace(/^\+?0*/, '')}.${fraction.replace(/0+$/, '')}`;
}
