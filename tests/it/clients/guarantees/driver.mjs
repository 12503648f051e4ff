// Runs the JavaScript library for drivers.rs: one order per line, and one answer for each.

import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import * as dgt from '../../../../api/javascript/src/index.js';
import * as keyed from './keyed/driver.mjs';
import * as office from './office/driver.mjs';

// The scripted nodes edit answers as text, so these must not be compressed.
const send = globalThis.fetch;
globalThis.fetch = (url, init) => send(url, { ...init, headers: { ...init.headers, 'Accept-Encoding': 'identity' } });

// The first request loads and compiles the HTTP client, which must not count against an order's timeout.
const own = createServer((_, response) => response.writeHead(200, { Connection: 'close' }).end());
await once(own.listen(0, '127.0.0.1'), 'listening');
await send(`http://127.0.0.1:${own.address().port}`);
own.close();

const { urls, token, timeout_ms, connections, key_file, key_service, network_id } = JSON.parse(process.argv[2]);
const nodes = urls.map((url, at) => (token && at === 0 ? { url, token } : url));
const options = { timeoutMs: timeout_ms ?? undefined, ...(connections && { connections }) };
const pin = network_id == null ? {} : { networkId: network_id };
const connect = (gather = false) => new dgt.Client(nodes, { ...options, ...pin, gather });
const client = connect();
/** The pending orders that were checked, by their transfer ids. */
const checked = new Map();
const key = key_service
  ? new dgt.ExternalKey(Buffer.from(key_service.public_key, 'hex'), signAtService)
  : await dgt.Key.fromHex(...[key_file, key_file.replace(/priv$/, 'pub')].map(it => readFileSync(it, 'utf8')));

async function signAtService(_, digest) {
  const response = await send(`${key_service.url}/${Buffer.from(digest).toString('hex')}`);
  if (!response.ok) throw new Error(await response.text());
  return response.arrayBuffer();
}

async function newBatch() {
  const name = randomBytes(8).toString('hex');
  const addresses = [`1cf126${createHash('sha512').update(name).digest('hex').slice(-64)}`];
  const payload = dgt.encodeCbor({ Verb: 'set', Name: name, Value: 1n });
  const draft = { family: 'intkey', version: '1.0', payload, inputs: addresses, outputs: addresses };
  return dgt.signBatch(key, [await dgt.signTransaction(key, draft)]);
}

async function many({ count, each, gather }) {
  const shared = gather ? connect(true) : client;
  return (await Promise.all(Array.from({ length: count }, () => perform(each, shared)))).length;
}

/** The library has only one kind of stream. */
async function idle({ ms }) {
  const signal = AbortSignal.timeout(ms);
  try {
    for await (const _ of client.subscribe('*', { signal }));
  } catch (error) {
    if (error !== signal.reason) throw error;
  }
}

async function perform(order, caller = client) {
  const { op, fresh, table: name = 'plain', key: id, v, version, bytes, after } = order;
  const reader = fresh ? caller.fresh() : caller;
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
    case 'state':
      return reader.state('ab'.repeat(35));
    case 'id_of':
      return dgt.idOf(caller, key.publicKey).then(() => null);
    case 'post': {
      const draft = { family: 'intkey', version: '1.0', payload: new Uint8Array(bytes), inputs: [], outputs: [] };
      return caller.submit(await dgt.signBatch(key, [await dgt.signTransaction(key, draft)]));
    }
    case 'event':
      for await (const _ of client.subscribe('*')) return null;
    case 'follow':
      return new Promise((resolve, reject) => {
        console.warn = resolve;
        client.subscribe('*', { after, signal: AbortSignal.timeout(10_000) }).next().catch(reject);
      });
    case 'commit':
      return caller.submit(await newBatch());
    case 'call': {
      const payload = dgt.encodeCbor({ Verb: order.verb, Name: order.name, Value: 1n });
      await caller.commit(await caller.prepare(key, { family: 'intkey', version: '1.0', payload }));
      return null;
    }
    case 'many':
      return many(order);
    case 'begin_waits':
      for (let begun = 0; begun < order.count; begun++) {
        const id = randomBytes(64).toString('hex');
        client.get('/batch_statuses', { id, wait: 30 }).catch(() => {});
        client.wait(id).catch(() => {});
      }
      return sleep(1000);
    case 'idle':
      return idle(order);
    case 'see':
      return client.see(order.position);
  }
}

