// What the scenarios that all libraries share cannot stage: tests/it/clients/guarantees/keyed.rs has those.

import { Client, Container, Contract, Key, cancelWrite, encodeCbor, writeStatus } from 'dgt-client';
import { equal, fails, newContainer, newPayer, refusal, repeats, watched } from './support.js';

const COLUMNS = { id: 'LONG', price: 'LONG' };
const ROWS = [{ id: 1, price: 950_000 }];

/** Passes a request on, and replaces the `data` of its answer. */
async function withData(pass, change) {
  const response = await pass();
  // The client retries if a busy node refuses a fresh read.
  if (!response.ok) return response;
  const { data } = await response.json();
  return Response.json({ data: change(data) }, { headers: { 'dgt-position': response.headers.get('dgt-position') } });
}

export async function aRetryIsDoneAlthoughItsSimulationOrItsSignerFails({ nodes }) {
  let dropsReceipts = false;
  const drop = data => ({ ...data, receipts: null });
  const intercept = (url, pass) =>
    dropsReceipts && url.pathname === '/idempotency_key' ? withData(pass, drop) : pass();
  const { client } = watched(nodes, intercept);
  const { key, token, transfer } = await newPayer(client);
  const broken = { publicKey: key.publicKey, sign: () => Promise.reject(new Error('the key service is down')) };
  const unsigned = (amount, idempotencyKey) =>
    new Contract(client, 'token', broken).call(transfer(amount), { idempotencyKey });
  await fails(unsigned(1n, 'one'), /the key service is down/);
  await token.call(transfer(1n), { idempotencyKey: 'one' });
  equal((await unsigned(1n, 'one')).isRepeat, true);

  // The balance suffices only once.
  const payMost = idempotencyKey => token.call(transfer(900_000n), { idempotencyKey });
  const first = await payMost('most');
  equal([first.isRepeat, first.receipt.changes.size], [false, 2]);
  repeats(await payMost('most'), first);
  await fails(payMost('another'), /WouldBeRejected/);

  const { status, receipts } = await writeStatus(client, key.publicKey, 'most');
  equal([status, receipts], ['done', [first.receipt]]);
  const late = await fails(cancelWrite(client, key, 'most'), /TooLate/);
  equal([late.record.batchId, JSON.parse(JSON.stringify(late)).code], [first.batchId, 'too_late']);

  // A node leaves out receipts that are too large.
  dropsReceipts = true;
  equal((await payMost('most')).receipt, first.receipt);
}

export async function aNewAdminKeyFindsItsMembersKeys({ nodes, later }) {
  const key = await Key.fromHex(later.secret, later.publicKey);
  const idempotencyKey = `void-${(await Key.generate()).publicKey.slice(0, 16)}`;
  await cancelWrite(new Client(nodes), key, idempotencyKey);
  const isStale = url => url.pathname === '/names' && !url.searchParams.has('fresh');
  const { client } = watched(nodes, (url, pass) => (isStale(url) ? withData(pass, () => []) : pass()));
  equal((await writeStatus(client, key, idempotencyKey)).status, 'cancelled');
}

export async function privateValuesAreComparedAtAnyHolder({ nodes, member }) {
  const faults = [];
  const intercept = (url, pass) => (url.pathname === '/private/bodies' && faults.pop()) || pass();
  const columns = { id: 'LONG', price: 'LONG PRIVATE' };
  const { client } = watched(nodes.slice(0, 3), intercept);
  const table = await newContainer(client, columns, ['id'], { holders: [member] });
  await table.put(ROWS, { idempotencyKey: 'row' });
  faults.push(refusal(403, 143), refusal(403, 143), refusal(403, 143));
  await fails(table.put(ROWS, { idempotencyKey: 'row' }), /NotComparable/);
  equal(faults, []);
}

