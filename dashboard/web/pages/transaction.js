// The Transaction page: what a transaction does, who signed it, and what it changed.

import { fromBase64 } from '../client.js';
import { attempt } from '../codec/guess.js';
import { completed, eventsOf, paymentsOf } from '../families/outcome.js';
import { describeEvent } from '../families/trade.js';
import { accountsOf, deedOf, readAliases } from '../node/deeds.js';
import { findBlock, valueAt } from '../node/ledger.js';
import { readDescriber } from '../node/names.js';
import { deedFacts, deedList } from '../parts/deeds.js';
import { el } from '../parts/dom.js';
import { badge, blockLink, href, id, idLink, link, longText, text, time } from '../parts/inline.js';
import { familyLink, namedValue } from '../parts/items.js';
import { card, commands, curl, dgt, facts, loading, note, page } from '../parts/layout.js';
import { actingAs, signerLink, textWithNames } from '../parts/names.js';
import { bytesView, payloadView } from '../parts/payload.js';
import { ROWS, list } from '../parts/table.js';
import { checks, labels, ledger as words, money } from '../words/en.js';
import { fill } from '../words/format.js';
import { checkBar } from './check-bar.js';

export const transaction = page(labels.transaction, async visit => {
  const { get, item } = visit;
  const { data } = await get(`transactions/${encodeURIComponent(item)}`);
  const [receipts, found] = await Promise.all([get('receipts', { id: item }), get('find', { id: item })]);
  const [receipt] = receipts.data;
  const block = await findBlock(visit, `${found.data.find(it => it.kind === 'transaction')?.block_id}`);
  const deed = deedOf(data, { time_ms: block.time_ms, events: receipt.events });
  const { family, signer, payload } = deed.record;
  const aliases = await readAliases(visit, accountsOf([deed]));
  const events = eventsOf(receipt.events);
  const payments = paymentsOf(events).map(it => ({ ...deed, ...it, outcome: completed(it.done), brief: family }));
  const changes = receipt.state_changes.map(it => ({
    address: it.address,
    data: it.type === 'SET' ? (it.value ?? '') : null,
  }));
  const describe = await readDescriber(visit, changes, block.id);
  const place = [item, block.block_num, block.time_ms, JSON.stringify(events)];
  const blobs = [...receipt.events.map(it => it.data ?? ''), ...receipt.data];
  /** @type {Check['proven']} */
  const provenPlace = it => [it.transactionId, it.header.height, it.header.time, JSON.stringify(it.events)];
  return [
    checkBar(
      visit,
      checks.transaction,
      {
        path: `receipts/${item}/proof`,
        shown: [...place, JSON.stringify([changes, blobs])],
        proven: claim => [...provenPlace(claim), JSON.stringify([claim.values, claim.data])],
      },
      {
        label: checks.payload,
        path: `transactions/${item}/proof`,
        receipt: `receipts/${item}/proof`,
        shown: [...place, family, signer, payload],
        proven: ({ transaction: it, ...claim }) => [...provenPlace(claim), it?.family, it?.signer, it?.payload],
      },
    ),
    card(
      labels.details,
      facts(
        ...deedFacts(deed, aliases),
        [labels.action, longText(deed.action)],
        [labels.status, [badge('plain', words.final), words.inBlock, blockLink(block.block_num)]],
        [labels.time, time(block.time_ms)],
        [labels.id, id(item)],
        [labels.signer, [signerLink(signer), actingAs(deed.actor)]],
        [labels.family, [familyLink(family), ' ', text(data.header.family_version)]],
        [labels.nonce, data.header.nonce && text(data.header.nonce, 256)],
      ),
    ),
    payments.length > 1 && card(money.payments, await deedList(visit, payments.slice(0, ROWS))),
    payments.length > ROWS && note(fill(money.somePayments, ROWS, payments.length)),
    card(words.changes, changes.length ? changeList(visit, changes, block, describe) : note(words.noChanges)),
    card(labels.payload, payloadView(family, payload)),
    related(data, receipt),
    commands(curl(`transactions/${item}`), dgt('transaction show', item), dgt('transaction proof', item)),
  ];
});

/** @type {Part<[Visit, StateValue[], Rest.Vertex, Describer]>} */
function changeList(visit, changes, { parents: [parent] }, describe) {
  /** @type {Part<[string]>} */
  const before = address =>
    loading({ ...visit, with: query => href('value', address, query) }, async () =>
      namedValue(address, parent ? describe(await valueAt(visit, address, parent)).value : null),
    );
  return list(
    changes.map(it => ({ ...describe(it), ...it })),
    [
      [labels.name, it => it.name && link(href('value', it.address), textWithNames(it.name, 48))],
      [words.before, it => before(it.address), 'wide'],
      [words.after, it => namedValue(it.address, it.value), 'wide'],
      [labels.address, it => idLink('value', it.address)],
    ],
  );
}

/** @type {Part<[Rest.Receipt['events'][0]]>} */
function eventText(event) {
  const attributes = longText(event.attributes.map(({ key = '', value = '' }) => `${key}: ${value}`).join(', '));
  const words = attempt(() => describeEvent(eventsOf([event])[0]));
  return words ? [textWithNames(words, 400), el('small', {}, attributes)] : attributes;
}

/** @type {Part<[Rest.Transaction, Rest.Receipt]>} */
const related = ({ header: { dependencies } }, { events, data }) => [
  dependencies.length > 0 &&
    card(
      labels.dependencies,
      list(
        dependencies.map(id => ({ id })),
        [[labels.transaction, it => idLink('transaction', it.id)]],
      ),
    ),
  events.length > 0 &&
    card(
      labels.events,
      list(events, [
        [labels.name, it => text(it.event_type ?? '')],
        [
          labels.value,
          it => [
            eventText(it),
            it.data && bytesView(fromBase64(it.data)),
          ],
          'wide',
        ],
      ]),
    ),
  data.length > 0 &&
    card(
      words.receiptData,
      list(
        data.map(base64 => ({ base64 })),
        [[labels.value, it => bytesView(fromBase64(it.base64)), 'wide']],
      ),
    ),
];
