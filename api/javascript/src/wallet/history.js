// Reads the changes of an account's balance, or of its holding of a token.

import { balanceChangeOf, integerOf } from '../answers.js';
import { Pruned, hasCode, reading } from '../errors.js';
import { ACCOUNT_NOT_FOUND } from './accounts.js';

/**
 * @param {import('../client.js').Client} client
 * @param {string} account
 * @param {Dgt.HistoryOptions & { token?: string }} options
 * @returns {AsyncGenerator<Dgt.BalanceChange, void>}
 */
export async function* historyOf(client, account, { head, token, complete = true }) {
  let base;
  try {
    for await (const { data, paging } of client.pages(`/dec/accounts/${account}/history`, { head, token })) {
      base = reading(() => paging.base && integerOf(paging.base));
      yield* reading(() => data.map(balanceChangeOf));
    }
  } catch (error) {
    if (!hasCode(error, ACCOUNT_NOT_FOUND)) throw error;
  }
  if (base && complete) throw new Pruned(base);
}
