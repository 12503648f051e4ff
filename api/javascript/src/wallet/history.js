// Reads the changes of an account's balance.

import { balanceChangeOf, integerOf } from '../answers.js';
import { Pruned, hasCode, reading } from '../errors.js';
import { ACCOUNT_NOT_FOUND } from './accounts.js';

/**
 * @param {import('../client.js').Client} client
 * @param {string} account
 * @param {Dgt.HistoryOptions} options
 * @returns {AsyncGenerator<Dgt.BalanceChange, void>}
 */
export async function* historyOf(client, account, { head, complete = true }) {
  let base;
  try {
    for await (const { data, paging } of client.pages(`/dec/accounts/${account}/history`, { head })) {
      base = reading(() => paging.base && integerOf(paging.base));
      yield* reading(() => data.map(balanceChangeOf));
    }
  } catch (error) {
    if (!hasCode(error, ACCOUNT_NOT_FOUND)) throw error;
  }
  if (base && complete) throw new Pruned(base);
}
