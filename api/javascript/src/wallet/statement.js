// Reads the statement of an account for a period.

import { balanceChangeOf, namedBlockOf } from '../answers.js';
import { isStrict } from '../client.js';
import { reading } from '../errors.js';
import { DECIMAL, checked } from '../forms.js';

/**
 * The node's pages and their lines go backwards in time.
 * @param {import('../client.js').Client} client
 * @param {string} account
 * @param {Dgt.StatementOptions} options
 * @returns {Promise<Dgt.Statement>}
 */
export async function statementOf(client, account, { from, to, token }) {
  if (isJustBeforeMidnight(to)) {
    const doubt = 'a period that ends at 23:59 or 23:59:59 omits the rest of that day; give the day alone';
    if (isStrict(client)) throw new RangeError(doubt);
    console.warn(`dgt: ${doubt}`);
  }
  /** @type {Dgt.StatementLine[]} */
  const lines = [];
  /** @type {any} */
  let last;
  /** @type {string | undefined} */
  let closing;
  for await (const page of client.pages(`/dec/accounts/${account}/statement`, { from, to, token, limit: 1000 })) {
    lines.push(...reading(() => page.data.map(it => ({ ...balanceChangeOf(it), name: it.name }))));
    last = page;
    closing ??= last.closing_balance;
  }
  return reading(() => ({
    openingBalance: checked(last.opening_balance, DECIMAL),
    openingBlock: last.opening_block && namedBlockOf(last.opening_block),
    lines: lines.reverse(),
    closingBalance: checked(closing, DECIMAL),
    closingBlock: namedBlockOf(last.closing_block),
  }));
}

/**
 * Such a time is meant as the day's end, but payments can follow it. A `Date` may be meant in UTC or in local time.
 * A text without milliseconds includes its whole minute or second.
 * @param {Dgt.Moment | undefined} end
 */
function isJustBeforeMidnight(end) {
  const ends = end instanceof Date ? [end, new Date(end.getTime() - 60_000 * end.getTimezoneOffset())] : [end];
  const texts = ends.map(time => (time instanceof Date ? time.toISOString() : `${time}`));
  return texts.some(text => /T23:59:(59|00)[.,]0+($|[Z+[-])/i.test(text));
}
