// Lists of transactions: when, from whom, to whom, how much, and with which outcome.

import { accountsOf, readAliases, readDeeds } from '../node/deeds.js';
import { labels, money } from '../words/en.js';
import { amount, shortTime } from '../words/format.js';
import { el } from './dom.js';
import { badge, href, link, text } from './inline.js';
import { note } from './layout.js';
import { partyLink, partyText } from './parties.js';
import { footer, table } from './table.js';

/** @type {(outcome: Outcome) => HTMLElement} */
export const outcomeBadge = ({ tone, label }) => badge(tone, label);

/**
 * An amount that did not move is pale.
 * @type {(deed: Movement & { outcome: Outcome }) => Content}
 */
const amountOf = it =>
  it.amount !== undefined &&
  el(it.outcome.tone === 'warn' ? 'em' : 'b', {}, amount(it.amount), it.unit && [' ', el('small', {}, text(it.unit))]);

/**
 * Accounts are shown in full, because somebody could search for a key whose account begins and ends like another.
 * @type {(deed: Movement & { outcome: Outcome }, aliases?: Aliases) => Fact[]}
 */
export const deedFacts = (deed, aliases = undefined) => [
  [labels.outcome, el('span.verdict', {}, outcomeBadge(deed.outcome))],
  [labels.from, !deed.from?.key && partyLink(deed.from, aliases, true)],
  [labels.to, partyLink(deed.to, aliases, true)],
  [labels.amount, amountOf(deed)],
];

/** @type {(deed: Deed) => object} */
const download = it => ({
  ...it.record,
  time: new Date(Number(it.time_ms)).toISOString(),
  from: partyText(it.from),
  to: partyText(it.to),
  amount: it.amount,
  unit: it.unit,
  outcome: it.outcome.label,
});

/** @type {(ms: string) => HTMLElement} */
function moment(ms) {
  const date = new Date(Number(ms));
  return el('time', { datetime: date.toISOString(), title: date.toISOString() }, shortTime(date));
}

/** @type {(visit: Visit, deeds: Deed[], pager?: Content, more?: Column<Deed>[]) => Promise<Content>} */
export async function deedList(visit, deeds, pager, more = []) {
  const aliases = await readAliases(visit, accountsOf(deeds));
  /** @type {Column<Deed>[]} */
  const columns = [
    [labels.time, it => link(href('transaction', it.id), moment(it.time_ms)), 'when'],
    [labels.from, it => partyLink(it.from, aliases), 'side'],
    [labels.to, it => partyLink(it.to, aliases), 'side'],
    [labels.amount, amountOf, 'number.sum'],
    [labels.outcome, it => outcomeBadge(it.outcome), 'outcome'],
    ...more,
    [labels.action, it => link(href('transaction', it.id), text(it.brief ?? '')), 'wide.brief'],
  ];
  return el(
    'div.deeds',
    {},
    table(deeds, columns),
    aliases.truncated && note(money.someAliases),
    footer(() => deeds.map(download), pager),
  );
}

/** @type {(visit: Visit, transactions: Rest.Transaction[], pager?: Content) => Promise<Content>} */
export const transactionList = async (visit, transactions, pager) =>
  deedList(visit, await readDeeds(visit, transactions), pager);