export async function attemptsThatShareARequestTakeEffectOnce({ nodes }) {
  const table = await newContainer(new Client(nodes, { gather: true }), COLUMNS, ['id']);
  const attempts = Array.from({ length: 12 }, (_, at) => table.put(ROWS, { idempotencyKey: `row-${at % 3}` }));
  equal((await Promise.all(attempts)).filter(written => !written.isRepeat).length, 3);
}

export async function aKeyedPutIsOneBatchOrIsNotSent({ nodes }) {
  const { client, requests } = watched(nodes[0]);
  const table = await newContainer(client, COLUMNS, ['id']);
  const rows = length => Array.from({ length }, (_, id) => ({ id }));
  await table.put([{ id: 1100 }]);
  requests.length = 0;
  for (const count of [0, 10_000]) await fails(table.put(rows(count), { idempotencyKey: 'all' }), /1 to 9999 rows/);
  for (const idempotencyKey of ['', ' x', null]) await fails(table.put(ROWS, { idempotencyKey }), /(Range|Type)Error/);
  equal(requests.filter(({ route }) => route === 'POST /batches').length, 0);
  const conflict = await fails(table.put(rows(1200), { idempotencyKey: 'all', ifAbsent: true }), /conflict/);
  equal([conflict.row.index, await table.get(0)], [1100, null]);
}

export async function aRetryReadsTheDefinitionAgainAfterANodeThatWasBehind({ nodes }) {
  const faults = [];
  const intercept = (url, pass) => (url.pathname.startsWith('/containers') && faults.pop()) || pass();
  const table = await newContainer(watched(nodes[0], intercept).client, COLUMNS, ['id']);
  await table.put(ROWS, { idempotencyKey: 'row' });
  faults.push(refusal(404, 121));
  equal([(await table.put(ROWS, { idempotencyKey: 'row' })).isRepeat, faults], [true, []]);
}

export async function aRecordOrABodyThatCannotBeTrustedDecidesNothing({ nodes, member }) {
  let fault = {};
  const intercept = (url, pass) => (url.pathname === fault.route ? withData(pass, fault.change) : pass());
  const columns = { id: 'LONG', price: 'LONG PRIVATE' };
  const table = await newContainer(watched(nodes[0], intercept).client, columns, ['id'], { holders: [member] });
  const put = () => table.put(ROWS, { idempotencyKey: 'row' });
  await put();
  const forged = btoa(String.fromCharCode(...new Uint8Array(32), ...encodeCbor([950_000n])));
  for (const [route, change, expected] of [
    ['/idempotency_key', data => ({ ...data, status: 'unused' }), /Undecided: the idempotency key "row"/],
    ['/idempotency_key', data => ({ ...data, key: 'other' }), /Undecided.*another idempotency key/],
    ['/private/bodies', () => [null], /Undecided.*not received/],
    ['/private/bodies', () => [forged], /NotComparable.*changed or erased/],
  ]) {
    fault = { route, change };
    await fails(put, expected);
  }
  fault = { route: '/idempotency_key', change: data => ({ ...data, block_num: null, batch_id: null, receipts: null }) };
  const { isRepeat, batchId } = await put();
  equal([isRepeat, batchId], [true, null]);
}

export async function aPinnedClientSendsNothingToAnotherNetwork({ nodes }) {
  await fails(() => new Client(nodes, { networkId: 'main' }), /a network's id/);
  const own = new Client(nodes, { networkId: await new Client(nodes).networkId() });
  const { name } = await newContainer(own, COLUMNS, ['id']);
  const { client, requests } = watched(nodes, undefined, { networkId: '0'.repeat(64) });
  await fails(new Container(client.fresh(), name, await Key.generate()).put(ROWS), /OtherNetwork/);
  await fails(client.subscribe('*', { after: own.position }).next(), /OtherNetwork/);
  // A slow response makes the client probe its connections.
  equal(requests.filter(({ route }) => !['GET /status', 'GET /healthz'].includes(route)).length, 0);
}
