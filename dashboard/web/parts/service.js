// Draws how the validators have served: summed over the period, or one validator day by day.

import { labels, usage as words } from '../words/en.js';
import { duration, number, percent } from '../words/format.js';
import { link, text } from './inline.js';
import { note } from './layout.js';
import { pageLink, records } from './table.js';

/** @typedef {Omit<ValidatorDay, 'service'> & Required<ValidatorDay['service']>} ServiceRow */

/** @type {(keyof ValidatorDay['service'])[]} */
const COUNTS = ['observed_ms', 'unlinked_ms', 'led_views', 'lost_views', 'observed_views', 'missed_views'];

/** @param {ServiceRow[]} days */
function byValidator(days) {
  /** @type {Map<string, ServiceRow>} */
  const sums = new Map();
  for (const row of days) {
    const sum = sums.get(row.name);
    if (sum) for (const count of COUNTS) sum[count] += row[count];
    else sums.set(row.name, { ...row, day: '' });
  }
  return [...sums.values()];
}

/** @type {Part<[Visit, ValidatorDay[]]>} */
export function serviceRecord(visit, validators) {
  const chosen = visit.query.validator;
  const days = validators.map(({ service, ...row }) => /** @type {ServiceRow} */ ({ ...row, ...service }));
  if (!days.length) return note(words.noRecord);
  /** @type {Column<ServiceRow>[]} */
  const columns = [
    [words.day, row => row.day],
    [labels.validator, row => link(visit.with({ validator: row.name }), text(row.name))],
    [words.observed, row => duration(row.observed_ms), 'number'],
    [words.unlinked, row => (row.unlinked_ms ? duration(row.unlinked_ms) : '–'), 'number'],
    [words.led, row => number(row.led_views), 'number'],
    [words.lost, row => number(row.lost_views), 'number'],
    [words.missed, row => percent(row.missed_views, row.observed_views), 'number'],
  ];
  if (!chosen) return [records(byValidator(days), columns.slice(1)), note(words.byDay)];
  const own = days.filter(row => row.name === chosen);
  return records(own, columns, pageLink(words.allValidators, visit.with({ validator: null })));
}
