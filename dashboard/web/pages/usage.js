// The Usage page: what each member has cost in a period, and how each validator has served.

import { toCsv } from '../codec/csv.js';
import { nodeTime } from '../node/live.js';
import { el } from '../parts/dom.js';
import { href } from '../parts/inline.js';
import { card, commands, curl, dgt, heading, loading, note } from '../parts/layout.js';
import { serviceRecord } from '../parts/service.js';
import { download, downloading, pageLink } from '../parts/table.js';
import { billRows, coverageNotice, dailyCharts, dayOf, payersTable, signersTable } from '../parts/usage.js';
import { frame, labels, usage as words } from '../words/en.js';
import { fill } from '../words/format.js';

/** @type {Page} */
export const usage = visit => [heading(labels.usage, periodForm(visit)), loading(visit, content)];

/** @type {Part<[Visit]>} */
function periodForm(visit) {
  const [from, to] = ['from', 'to'].map(name => el('input', { type: 'date', name, value: visit.query[name] }));
  /** @type {(event: Event) => void} */
  const submit = event => {
    event.preventDefault();
    location.hash = visit.with({ from: from.value, to: to.value });
  };
  // Day 0 is the last day of the month before. Without `from`, the node reports from the first of that month.
  const previousMonthEnd = dayOf(new Date(nodeTime()).setUTCDate(0));
  return [
    pageLink(words.thisMonth, href('usage')),
    pageLink(words.previousMonth, href('usage', '', { to: previousMonthEnd })),
    el(
      'form.tools',
      { submit },
      el('label', {}, labels.from, from),
      el('label', {}, labels.to, to),
      el('button', {}, frame.go),
    ),
  ];
}

/** @type {Loader} */
async function content(visit) {
  const { data } = await visit.get('usage', { from: visit.query.from, to: visit.query.to });
  const { from, to, coverage } = data;
  const soFar = coverage.is_period_over ? '' : fill(words.soFar, BigInt(coverage.height));
  const save = async () => download(`usage_${from}_${to}.csv`, toCsv(billRows(data)));
  const period = ['--from', from, '--to', to];
  return [
    coverageNotice(data),
    card(words.daily, note(fill(words.period, from, to), soFar), dailyCharts(data)),
    card(
      words.members,
      payersTable(data),
      el('div.footer', {}, words.explained, el('span.tools', {}, downloading(words.save, save))),
    ),
    data.payers.some(payer => payer.signers.length) && card(words.signers, signersTable(data)),
    card(labels.validators, serviceRecord(visit, data.validators)),
    commands(
      curl('usage', { from, to }),
      dgt('member usage', ...period),
      dgt('member usage', '--validators', ...period),
    ),
  ];
}
