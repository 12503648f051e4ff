// Tables, with pagination and download buttons.

import { toCsv } from '../codec/csv.js';
import { RestError } from '../node/rest.js';
import { frame as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { lineUp } from './amounts.js';
import { el, replace } from './dom.js';
import { button } from './inline.js';

export const ROWS = 50;
/** A download is put together in the browser's memory. */
export const MOST_DOWNLOADED = 250_000;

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
 * A table that shows 50 rows at a time and offers its rows as a download. `all` fetches those of the other pages, too.
 * @type {<Row>(rows: Row[], columns: Column<Row>[], pager?: Content, all?: () => Promise<Row[]>) => HTMLElement}
 */
export function list(rows, columns, pager = null, all = undefined) {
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
  const tools = [turner, pager];
  return el('div.list', {}, body, all ? downloads(words.downloadAll, 'dgt', all, tools) : footer(() => rows, tools));
}

/**
 * Like `list`, but on a phone it shows all columns, stacked vertically.
 * @type {typeof list}
 */
export const records = (rows, columns, pager) => el('div.records', {}, list(rows, columns, pager));

/**
 * If the tools lead to other pages, both the label and the file's name say that the rows are only this one's.
 * @type {Part<[() => unknown[], ...Content[]]>}
 */
export function footer(rows, ...tools) {
  const isPartial = el('span', {}, tools).querySelector('a');
  return isPartial
    ? downloads(words.downloadPage, 'dgt-one-page', rows, tools)
    : downloads(words.download, 'dgt', rows, tools);
}

/** @type {Part<[string, string, () => unknown[] | Promise<unknown[]>, Content]>} */
const downloads = (label, name, rows, tools) =>
  el(
    'div.footer',
    {},
    label,
    downloading('CSV', async () => download(`${name}.csv`, toCsv(await rows()))),
    downloading('JSON', async () => download(`${name}.json`, JSON.stringify(await rows(), null, 2))),
    el('span.tools', {}, tools),
  );

/**
 * A button that is disabled while it works, and says beside it why it has failed.
 * @type {Part<[string, () => Promise<void>]>}
 */
export function downloading(label, save) {
  const trouble = el('span', { role: 'alert', hidden: true });
  const control = button(label, async () => {
    control.toggleAttribute('disabled');
    trouble.hidden = true;
    await save().catch(error => {
      [trouble.textContent, trouble.hidden] = [error.message, false];
    });
    control.toggleAttribute('disabled');
  });
  return [control, trouble];
}

/** @param {string} command */
export const tooMany = command =>
  new RestError({ title: words.download, message: fill(words.tooMany, MOST_DOWNLOADED, command) });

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