function failure(error) {
  const text = error.message;
  if (error instanceof dgt.Rejected) return { error: error.isConflict && error.isFinal ? 'conflict' : 'rejected', text };
  if (error instanceof dgt.Undecided) return { error: 'undecided', text };
  if (error instanceof dgt.DgtError) return { error: 'failed', text, code: error.code };
  if (error instanceof RangeError) return { error: 'invalid', text };
  throw error;
}

/** See wallets.rs. */
async function useWallet({ op, id, account, to, amount, once, reason, lines }) {
  const wallet = new dgt.Wallet(client, key, { account });
  if (op === 'transfer') {
    const transfer = await wallet.transfer(id);
    return { ok: transfer.status, once: transfer.once, list: transfer.rejections.map(no => no.reason ?? '') };
  }
  if (op === 'reject') return wallet.reject(id, reason).then(() => ({ ok: 'void' }));
  if (op === 'seal') return wallet.seal(id).then(() => ({ ok: 'sealed' }));
  if (op.endsWith('run')) return useRun(wallet, op, id, lines?.map(line => ({ ...line, amount: `${line.amount}` })));
  if (op === 'cancel') return wallet.cancel(id).then(() => ({ ok: 'cancelled' }));
  if (op === 'withdraw') return wallet.withdraw(id).then(() => ({ ok: 'withdrawn' }));
  if (op === 'check') {
    checked.set(id, (await wallet.transfer(id)).pending);
    return { ok: 'checked' };
  }
  const outcome =
    op === 'approve_checked'
      ? await wallet.approvePending(checked.get(id))
      : await wallet[op]({ to, amount: `${amount}`, transferId: id, ...(once != null && { once }) });
  if (outcome.status === 'pending') return { ok: 'pending', tally: `${outcome.approvals} of ${outcome.needed}` };
  const { isRepeat, firstTimeMs, transactionId } = outcome;
  return { ok: 'paid', is_repeat: isRepeat, first_time_ms: firstTimeMs, transaction: transactionId };
}

async function useRun(wallet, op, id, lines) {
  if (op === 'run') {
    const { parts } = await wallet.run(id);
    return { ok: 'run', list: parts.map(({ transfer }) => `${transfer.id} ${transfer.status}`) };
  }
  if (op === 'plan_run') {
    const plan = await wallet.planRun(id, lines);
    return { ok: 'planned', list: findings(plan, plan.notes), parts: plan.parts.length };
  }
  if (op === 'approve_listed_run') lines = await wallet.runLines(id);
  const { isPaid, parts } = await (op === 'pay_run' ? wallet.payRun(id, lines) : wallet.approveRun(id, lines));
  if (isPaid) return { ok: 'paid' };
  const { approvals, needed } = parts.find(part => !part.isPaid);
  return { ok: 'pending', tally: `${approvals} of ${needed}` };
}

function findings({ problems }, notes) {
  return [...notes.map(({ index, kind }) => `${index} ${kind}`), ...problems.map(({ kind }) => kind)];
}

function failureOfWallet(error) {
  const text = error.message;
  if (error instanceof dgt.Rejected && error.isFinal) return { error: 'not paid', text };
  if (error instanceof dgt.StillPending) {
    const { approvedBy, needed } = error.transfer.pending;
    return { error: 'still pending', tally: `${approvedBy.length} of ${needed}`, text };
  }
  if (error instanceof dgt.RunRefused) {
    const faults = error.plan.notes.filter(note => note.effect === 'fault');
    return { error: 'refused', list: findings(error.plan, faults), text };
  }
  if (error instanceof TypeError && text.includes('runLines')) return { error: 'invalid', text };
  if (error instanceof dgt.WouldBeRejected) return { error: 'invalid', text };
  if (error instanceof dgt.AlreadyPaid) return { error: 'too late', text };
  if (error instanceof dgt.TransferIdUsed) return { error: 'id used', text };
  if (error instanceof dgt.TransferIdLapsed) return { error: 'id lapsed', text };
  return failure(error);
}

function answer(order) {
  if ('idempotency_key' in order) return keyed.perform(client, key, order).catch(failure);
  if ('do' in order) return office.perform(client, key, dirname(key_file), order).catch(failureOfWallet);
  if ('id' in order) return useWallet(order).catch(failureOfWallet);
  return perform(order).then(ok => ({ ok: ok ?? null }), failure);
}

for await (const line of createInterface({ input: process.stdin })) {
  console.log(JSON.stringify(await answer(JSON.parse(line))));
}
