// How the JavaScript library performs the orders of keyed.rs.

import * as dgt from '../../../../../api/javascript/src/index.js';

const CONVERSIONS = {
  long: BigInt,
  decimal: String,
  blob: hex => Buffer.from(hex, 'hex'),
  float: Number,
  timestamp: ms => new Date(ms),
};

const toHex = bytes => Buffer.from(bytes).toString('hex');

export async function perform(client, key, order) {
  const { op, idempotency_key: idempotencyKey } = order;
  try {
    if (op === 'key_status') return { ok: (await dgt.writeStatus(client, key, idempotencyKey)).status };
    if (op === 'cancel_key') return await dgt.cancelWrite(client, key, idempotencyKey).then(() => ({ ok: 'cancelled' }));
    const { isRepeat, transactionId, receipt } = await write(client, key, order);
    return {
      ok: isRepeat ? 'already_done' : 'committed',
      transaction: transactionId,
      output: receipt?.data.length ? toHex(receipt.data[0]) : null,
      events: receipt && receipt.events.map(event => toHex(event.data)),
    };
  } catch (error) {
    if (error instanceof dgt.IdempotencyError) return { error: error.code, text: error.message };
    if (error instanceof dgt.WouldBeRejected) return { error: 'rejected', text: error.message };
    throw error;
  }
}

function write(client, key, order) {
  const { op, idempotency_key: idempotencyKey, contract, version = '1.0', if_versions: ifVersions } = order;
  if ('payload_hex' in order) {
    const payload = Buffer.from(order.payload_hex, 'hex');
    return dgt.call(client, key, { family: contract, version, payload }, { idempotencyKey });
  }
  if (op === 'keyed_call') {
    return new dgt.Contract(client, contract, key, { version }).call(order.payload, { idempotencyKey });
  }
  const table = new dgt.Container(client, order.table ?? 'plain', key);
  if (op === 'keyed_delete') {
    const keys = order.keys.map(cells => cells.map(valueOf));
    return table.delete(keys, { erase: true, ...(ifVersions && { ifVersions }), idempotencyKey });
  }
  const rows = order.rows.map((row, at) => ({
    ...Object.fromEntries(Object.entries(row).map(([name, cell]) => [name, valueOf(cell)])),
    ...(ifVersions && { _version: ifVersions[at] }),
  }));
  return table.put(rows, { ifAbsent: order.if_absent ?? false, replace: order.replace, idempotencyKey });
}

function valueOf(cell) {
  if (cell === null || typeof cell !== 'object') return cell;
  const [[kind, value]] = Object.entries(cell);
  return CONVERSIONS[kind](value);
}
