// What only a real server can show: connections, redirects, and answers that never end.

import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { get } from 'node:http';
import { Readable, pipeline } from 'node:stream';
import test from 'node:test';
import { fileURLToPath } from 'node:url';
import { BadAnswer, Client, Unavailable } from 'dgt-client';
import { serve } from './server.js';

const EXAMPLE = fileURLToPath(new URL('../example/serve.js', import.meta.url));

function* forever(piece) {
  for (;;) yield piece;
}

test('connections stay open', async context => {
  const server = await serve(context, response => response.end('{}'));
  const client = new Client(server.url);
  for (let count = 0; count < 50; count++) await client.get('/blocks');
  // `fetch` opens a second one if a request comes before it has taken the first one back.
  assert(server.connections <= 2, `${server.connections} connections`);
});

test('a suspension names its member, and is not retried', async context => {
  const over_budget = { budget: '0', member: '02ab', name: 'beta', wait_ms: null };
  const error = { cause: 'over_budget', code: 31, message: 'full', over_budget, title: 'Full' };
  let requests = 0;
  const { url } = await serve(context, response => {
    requests++;
    response.writeHead(429).end(JSON.stringify({ error }));
  });
  await assert.rejects(new Client(url).get('/blocks'), { causeCode: 'over_budget', member: '02ab', waitMs: null });
  assert.equal(requests, 1);
  over_budget.wait_ms = 90_000;
  await assert.rejects(new Client(url, { timeoutMs: 500 }).get('/blocks'), Unavailable);
});

test('a redirect is not followed', async context => {
  const other = await serve(context, response => response.end('{}'));
  const { url } = await serve(context, response => response.writeHead(307, { Location: other.url }).end());
  await assert.rejects(new Client({ url, token: 'secret' }).get('/blocks'), { name: 'NodeError', status: 307 });
  assert.equal(other.connections, 0);
});

test('a node that stops in the middle of an answer leaves time for the next', async context => {
  const silent = await serve(context, response => response.write('{'));
  const other = await serve(context, response => response.end('{"data":1}'));
  assert.deepEqual(await new Client([silent.url, other.url], { timeoutMs: 3000 }).get('/blocks'), { data: 1 });
  await assert.rejects(new Client(silent.url, { timeoutMs: 300 }).get('/blocks'), Unavailable);
});

test('an answer and a block of events without end are refused', async context => {
  const { url } = await serve(context, response => {
    response.setHeader('Content-Type', 'text/event-stream');
    pipeline(Readable.from(forever(Buffer.alloc(1 << 20, 'x'))), response, () => {});
  });
  await assert.rejects(new Client(url).get('/blocks'), BadAnswer);
  await assert.rejects(new Client(url).subscribe('*').next(), BadAnswer);
});

test('a subscriber that leaves closes its stream', async context => {
  let closed;
  const { url } = await serve(context, response => {
    const block = { block_id: '0'.repeat(128), block_num: '1', events: [], time_ms: '1' };
    response.setHeader('Content-Type', 'text/event-stream');
    response.write(`event: events\ndata: ${JSON.stringify({ ...block, position: `1:${block.block_id}` })}\n\n`);
    closed = once(response, 'close');
  });
  for await (const _ of new Client(url).subscribe('*')) break;
  await closed;
});

test('a short timeout still lets the first node wait for the commit', async context => {
  const id = '1'.repeat(128);
  const answer = response => {
    const status = /verdict=0/.test(response.req.url) ? 'PENDING' : 'COMMITTED';
    response.end(JSON.stringify({ data: [{ id, status, block_num: '1' }] }));
  };
  const [first, other] = [await serve(context, answer), await serve(context, answer)];
  const client = new Client([first.url, other.url, other.url], { timeoutMs: 5000 });
  await client.submit({ id, header: new Uint8Array(), transactions: [] });
  assert.equal(other.connections, 0);
});

test('a node that refuses the token is named, and left', async context => {
  const good = await serve(context, response => response.end('{"data":1}'));
  const refusal = JSON.stringify({ error: { code: 136, title: 'No', message: 'No.' } });
  for (const status of [401, 403]) {
    const { url } = await serve(context, it => it.writeHead(status).end(refusal));
    const client = new Client([{ url, token: 'secret' }, good.url]);
    await assert.rejects(client.get('/blocks'), { status, message: `${url}: No. (HTTP ${status}, code 136)` });
    assert.deepEqual(await client.get('/blocks'), { data: 1 });
  }
});

test("the example's server lets no answer of a node run, and serves only its own host", async context => {
  const headers = { 'Content-Type': 'text/html', 'Content-Security-Policy': 'default-src *' };
  const node = await serve(context, response => response.writeHead(200, headers).end());
  const server = spawn(process.execPath, [EXAMPLE, node.url, '0']);
  context.after(() => server.kill());
  const [, port] = /:(\d+)/.exec(await once(server.stdout, 'data'));
  const ask = async (host, path) =>
    (await once(get({ host: '127.0.0.1', port, path, headers: { host } }), 'response'))[0].resume();
  const answer = await ask(`localhost:${port}`, '/node/blocks');
  assert.equal(answer.headers['content-security-policy'], "sandbox; default-src 'none'");
  assert.equal(answer.headers['x-content-type-options'], 'nosniff');
  for (const path of ['/', '/node/blocks']) {
    assert.equal((await ask(`127.0.0.1:${port}`, path)).statusCode, 200);
    assert.equal((await ask(`other.example:${port}`, path)).statusCode, 403);
  }
});

test("the example's server refuses wrong arguments in one line", () => {
  for (const wrong of [['127.0.0.1:8108'], ['https://127.0.0.1'], ['http://'], ['http://127.0.0.1', 'x']]) {
    const { status, stderr } = spawnSync(process.execPath, [EXAMPLE, ...wrong], { timeout: 20_000 });
    assert.equal(status, 1);
    assert.match(`${stderr}`, /^error: .*\n$/);
  }
});
