// Runs the JavaScript library for drivers.rs: one order per line, and one answer for each.

import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import * as dgt from '../../../../api/javascript/src/index.js';

const { urls, token, timeout_ms, key_file } = JSON.parse(process.argv[2]);
const nodes = urls.map((url, at) => (token && at === 0 ? { url, token } : url));
const client = new dgt.Client(nodes, { timeoutMs: timeout_ms ?? undefined });
const key = await dgt.Key.fromHex(...[key_file, key_file.replace(/priv$/, 'pub')].map(it => readFileSync(it, 'utf8')));

async function perform({ op, fresh, table: name = 'plain', key: id, v, version, bytes, after }) {
  const reader = fresh ? client.fresh() : client;
  const table = new dgt.Container(reader, name, key);
  switch (op) {
    case 'get':
      return Number((await table.get(id))?.v ?? 0);
    case 'get_version': {
      const row = await table.get(id, { version: true });
      return row ? [Number(row.v), row._version] : [0, null];
    }
    case 'put':
      return table.put([{ id, v, ...(version && { _version: version }) }], version === null ? { ifAbsent: true } : {});
    case 'delete':
      return table.delete([id], { ifVersions: [version], erase: true });
    case 'sql':
      return (await reader.query('SELECT v FROM plain WHERE id = ?', [id])).rows[0]?.[0] ?? 0;
    case 'post': {
      const draft = { family: 'intkey', version: '1.0', payload: new Uint8Array(bytes), inputs: [], outputs: [] };
      return client.submit(await dgt.signBatch(key, [await dgt.signTransaction(key, draft)]));
    }
    case 'event':
      for await (const _ of client.subscribe('*')) return null;
    case 'follow':
      return new Promise((resolve, reject) => {
        console.warn = resolve;
        client.subscribe('*', { after, signal: AbortSignal.timeout(10_000) }).next().catch(reject);
      });
  }
}

function failure(error) {
  const text = error.message;
  if (error instanceof dgt.Rejected) return { error: error.isConflict && error.isFinal ? 'conflict' : 'rejected', text };
  if (error instanceof dgt.Undecided) return { error: 'undecided', text };
  if (error instanceof dgt.DgtError) return { error: 'failed', text, code: error.code };
  throw error;
}

/** See wallets.rs. */
async function useWallet({ op, id, account, to, amount, once }) {
  const wallet = new dgt.Wallet(client, key, { account });
  if (op === 'transfer') return { ok: (await wallet.transfer(id)).status };
  if (op === 'cancel') return wallet.cancel(id).then(() => ({ ok: 'cancelled' }));
  const outcome = await wallet[op]({ to, amount: `${amount}`, transferId: id, once });
  if (outcome.status === 'pending') return { ok: 'pending', tally: `${outcome.approvals} of ${outcome.needed}` };
  return { ok: 'paid', is_repeat: outcome.isRepeat, transaction: outcome.transactionId };
}

function failureOfWallet(error) {
  const text = error.message;
  if (error instanceof dgt.Rejected && error.isFinal) return { error: 'not paid', text };
  if (error instanceof dgt.StillPending) {
    const { approvedBy, needed } = error.transfer.pending;
    return { error: 'still pending', tally: `${approvedBy.length} of ${needed}` };
  }
  if (error instanceof dgt.AlreadyPaid) return { error: 'too late', text };
  if (error instanceof dgt.TransferIdUsed) return { error: 'id used', text };
  if (error instanceof RangeError) return { error: 'invalid', text };
  return failure(error);
}

function answer(order) {
  if ('id' in order) return useWallet(order).catch(failureOfWallet);
  return perform(order).then(ok => ({ ok: ok ?? null }), failure);
}

for await (const line of createInterface({ input: process.stdin })) {
  console.log(JSON.stringify(await answer(JSON.parse(line))));
}
