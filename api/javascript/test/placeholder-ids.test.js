// Ids that stand for a missing value, against the vectors that all clients share.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import * as dgt from 'dgt-client';
import { isPlaceholderId } from '../src/placeholder-ids.js';

/** @type {{ placeholders: string[], ordinary: string[] }} */
const vectors = JSON.parse(readFileSync(new URL('../../../tests/vectors/placeholder-ids.json', import.meta.url)));

test('the rule is that of the other clients', () => {
  assert.deepEqual(vectors.placeholders.filter(isPlaceholderId), vectors.placeholders);
  assert.deepEqual(vectors.ordinary.filter(isPlaceholderId), []);
});

test('a placeholder is refused before any request', async () => {
  const client = new dgt.Client('http://127.0.0.1:1', { fetch: () => assert.fail('a request') });
  const key = await dgt.Key.generate();
  const [wallet, id] = [new dgt.Wallet(client, key), `invoice-${undefined}`];
  const to = dgt.accountOf((await dgt.Key.generate()).publicKey);
  for (const write of [
    () => wallet.pay({ to, amount: '1', transferId: id }),
    () => wallet.payRun(id, []),
    () => new dgt.Container(client, 'notes', key).put([{ id: 1 }], { idempotencyKey: id }),
  ]) {
    await assert.rejects(write, { name: 'RangeError', message: /missing value/ }, `${write}`);
  }
});
