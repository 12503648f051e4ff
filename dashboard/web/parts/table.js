// Tables, with pagination and download buttons.

import { toCsv } from '../codec/csv.js';
import { frame as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { lineUp } from './amounts.js';
import { el, replace } from './dom.js';
import { button } from './inline.js';

export const ROWS = 50;

/** @type {<Row>(rows: Row[], columns: Column<Row>[]) => HTMLElement} */
export function table(rows, columns) {
  const headings = columns.map(([name, , style = '']) => el(`th.${style}`, { scope: 'col' }, name));
  const cells = rows.map(row =>
    columns.map(([name, cell, style = '']) => el(`td.${style}`, { 'data-label': name }, cell(row))),
  );
  columns.forEach(([, , style], at) => style?.startsWith('number') && lineUp(cells.map(line => line[at])));
  const [head, ...body] = [headings, ...cells].map(line => el('tr', {}, line));
  return el('div.scroll', {}, el('table', {}, el('thead', {}, head), el('tbody', {}, body)));
}

/**
 * A table that shows 50 rows at a time and offers all rows as a download.
 * @type {<Row>(rows: Row[], columns: Column<Row>[], pager?: Content) => HTMLElement}
 */
export function list(rows, columns, pager = null) {
  const [body, range] = [el('div'), el('span')];
  let first = 0;
  const turn = (by = 0) => {
    if (first + by in rows) first += by;
    replace(body, table(rows.slice(first, first + ROWS), columns));
    replace(range, fill(words.range, first + 1, Math.min(first + ROWS, rows.length), rows.length));
  };
  turn();
  const turner = rows.length > ROWS && [
    range,
    button(words.previous, () => turn(-ROWS)),
    button(words.next, () => turn(ROWS)),
  ];
  return el(
    'div.list',
    {},
    body,
    footer(() => rows, turner, pager),
  );
}

/**
 * Like `list`, but on a phone it shows all columns, stacked vertically.
 * @type {typeof list}
 */
export const records = (rows, columns, pager) => el('div.records', {}, list(rows, columns, pager));

/** @type {Part<[() => unknown[], ...Content[]]>} */
export const footer = (rows, ...tools) =>
  el(
    'div.footer',
    {},
    words.download,
    button('CSV', () => download('dgt.csv', toCsv(rows()))),
    button('JSON', () => download('dgt.json', JSON.stringify(rows(), null, 2))),
    el('span.tools', {}, tools),
  );

/** @type {Part<[string, string | false | undefined]>} */
export const pageLink = (label, href) => href && el('a.button', { href }, label);

/** @type {Part<[Visit, string | undefined, Query?]>} */
export const pager = (visit, next, more) => [
  pageLink(words.first, visit.query.start && visit.with({ start: null, seen: null })),
  pageLink(words.next, next && visit.with({ start: next, ...more })),
];

/** @type {(name: string, content: string) => void} */
export function download(name, content) {
  const href = URL.createObjectURL(new Blob([content]));
  el('a', { href, download: name }).click();
  URL.revokeObjectURL(href);
}
