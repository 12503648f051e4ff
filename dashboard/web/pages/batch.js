// The Batch page: the batch's status, rejection reason (if any) and transactions.

import { REJECTED } from '../families/outcome.js';
import { HISTORY_NOT_KEPT } from '../node/rest.js';
import { outcomeBadge, transactionList } from '../parts/deeds.js';
import { el } from '../parts/dom.js';
import { badge, blockLink, id, longText } from '../parts/inline.js';
import { card, commands, curl, dgt, facts, loading, note, page } from '../parts/layout.js';
import { signerLink } from '../parts/names.js';
import { ROWS, pager } from '../parts/table.js';
import { checks, frame, labels, ledger as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { checkBar } from './check-bar.js';

/** @type {Record<Rest.BatchStatus['status'], Tone>} */
const TONES = { COMMITTED: 'plain', INVALID: 'bad', PENDING: 'warn', UNKNOWN: 'plain' };

export const batch = page(labels.batch, async visit => {
  const { get, item } = visit;
  const { status, reason, invalid_transactions } = (await get('batch_statuses', { id: item })).data[0];
  const [invalid] = invalid_transactions;
  const [found, batch] = await Promise.all([
    get('find', { id: item }),
    status === 'COMMITTED' && get(`batches/${item}`).catch(unlessPruned),
  ]);
  const [height, why] = [found.data[0]?.block_num, invalid?.message ?? reason];
  return [
    batch &&
      checkBar(visit, checks.batch, {
        path: `transactions/${batch.data.transactions[0].header_signature}/proof`,
        receipt: `receipts/${batch.data.transactions[0].header_signature}/proof`,
        shown: [item, height],
        proven: claim => [claim.transaction?.batch, claim.header.height],
      }),
    card(
      labels.details,
      facts(
        [labels.outcome, status === 'INVALID' && outcomeBadge(REJECTED)],
        [labels.status, [badge(TONES[status], status), ' ', words.statuses[status]]],
        [labels.reason, why && longText(why)],
        [words.invalidTransaction, invalid && id(invalid.id)],
        [labels.block, height && blockLink(height)],
        [labels.id, id(item)],
        [labels.signer, batch && signerLink(batch.data.header.signer_public_key)],
      ),
    ),
    status === 'COMMITTED' && !batch && note(words.batchPruned),
    batch && card(labels.transactions, loading(visit, transactions, batch.data)),
    commands(curl('batch_statuses', { id: item }), dgt('batch status', item)),
  ];
});

/** @type {(error: Failure) => false} */
function unlessPruned(error) {
  if (error.code !== HISTORY_NOT_KEPT) throw error;
  return false;
}

/** @type {Loader<[Rest.Batch]>} */
function transactions(visit, { transactions: all }) {
  const first = Number(visit.query.start) in all ? Number(visit.query.start) : 0;
  const end = Math.min(first + ROWS, all.length);
  const range = all.length > ROWS && el('span', {}, fill(frame.range, first + 1, end, all.length));
  return transactionList(visit, all.slice(first, end), [range, pager(visit, end < all.length ? `${end}` : undefined)]);
}
