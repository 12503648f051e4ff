// Lists that take long.

import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from 'dgt-client';
import { serve } from './server.js';

async function all(pages) {
  const items = [];
  for await (const { data } of pages) items.push(...data);
  return items;
}

test('a list goes on at a newer block only if it is allowed to', async context => {
  const { url } = await serve(context, response => {
    const query = new URL(response.req.url, 'http://node').searchParams;
    const next = `/state?head=old&start=b${query.has('resumable') ? '&resumable=true' : ''}`;
    if (!query.has('start')) return response.end(JSON.stringify({ data: [1], paging: { next } }));
    if (!query.has('head') && query.has('resumable')) return response.end(JSON.stringify({ data: [2] }));
    response.writeHead(404).end(JSON.stringify({ error: { code: 113, title: 'State Not Kept', message: '9' } }));
  });
  const [client, onNewer] = [new Client(url), context.mock.fn()];
  await assert.rejects(all(client.pages('/state')), { code: 113 });
  assert.deepEqual(await all(client.pages('/state', {}, { onNewer })), [1, 2]);
  assert.equal(onNewer.mock.callCount(), 1);
  await assert.rejects(all(client.pages('/state', { head: 'old', start: 'b' }, { onNewer })), { code: 113 });
});

test('empty pages end a list only if the node does not work on them', async context => {
  let [searchMs, lastPage] = [110, 12];
  const { url } = await serve(context, async response => {
    await sleep(searchMs);
    // Counting requests would skip a page whenever one is hedged.
    const page = Number(new URL(response.req.url, 'http://node').searchParams.get('start')) + 1;
    const isLast = page === lastPage;
    response.end(JSON.stringify(isLast ? { data: [7] } : { data: [], paging: { next: `/?start=${page}` } }));
  });
  const client = new Client(url, { timeoutMs: 1000 });
  assert.deepEqual(await all(client.pages('/state')), [7]);
  [searchMs, lastPage] = [0, Infinity];
  await assert.rejects(all(client.pages('/state')), /do not advance/);
});
