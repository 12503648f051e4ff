// What counts against a call's time, and the ways to a node that the shared scenarios cannot stage.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client, Unavailable, idOf } from 'dgt-client';
import { serve } from './server.js';

const BATCH = { id: '1'.repeat(128), header: new Uint8Array(), transactions: [] };
const times = (count, call) => Array.from({ length: count }, call);

test('waiting for a turn costs no time while others succeed', async context => {
  const [arrived, underWay, counts] = [new Set(), new Set(), []];
  const { url } = await serve(context, async response => {
    // Before it hedges, the client clears its kept connections with these, which take no turn.
    if (response.req.url === '/healthz') return response.end();
    // A hedged request counts once, even if its copy arrives after the answer.
    if (!arrived.has(response.req.url)) counts.push(underWay.add(response.req.url).size);
    arrived.add(response.req.url);
    await sleep(400);
    underWay.delete(response.req.url);
    response.end('7');
  });
  const client = new Client(url, { timeoutMs: 3000, connections: 34 });
  const answers = await Promise.all(times(320, (_, start) => client.get('/blocks', { start })));
  assert.deepEqual(answers, Array(320).fill(7));
  assert(Math.max(...counts) <= 32, `${counts}`);
});

test('a silent node ends the calls that wait for a turn', async context => {
  const client = new Client((await serve(context, () => {})).url, { timeoutMs: 1000, connections: 34 });
  const began = performance.now();
  await Promise.all(times(256, () => assert.rejects(client.get('/blocks'), Unavailable)));
  assert(performance.now() - began < 6000);
});

test('calls go on however often all connections are forgotten', async context => {
  const [known, forgotten] = [new Set(), new Set()];
  const { url } = await serve(context, response => {
    known.add(response.socket);
    if (!forgotten.has(response.socket)) setTimeout(() => response.end('7'), 20);
  });
  const warn = context.mock.method(console, 'warn', () => {});
  const client = new Client(url, { timeoutMs: 3000 });
  await Promise.all(times(8, () => client.get('/blocks')));
  for (let round = 0; round < 4; round++) {
    known.forEach(socket => forgotten.add(socket));
    for (let call = 0; call < 3; call++) assert.equal(await client.get('/blocks'), 7);
  }
  assert.match(warn.mock.calls[0].arguments[0], /has gone silent/);
});

test('an upload that moves outlasts the timeout', async context => {
  const { url } = await serve(context, async response => {
    // At 8 MB/s. The kernel's buffers hide the last megabytes.
    let dueAt = performance.now();
    for await (const piece of response.req) {
      dueAt += piece.length / 8000;
      if (dueAt > performance.now()) await sleep(dueAt - performance.now());
    }
    response.end(JSON.stringify({ data: [{ id: BATCH.id, status: 'COMMITTED', block_num: '1' }] }));
  });
  const began = performance.now();
  await new Client(url, { timeoutMs: 3000 }).submit({ ...BATCH, header: new Uint8Array(32e6) });
  assert(performance.now() - began > 3900);
});

test('a batch that never left is undecided', async context => {
  const { url, close } = await serve(context, response => response.end('{}'));
  const client = new Client(url, { timeoutMs: 1000 });
  await client.networkId();
  await close();
  // A read uses up the connection that was kept.
  await assert.rejects(client.get('/blocks'), Unavailable);
  await assert.rejects(client.submit(BATCH), { name: 'Undecided', message: /ECONNREFUSED/ });
});

test('a signal ends a subscription while it connects', async context => {
  for (const answer of [() => {}, response => response.writeHead(503, { 'Retry-After': '30' }).end()]) {
    const [stop, arrival] = [new AbortController(), new EventTarget()];
    const { url } = await serve(context, response => (answer(response), arrival.dispatchEvent(new Event('request'))));
    const waiting = new Client(url).subscribe('*', { signal: stop.signal }).next();
    await once(arrival, 'request');
    const began = performance.now();
    stop.abort(new Error('enough'));
    await assert.rejects(waiting, /enough/);
    assert(performance.now() - began < 5000);
  }
});

test('names are asked in lists that a proxy passes', async context => {
  const [passed, refused] = [[], []];
  const { url } = await serve(context, response => {
    const keys = new URL(response.req.url, url).searchParams.get('key').split(',');
    (keys.length > 15 ? refused : passed).push(keys);
    response.writeHead(keys.length > 15 ? 414 : 200).end('{"data":[]}');
  });
  const [client, keys] = [new Client(url), times(60, (_, at) => `${at}`.padStart(64, '0'))];
  await client.names(keys);
  await client.names(keys);
  assert.deepEqual([passed.flat(), refused.length], [[...keys, ...keys], 2]);
});

test('a read may say that it need not be fresh, and forbids caches either way', async context => {
  const { url } = await serve(context, it => it.end(JSON.stringify([it.req.url, it.req.headers['cache-control']])));
  for (const fresh of [false, 'False']) {
    assert.deepEqual(await new Client(url).get('/blocks', { fresh }), ['/blocks', 'no-cache']);
  }
});

test('a proxy that fails says nothing about a key', async context => {
  const { url } = await serve(context, response => response.writeHead(400).end());
  await assert.rejects(idOf(new Client(url), '0'.repeat(64)), { name: 'NodeError', status: 400 });
});

test('errors keep their names when a minifier renames their classes', async () => {
  const source = readFileSync(new URL('../src/errors.js', import.meta.url), 'utf8');
  const names = Array.from(source.matchAll(/^export class (\w+)/gm), it => it[1]).filter(it => it !== 'Passing');
  const identifiers = new RegExp(`(?<!')\\b(${names.join('|')})\\b`, 'g');
  const minified = source.replace(identifiers, name => `c${names.indexOf(name)}`);
  const classes = await import(`data:text/javascript,${encodeURIComponent(minified)}`);
  // This passes for each constructor's first argument: a list, a run's plan, or a text.
  const anything = Object.assign([], { notes: [], problems: [], parts: [] });
  assert.deepEqual(
    names.map((_, at) => new classes[`c${at}`](anything, {}, {}).name),
    names,
  );
});
