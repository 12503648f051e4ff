// The Transactions page: the newest transactions, optionally filtered by signer or family.

import { transactionList } from '../parts/deeds.js';
import { link, text } from '../parts/inline.js';
import { baseNote, card, commands, curl, dgt, facts, heading, loading, note } from '../parts/layout.js';
import { keyId } from '../parts/names.js';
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
      card('', facts([labels.signer, signer && keyId(signer)], [labels.family, family && text(family)])),
    card(
      '',
      loading(visit, async () => {
        const { data, paging } = await visit.get('transactions', query);
        const next = paging.next_position;
        const found = data.length
          ? await transactionList(visit, data, pager(visit, next))
          : note(next ? link(visit.with({ start: next }), words.searchOlder) : words.noMatches);
        return [found, baseNote(paging)];
      }),
    ),
    commands(curl('transactions', query), dgt('transaction list', ...flags), dgt('export transactions --format csv')),
  ];
}
