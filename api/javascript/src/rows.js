// Turns the caller's rows and keys into those of a payload.

import { toHex } from './core/codec/bytes.js';
import { encodeCbor } from './encode.js';
import { isRecord } from './forms.js';
import { COMMITMENT, STATUS, seal } from './private.js';
import { slipIn } from './slips.js';
import { toCell, within } from './values.js';

/** @typedef {import('./values.js').Cell} Cell */

export const VERSION = '_version';
export const ROWS_IN_BATCH = 10_000;
const ROWS_IN_TRANSACTION = 1000;
/** A payload has at most 1 MiB, and other fields besides its rows. */
const BYTES_IN_TRANSACTION = 1_000_000;

/**
 * The cells of each row, and its body if the container has private columns, which need `rowsPrefix`.
 * @param {Dgt.Definition} definition
 * @param {Dgt.Row[]} rows
 * @param {{ rowsPrefix?: Uint8Array, publish: boolean, replace: boolean }} options
 * @returns {{ key: Cell[], cells: Cell[], sealed?: import('./private.js').Sealed }[]}
 */
export function encodeRows(definition, rows, { rowsPrefix, publish, replace }) {
  const keyNames = definition.key.map(it => it.name);
  /** @type {Map<string, number>} */
  const firstWithKey = new Map();
  return rows.map((row, index) =>
    within(`rows[${index}]`, () => {
      const cells = cellsOf(definition, row, replace);
      const byName = new Map([...cells].map(([{ name }, cell]) => [name, cell]));
      const pick = (/** @type {Dgt.Column[]} */ columns) => columns.map(it => byName.get(it.name) ?? null);
      const key = pick(definition.key);
      if (key.includes(null)) throw new RangeError('a value of its key is missing');
      // A node sees this only within one transaction.
      const keyText = toHex(encodeCbor(key));
      if (firstWithKey.has(keyText)) throw new RangeError(`it has the same key as rows[${firstWithKey.get(keyText)}]`);
      firstWithKey.set(keyText, index);
      if (!rowsPrefix) return { key, cells: pick(definition.columns) };

      const slip = publish ? undefined : slipIn(cells, keyNames);
      if (slip?.isCertain) throw new RangeError(`${slip.reason}; separate the values, or set publish`);
      if (slip) throw new RangeError(`${slip.reason}; if you intend it, set publish`);
      const sealed = seal({ id: definition.id, rowsPrefix }, key, pick(definition.privateColumns));
      byName.set(COMMITMENT, sealed.commitment);
      return { key, cells: pick(definition.columns), sealed };
    }),
  );
}

/**
 * The cells that the caller supplies. As in SQL, the case of a name does not matter.
 * @type {(definition: Dgt.Definition, row: Dgt.Row, replace: boolean) => Map<Dgt.Column, Cell>}
 */
function cellsOf({ columns, privateColumns }, row, replace) {
  if (!isRecord(row)) throw new TypeError('expected an object with a field for each column');
  const values = new Map(Object.entries(row).map(([name, value]) => [name.toLowerCase(), value]));
  if (values.size < Object.keys(row).length) throw new RangeError('it names a column twice');
  if (VERSION in row) values.delete(VERSION);
  if (privateColumns.length) {
    if ((values.get(STATUS.name) ?? 'ok') !== 'ok') {
      throw new RangeError('it was read without its private values, so writing it would erase them');
    }
    const omitted = privateColumns.find(it => values.get(it.name.toLowerCase()) === undefined);
    if (omitted && !replace) {
      throw new RangeError(`it would erase the private column ${omitted.name}; pass null, or set replace`);
    }
    [COMMITMENT, STATUS.name].forEach(name => values.delete(name));
    columns = [...columns.filter(it => it.name !== COMMITMENT), ...privateColumns];
  }
  const cells = new Map(columns.map(it => [it, toCell(it, values.get(it.name.toLowerCase()))]));
  columns.forEach(it => values.delete(it.name.toLowerCase()));
  if (values.size) throw new RangeError(`there is no column ${JSON.stringify([...values.keys()][0])}`);
  return cells;
}

/**
 * The names of the public columns that a row lacks, or leaves undefined.
 * @type {(definition: Dgt.Definition, row: Dgt.Row) => string[]}
 */
export function omittedColumns({ columns, privateColumns }, row) {
  const given = new Set(Object.keys(row).flatMap(name => (row[name] === undefined ? [] : [name.toLowerCase()])));
  if (privateColumns.length) given.add(COMMITMENT);
  return columns.map(column => column.name).filter(name => !given.has(name.toLowerCase()));
}

/**
 * @template T
 * @param {Dgt.Definition} definition
 * @param {Dgt.RowKey} key
 * @param {(column: Dgt.Column, value: Dgt.Value) => T} convert
 */
export function convertKey({ key: columns }, key, convert) {
  const values = Array.isArray(key) ? key : [key];
  if (values.length !== columns.length || values.some(it => it == null)) {
    throw new RangeError(`a key needs one value for each of: ${columns.map(it => it.name).join(', ')}`);
  }
  return columns.map((column, at) => convert(column, values[at]));
}

/**
 * Splits rows or keys into as many transactions as they need.
 * @template {unknown[]} T
 * @param {T[]} rows
 */
export function partsOf(rows) {
  if (rows.length > ROWS_IN_BATCH) throw new RangeError(`one call changes at most ${ROWS_IN_BATCH} rows`);
  /** @type {T[][]} */
  const parts = [];
  let [part, filled] = [/** @type {T[]} */ ([]), Infinity];
  for (const row of rows) {
    const size = encodeCbor(row).length;
    if (part.length === ROWS_IN_TRANSACTION || filled + size > BYTES_IN_TRANSACTION) {
      [part, filled] = [[], 0];
      parts.push(part);
    }
    part.push(row);
    filled += size;
  }
  return parts;
}
