// Converts between JavaScript's values and those of columns, amounts and SQL. Nothing is rounded or guessed.

import { integerOf } from './answers.js';
import { fromHex, toHex } from './core/codec/bytes.js';
import { messageOf } from './errors.js';
import { DECIMAL, TEXT, checked, checkedBytes, checkedInteger } from './forms.js';

/** @typedef {boolean | number | bigint | string | Uint8Array | null} Cell A value as a payload has it. */

/** @type {(value: unknown) => string} */
export const decimalOf = value => checked(typeof value === 'bigint' ? `${value}` : value, DECIMAL);

/** @type {(value: unknown) => boolean} */
function booleanOf(value) {
  if (typeof value !== 'boolean') throw new TypeError('expected a boolean');
  return value;
}

/** @type {(value: unknown) => number} */
function doubleOf(value) {
  if (typeof value !== 'number' || !Number.isFinite(value)) throw new TypeError('expected a finite number');
  return value;
}

/**
 * The nearest number of 32 bits, if it is `value`, or if a node would show it as `value`.
 * @type {(value: unknown) => number}
 */
function singleOf(value) {
  const single = Math.fround(doubleOf(value));
  const spellings = Array.from({ length: 9 }, (_, at) => Number(single.toPrecision(at + 1)));
  if (value === single || value === spellings.find(it => Math.fround(it) === single)) return single;
  throw new RangeError('a FLOAT would change the number; round it to 6 digits, or use a DOUBLE');
}

/** @type {(value: unknown) => Date} */
function dateOf(value) {
  if (!(value instanceof Date) || Number.isNaN(value.getTime())) throw new TypeError('expected a valid Date');
  return value;
}

/** @typedef {{ write: (value: unknown) => Cell, read: (found: any) => Dgt.FoundRow[string] }} Conversion */

/** @type {(bits: number) => Conversion} */
const small = bits => ({ write: it => checkedInteger(it, bits), read: it => Number(checkedInteger(it, bits)) });

/**
 * For each type, the way into a payload and the way out of an answer.
 * @type {Record<string, Conversion | undefined>}
 */
const CONVERSIONS = {
  BOOL: { write: booleanOf, read: booleanOf },
  BYTE: small(8),
  SHORT: small(16),
  INTEGER: small(32),
  LONG: { write: checkedInteger, read: integerOf },
  FLOAT: { write: singleOf, read: doubleOf },
  DOUBLE: { write: doubleOf, read: doubleOf },
  DECIMAL: { write: decimalOf, read: decimalOf },
  STRING: { write: it => checked(it, TEXT), read: it => checked(it, TEXT) },
  BLOB: { write: checkedBytes, read: it => fromHex(it, it.length / 2) },
  TIMESTAMP: { write: it => BigInt(dateOf(it).getTime()), read: it => dateOf(new Date(it)) },
};

/** @type {(type: string) => Conversion} */
function conversionOf(type) {
  const conversion = CONVERSIONS[type.split('(')[0]];
  if (!conversion) throw new RangeError(`this version of dgt-client does not know the type ${type}`);
  return conversion;
}

/**
 * Runs `convert`, and puts the place in front of the message of its error.
 * @type {<T>(place: string, convert: () => T) => T}
 */
export function within(place, convert) {
  try {
    return convert();
  } catch (error) {
    throw new (error instanceof RangeError ? RangeError : TypeError)(`${place}: ${messageOf(error)}`);
  }
}

/** @type {(column: Dgt.Column, value: unknown) => Cell} */
export const toCell = ({ name, type }, value) =>
  value == null ? null : within(`column ${name} (${type})`, () => conversionOf(type).write(value));

/** @type {(columns: Dgt.Column[], found: unknown[]) => Dgt.FoundRow} */
export function rowOf(columns, found) {
  if (found.length !== columns.length) throw new RangeError('a row does not fit its columns');
  return Object.fromEntries(
    columns.map(({ name, type }, at) => [name, found[at] === null ? null : conversionOf(type).read(found[at])]),
  );
}

/**
 * The value of a key's column as a URL has it.
 * @type {(column: Dgt.Column, value: Dgt.Value) => string}
 */
export function toKeyText(column, value) {
  const cell = toCell(column, value);
  return value instanceof Date ? value.toISOString() : `${cell}`;
}

/**
 * The value as JSON has it in a query, and its type if JSON cannot show that.
 * @type {(value: Dgt.Value) => { value: Cell, type?: string }}
 */
function toParameter(value) {
  if (value === null || typeof value === 'boolean') return { value };
  if (typeof value === 'bigint') {
    return BigInt.asIntN(64, value) === value ? { value } : { value: decimalOf(value), type: 'DECIMAL' };
  }
  if (typeof value === 'number') return { value: doubleOf(value) };
  if (value instanceof Date) return { value: value.toISOString(), type: 'TIMESTAMP' };
  if (value instanceof Uint8Array) return { value: toHex(value), type: 'BLOB' };
  return { value: checked(value, TEXT) };
}

/**
 * Like `toParameter`, but an array becomes a JSON list.
 * @type {(parameter: Dgt.Value | Dgt.Value[]) => { value: Cell | Cell[], type?: string }}
 */
function toParameterOrList(parameter) {
  if (!Array.isArray(parameter)) return toParameter(parameter);
  const items = parameter.map(toParameter);
  if (items.some(({ type }) => type)) {
    throw new TypeError('an array is sent as JSON, so give its decimals, times and bytes as strings');
  }
  return { value: items.map(({ value }) => value) };
}

/**
 * A query's values for the body, and their types for the URL, where a node that knows no types ignores them.
 * @type {(parameters: (Dgt.Value | Dgt.Value[])[]) => { values: (Cell | Cell[])[], types: string | undefined }}
 */
export function encodeParameters(parameters) {
  const encoded = parameters.map(toParameterOrList);
  const types = encoded.map(({ type }) => type ?? '');
  return { values: encoded.map(({ value }) => value), types: types.some(Boolean) ? types.join(',') : undefined };
}

/**
 * A cell of a query's answer as a row of a container would have it. A quotient becomes a decimal.
 * @type {(type: string | null, cell: any) => Dgt.Value}
 */
export function fromResult(type, cell) {
  if (cell === null) return null;
  if (type === 'QUOTIENT' && typeof cell === 'number') {
    return cell.toLocaleString('en', { useGrouping: false, maximumSignificantDigits: 17 });
  }
  // At a node of 0.6.0, an integer that has overflowed is a floating-point number.
  const isLong = type === 'LONG' && (typeof cell === 'string' || Number.isSafeInteger(cell));
  return isLong || type === 'TIMESTAMP' || type === 'BLOB' ? conversionOf(type).read(cell) : cell;
}
