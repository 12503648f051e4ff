// Lists the holds that are neither released nor refunded.

import { timeOf } from './answers.js';
import { DECIMAL, ID, TEXT, checked, checkedOptions } from './forms.js';
import { listed, optionalAccount } from './tokens.js';

/**
 * The open holds with these parties, or all, as of one block.
 * @param {import('./client.js').Client} client
 * @param {{ payer?: string, payee?: string, arbiter?: string, head?: Dgt.Moment }} options
 * @returns {AsyncGenerator<Dgt.OpenHold, void>}
 */
export function holds(client, options = {}) {
  const { head } = checkedOptions(options, 'payer', 'payee', 'arbiter', 'head');
  const [payer, payee, arbiter] = [options.payer, options.payee, options.arbiter].map(optionalAccount);
  return listed(client, '/dec/holds', { payer, payee, arbiter, head }, holdOf);
}

/** @type {(found: any) => Dgt.OpenHold} */
const holdOf = found => ({
  payer: checked(found.payer, TEXT),
  name: checked(found.name, TEXT),
  payee: checked(found.payee, TEXT),
  amount: checked(found.amount, DECIMAL),
  arbiter: found.arbiter,
  until: timeOf(found.until_ms),
  madeBy: checked(found.made_by, ID),
});
