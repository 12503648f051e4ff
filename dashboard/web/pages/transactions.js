// The Transactions page: the newest transactions, optionally filtered by signer or family.

import { transactionList } from '../parts/deeds.js';
import { id, link, text } from '../parts/inline.js';
import { card, commands, curl, dgt, facts, heading, loading, note } from '../parts/layout.js';
import { ROWS, pager } from '../parts/table.js';
import { labels, ledger as words } from '../words/en.js';

/** @type {Page} */
export function transactions(visit) {
  const { signer, family, start } = visit.query;
  const query = { signer, family, start, limit: ROWS };
  const flags = Object.entries({ signer, family }).flatMap(([name, value]) => (value ? `--${name}=${value}` : []));
  return [
    heading(labels.transactions),
    (signer || family) &&
      card('', facts([labels.signer, signer && id(signer)], [labels.family, family && text(family)])),
    card(
      '',
      loading(visit, async () => {
        const {
          data,
          paging: { next_position },
        } = await visit.get('transactions', query);
        if (data.length) return transactionList(visit, data, pager(visit, next_position));
        return note(next_position ? link(visit.with({ start: next_position }), words.searchOlder) : words.noMatches);
      }),
    ),
    commands(curl('transactions', query), dgt('transaction list', ...flags), dgt('export transactions --format csv')),
  ];
}
