// The Value page: the value at an address as of a given height or date, and who changed it.

import { stateOf } from '../families/all.js';
import { readDeeds } from '../node/deeds.js';
import { findBlock, position, valueAt } from '../node/ledger.js';
import { readDescriber } from '../node/names.js';
import { el } from '../parts/dom.js';
import { blockLink, href, id, link, longText, text, time } from '../parts/inline.js';
import { namedValue, valueText } from '../parts/items.js';
import {
  baseNote,
  card,
  commands,
  curl,
  dgt,
  facts,
  heading,
  loading,
  momentForm,
  note,
  redirect,
} from '../parts/layout.js';
import { signerLink } from '../parts/names.js';
import { pager, records } from '../parts/table.js';
import { checks, labels, ledger as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { checkBar } from './check-bar.js';

/** How many transactions to show per block. Their ids all go into one URL, whose length proxies limit. */
const WRITERS = 2;

/** @type {Page} */
export const value = visit => [heading(labels.value, momentForm(visit, words.asOf)), loading(visit, content)];

/** @type {Loader} */
async function content(visit) {
  const {
    item: address,
    query: { at },
  } = visit;
  if (address.length !== 70) return redirect(href('state', address, { at }));
  const block = await findBlock(visit, at);
  const stored = await valueAt(visit, address, block.id);
  const describe = await readDescriber(visit, [stored], block.id);
  const { name, value } = describe(stored);
  const namespace = address.slice(0, 6);
  return [
    checkBar(visit, value === null ? checks.absence : checks.value, {
      path: `state/${address}?proof=true&head=${block.id}`,
      // Refuse receipt proofs by expecting no transaction id. A receipt also contains values, but a later transaction
      // in the same block may have overwritten them.
      shown: [block.block_num, block.time_ms, JSON.stringify([stored]), undefined],
      proven: ({ header, values, transactionId }) => [
        header.height,
        header.time,
        JSON.stringify(values),
        transactionId,
      ],
    }),
    card(
      labels.details,
      facts(
        [labels.name, name && longText(name)],
        [labels.value, valueText(value, longText)],
        [words.afterBlock, [blockLink(block.block_num), ' · ', time(block.time_ms)]],
        [
          labels.address,
          [id(address), ' ', link(href('state', namespace, { at }), stateOf(address)?.title ?? namespace)],
        ],
      ),
    ),
    card(
      labels.history,
      loading(visit, () => history(visit, block, describe)),
    ),
    commands(
      curl(`state/${address}/history`),
      dgt('state show', address, '--head', block.id),
      dgt('state history', address),
    ),
  ];
}

/** @type {(visit: Visit, block: Rest.Vertex, describe: Describer) => Promise<Content>} */
async function history(visit, block, describe) {
  const {
    get,
    item: address,
    query: { start = position(block.block_num) },
  } = visit;
  /** @type {Rest.RevisionList} */
  const { data, paging, oldest_state } = await get(`state/${address}/history`, { start });
  const { next_position, base = '0' } = paging;
  const oldest = BigInt(oldest_state);
  const end = oldest > BigInt(base) ? !next_position && note(fill(words.pruned, oldest)) : baseNote(paging);
  if (!data.length) return end || note(words.noHistory);
  /** @type {Rest.TransactionList} */
  const writers = await get('transactions', { id: data.flatMap(it => it.transactions.slice(-WRITERS)).join() });
  const deeds = await readDeeds(visit, writers.data);
  const rows = data.map(it => ({
    ...it,
    ...describe({ address, data: it.value }),
    writers: deeds
      .filter(deed => it.transactions.includes(deed.id))
      .map(deed => deed.record)
      .reverse(),
  }));
  return [
    records(
      rows,
      [
        [labels.block, it => blockLink(it.block_num)],
        [labels.time, it => time(it.time_ms)],
        [labels.value, it => namedValue(address, it.value), 'wide'],
        [
          words.changedBy,
          ({ writers, transactions: { length } }) => [
            writers.map(it => el('div', {}, link(href('transaction', it.id), text(it.summary, 80)))),
            length > writers.length && el('small', {}, fill(words.moreWriters, length - writers.length)),
          ],
          'wide',
        ],
        [labels.signer, it => it.writers.map(({ signer }) => el('div', {}, signerLink(signer)))],
      ],
      pager(visit, next_position),
    ),
    end,
  ];
}
