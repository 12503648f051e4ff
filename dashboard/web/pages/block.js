// The Block page: the block's details, signers, transactions and rejected batches.

import { REJECTED } from '../families/outcome.js';
import { SETTINGS } from '../families/settings.js';
import { findBlock } from '../node/ledger.js';
import { outcomeBadge, transactionList } from '../parts/deeds.js';
import { el } from '../parts/dom.js';
import { badge, href, id, idLink, leaderOf, text, time } from '../parts/inline.js';
import { baseNote, card, commands, curl, dgt, facts, heading, loading, note, notice } from '../parts/layout.js';
import { signerTable } from '../parts/signers.js';
import { ROWS, pageLink, pager, records } from '../parts/table.js';
import { checks, labels, ledger as words } from '../words/en.js';
import { fill, number, parseHeight } from '../words/format.js';
import { checkBar } from './check-bar.js';

/** @type {Page} */
export function block(visit) {
  const height = parseHeight(visit.item);
  const title = height === undefined ? labels.block : fill(words.block, height);
  return [heading(title), loading(visit, content)];
}

/** @type {Loader} */
async function content(visit) {
  const block = await findBlock(visit, visit.item);
  const [parent] = block.parents;
  // Block 0 has no certificate, so use a state proof, which also contains the block's header.
  const path = parent
    ? `blocks/${block.id}/certificate`
    : `state/${SETTINGS.padEnd(70, '0')}?proof=true&head=${block.id}`;
  /** @type {Check['proven']} */
  const proven = ({ header: it }) => [it.id, it.height, it.time, it.view, it.proposer, it.receipts, it.stateRoot];
  const shown = [
    block.id,
    block.block_num,
    block.time_ms,
    block.view,
    block.proposer,
    block.transactions,
    block.state_root_hash,
  ];
  return [
    checkBar(visit, checks.block, { path, shown, proven }),
    el(
      'div.columns',
      {},
      card(labels.details, blockFacts(block)),
      card(words.decidedBy, parent ? loading(visit, signers, block) : note(words.genesis)),
    ),
    card(labels.transactions, loading(visit, transactions, block)),
    loading(visit, rejections, block),
    commands(
      curl(`dag/${block.id}`),
      dgt('block show', block.block_num),
      dgt('export transactions --format csv --from', block.block_num, '--to', block.block_num),
    ),
  ];
}

/** @type {Part<[Rest.Vertex]>} */
function blockFacts(block) {
  const height = BigInt(block.block_num);
  return [
    facts(
      [labels.height, [number(height), ' ', badge('good', words.final)]],
      [labels.id, id(block.id)],
      [labels.time, time(block.time_ms)],
      [labels.leader, height > 0n && fill(words.inView, leaderOf(block), BigInt(block.view))],
      [labels.transactions, number(block.transactions)],
      [labels.stateRoot, id(block.state_root_hash, href('state', '', { at: height }))],
    ),
    el(
      'div.footer',
      {},
      pageLink(words.older, block.parents[0] && href('block', `${height - 1n}`)),
      pageLink(words.newer, block.children[0] && href('block', `${height + 1n}`)),
    ),
  ];
}

/** @type {Loader<[Rest.Vertex]>} */
async function signers({ get }, block) {
  const { data } = await get(`blocks/${block.id}/certificate`);
  const { data: network } = await get('network', { from_epoch: data.epoch });
  const epoch = data.epoch === '0' ? undefined : network.epochs[0];
  return [
    epoch && !epoch.certificate && notice('warn', words.unvoted),
    signerTable(block, data, (epoch ?? network).topology),
  ];
}

/** @type {Loader<[Rest.Vertex]>} */
async function transactions(visit, block) {
  // The transaction list continues into older blocks, so count the rows already shown to find where this block ends.
  const seen = Number(visit.query.seen) || 0;
  const left = block.transactions - seen;
  if (left <= 0) return note(words.noTransactions);
  const { data, paging } = await visit.get('transactions', {
    head: block.id,
    start: visit.query.start,
    limit: Math.min(left, ROWS),
  });
  if (paging.base === block.block_num) return baseNote(paging);
  return transactionList(
    visit,
    data,
    pager(visit, data.length < left ? paging.next_position : undefined, { seen: seen + data.length }),
  );
}

/** @type {Loader<[Rest.Vertex]>} */
async function rejections({ get }, block) {
  const { data } = await get(`blocks/${block.id}/rejections`);
  return (
    data.length > 0 &&
    card(
      words.rejections,
      records(data, [
        [labels.batch, it => idLink('batch', it.batch_id)],
        [labels.outcome, () => outcomeBadge(REJECTED)],
        [labels.reason, it => text(it.message), 'wide'],
        [words.invalidTransaction, it => id(it.transaction_id)],
      ]),
    )
  );
}
