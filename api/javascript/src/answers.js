// Takes the node's answers apart. These functions throw on a malformed one, so call them within `reading`.

import { fromBase64 } from './core/codec/bytes.js';
import { ADDRESS, DECIMAL, ID, INTEGER, POSITION, PREFIX, TEXT, checked, checkedInteger } from './forms.js';

/**
 * An answer has an integer as text if it may be large.
 * @type {(found: unknown) => bigint}
 */
export const integerOf = found => (typeof found === 'string' ? BigInt(checked(found, INTEGER)) : checkedInteger(found));

/** @type {(milliseconds: unknown) => Date} */
export function timeOf(milliseconds) {
  const time = new Date(Number(integerOf(milliseconds)));
  if (Number.isNaN(time.getTime())) throw new RangeError('expected a time');
  return time;
}

/** @type {<T>(found: unknown, read: (item: any) => T) => T[]} */
export function listOf(found, read) {
  if (!Array.isArray(found)) throw new TypeError('expected a list');
  return found.map(it => read(it));
}

/** @type {(found: any) => Dgt.LedgerEvent} */
const eventOf = ({ event_type = '', attributes, data = '' }) => ({
  type: checked(event_type, TEXT),
  attributes: listOf(attributes, ({ key = '', value = '' }) => [checked(key, TEXT), checked(value, TEXT)]),
  data: fromBase64(data),
});

/** @type {(found: any) => Dgt.Effects} */
const effectsOf = ({ data, events, state_changes }) => ({
  data: listOf(data, fromBase64),
  events: listOf(events, eventOf),
  changes: new Map(
    listOf(state_changes, ({ address, type, value = '' }) => [address, type === 'DELETE' ? null : fromBase64(value)]),
  ),
});

/** @type {(found: any, transactionId: string) => Dgt.Receipt} */
export function receiptOf(found, transactionId) {
  if (found.id !== transactionId) throw new RangeError('the node returned the receipt of another transaction');
  return { transactionId, ...effectsOf(found) };
}

/** @type {(found: any) => Dgt.Simulation} */
export const simulationOf = found => ({
  ...effectsOf(found),
  head: checked(found.head, ID),
  time: timeOf(found.time_ms),
  fuel: Number(integerOf(found.fuel)),
  needsDeadline: found.needs_deadline === true,
  reads: listOf(found.reads, it => checked(it, ADDRESS)),
  writes: listOf(found.writes, it => checked(it, ADDRESS)),
  inputs: listOf(found.inputs, it => checked(it, PREFIX)),
  outputs: listOf(found.outputs, it => checked(it, PREFIX)),
});

/** @type {(found: any) => Dgt.EventBlock} */
export const eventBlockOf = found => ({
  height: integerOf(found.block_num),
  id: checked(found.block_id, ID),
  time: timeOf(found.time_ms),
  position: checked(found.position, POSITION),
  events: listOf(found.events, it => ({ ...eventOf(it), transactionId: checked(it.transaction_id, ID) })),
});

/** @type {(found: any) => Dgt.QueryResult} */
export const resultOf = ({ columns, rows, height, head, unreadable_rows = 0, types }) => ({
  columns: listOf(columns, it => checked(it, TEXT)),
  types: listOf(types, type => type),
  rows: listOf(rows, row => listOf(row, cell => cell)),
  height: integerOf(height),
  head: checked(head, ID),
  position: `${height}:${head}`,
  unreadableRows: Number(integerOf(unreadable_rows)),
});

/** @type {(found: any) => Dgt.KeyName} */
export const nameOf = ({ name, kind, member = null, roles = [], expires_ms }) => ({
  name: checked(name, TEXT),
  kind,
  member,
  roles,
  expires: expires_ms === undefined ? null : timeOf(expires_ms),
});

/** @type {(found: any) => Dgt.Column} */
const columnOf = it => ({ name: checked(it.name, TEXT), type: it.type, notNull: it.not_null, indexed: it.indexed });

/** @type {(answer: any) => Dgt.Definition} */
export function definitionOf({ data, head }) {
  const columns = listOf(data.columns, columnOf);
  return {
    id: checked(data.id, ID),
    head: checked(head, ID),
    columns,
    privateColumns: listOf(data.private?.columns ?? [], it => ({ ...columnOf(it), private: true })),
    key: listOf(data.key, name => columnOf(data.columns[columns.findIndex(it => it.name === name)])),
    owner: data.owner,
    writers: listOf(data.writers, it => it),
    holders: listOf(data.private?.holders ?? [], it => it),
    insertOnly: data.insert_only,
    keepMs: data.keep_ms,
  };
}

/** @type {(found: any) => Dgt.BalanceChange} */
export const balanceChangeOf = found => ({
  time: timeOf(found.time_ms),
  change: checked(found.change, DECIMAL),
  balance: checked(found.balance, DECIMAL),
  verb: found.verb,
  other: found.with,
  token: found.token,
  item: found.item,
  transferId: found.tid,
  transactionId: checked(found.transaction_id, ID),
  hold: found.hold,
  invoice: found.invoice,
  run: found.run,
});

/** @type {(found: any) => Dgt.NamedBlock} */
export const namedBlockOf = ({ id, block_num, time_ms }) => ({
  id: checked(id, ID),
  height: integerOf(block_num),
  time: timeOf(time_ms),
});
