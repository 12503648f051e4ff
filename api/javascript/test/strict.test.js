// What a strict client refuses because it cannot be sure.

import assert from 'node:assert/strict';
import test from 'node:test';
import * as dgt from 'dgt-client';
import { serve } from './server.js';

const key = await dgt.Key.generate();
const account = dgt.accountOf(key.publicKey);

test('the account of a key is not guessed if a proxy bars the names', async context => {
  const { url } = await serve(context, response => response.writeHead(403).end('Forbidden'));
  assert.equal(await dgt.idOf(new dgt.Client(url, { strict: false }), key.publicKey), key.publicKey);
  await assert.rejects(dgt.idOf(new dgt.Client(url), key.publicKey), { status: 403 });
});

test('only a lenient client reads from a node that is not ready', async context => {
  const error = { code: 153, title: 'Fresh Read Unconfirmed', message: 'the node is behind' };
  const sent = [];
  let isReady = false;
  const { url } = await serve(context, response => {
    const stale = new URL(response.req.url, 'http://node').searchParams.get('stale');
    sent.push(stale);
    if (!isReady) response.setHeader('dgt-ready', 'false');
    if (isReady || stale === 'true') response.end('{"data":1}');
    else response.writeHead(503).end(JSON.stringify({ error }));
  });
  await assert.rejects(new dgt.Client(url, { timeoutMs: 1000 }).get('/dec'), /the node is behind/);
  assert.deepEqual(new Set(sent.splice(0)), new Set([null]));

  const lenient = new dgt.Client(url, { strict: false });
  assert.equal((await lenient.get('/dec')).data, 1);
  isReady = true;
  await lenient.get('/dec');
  await lenient.get('/dec');
  assert.deepEqual(sent, [null, 'true', 'true', null]);
});

test('a statement must not end just before midnight', async context => {
  const { url } = await serve(context, response => response.writeHead(403).end('Forbidden'));
  const wallet = new dgt.Wallet(new dgt.Client(url), undefined, { account });
  const dates = [new Date(2026, 11, 31, 23, 59, 59), new Date(Date.UTC(2026, 11, 31, 23, 59))];
  for (const to of [...dates, '2026-12-31T23:59:59.000+01:00']) {
    await assert.rejects(wallet.statement({ to }), /omits the rest of that day/);
  }
  for (const to of ['2026-12-31', '2026-12-31T23:59:59.999Z', '2026-12-31T23:59:59Z', 7n, undefined]) {
    await assert.rejects(wallet.statement({ to }), { status: 403 });
  }
});

test('a search for a label that is cut short enrols nobody', async context => {
  const [applicant, network] = ['ab'.repeat(32), '0'.repeat(64)];
  const other = { key: applicant, member: applicant, label: 'a', roles: [], expires_ms: null, sequence: 1 };
  const page = Array(10_001).fill({ data: btoa(JSON.stringify(other)) });
  const { url } = await serve(context, response => {
    const { pathname, searchParams } = new URL(response.req.url, 'http://node');
    const next = `/state?start=${Number(searchParams.get('start')) + 1}`;
    const answers = { '/state': { data: page, paging: { next } }, '/names': { data: [] } };
    const protocol = { data: btoa('\n\x11\n\x0cdgt.protocol\x12\x017\n\x18\n\x13dgt.protocol.before\x12\x016') };
    const isSetting = pathname.startsWith('/state/000000');
    const answer = isSetting ? protocol : { ...answers, '/dag': { data: [{ time_ms: '1' }] } }[pathname];
    response.setHeader('dgt-position', `1:${'0'.repeat(128)}:${network}`);
    if (answer) return response.end(JSON.stringify(answer));
    response.writeHead(404).end(JSON.stringify({ error: { code: 75, title: 'State Not Found', message: 'none' } }));
  });
  const request = `dgt-request desk ${applicant} ${key.publicKey} ${network} 1 ${'0'.repeat(128)}`;
  await assert.rejects(dgt.enrol(new dgt.Client(url), key, request), /users were searched/);
});
