// Slips of the caller, which are refused before any request.

import assert from 'node:assert/strict';
import test from 'node:test';
import * as dgt from 'dgt-client';

const url = 'http://127.0.0.1:1';
const client = new dgt.Client(url, { timeoutMs: 100, fetch: () => assert.fail('a request') });
const key = await dgt.Key.generate();
const draft = { family: 'a', version: '1.0', payload: new Uint8Array(), inputs: [], outputs: [] };
const batch = await dgt.signBatch(key, [await dgt.signTransaction(key, draft)]);

async function refused(message, ...actions) {
  for (const action of actions) await assert.rejects(async () => action(), { name: 'TypeError', message }, `${action}`);
}

test('encoding does not drop private values', () =>
  refused(/private values/, () => dgt.encodeBatch({ ...batch, private: { bodies: [Uint8Array.of(1)], holders: [] } })));

test('what is no key or no batch is refused', async () => {
  const uses = it => [
    () => new dgt.Contract(client, 'a', it),
    () => new dgt.Container(client, 'a', it),
    () => new dgt.Wallet(client, it),
    () => client.prepare(it, draft),
    () => dgt.signTransaction(it, draft),
    () => dgt.signBatch(it, batch.transactions),
  ];
  await refused(/expected a Key.*await/, ...uses(Promise.resolve(key)));
  await refused(/expected a Key/, ...uses(key.publicKey));
  await refused(/two strings/, () => dgt.Key.fromHex(key.publicKey));
  await refused(/two strings/, () => dgt.Key.fromHex(Buffer.of(), Buffer.of()));
  await refused(/decodeBatch/, () => client.commit(dgt.encodeBatch(batch)));
  await refused(/expected a batch.*await/, () => client.submit(Promise.resolve(batch)));
});

test('an unknown option is refused', () => {
  const [table, typo] = [new dgt.Container(client, 'a', key), { typo: true }];
  return refused(
    /unknown option typo/,
    () => new dgt.Client(url, typo),
    () => new dgt.Client({ url, ...typo }),
    () => new dgt.Contract(client, 'a', key, typo),
    () => new dgt.Contract(client, 'a', key).call({}, typo),
    () => new dgt.Wallet(client, key, typo),
    () => new dgt.Wallet(client, key).history(typo).next(),
    () => dgt.Key.generate(typo),
    () => dgt.proveState(client, {}, '', typo),
    () => client.state('', typo),
    () => client.query('', [], typo),
    () => client.subscribe('*', typo),
    () => client.subscribe({ type: '*', ...typo }),
    () => table.create({ columns: [], key: [], ...typo }),
    () => table.create({ columns: [{ name: 'a', type: 'LONG', ...typo }], key: [] }),
    () => table.definition(typo),
    () => table.drop(typo),
    ...['put', 'delete', 'get'].map(name => () => table[name]([], typo)),
    () => table.rows(typo).next(),
    () => table.history(1, typo).next(),
  );
});

test('once is not ignored in a second argument', async () => {
  const wallet = new dgt.Wallet(client, key);
  await refused(/pass once/, ...['pay', 'approve'].map(name => () => wallet[name]({}, { once: true })));
});

test('a payment does not silently ignore another payer or a token', async t => {
  const transfer = { to: 'nobody', amount: '1', transferId: 'a', by: 'treasury', token: 'BOND' };
  const strict = new dgt.Wallet(new dgt.Client(url, { strict: true }), key);
  await refused(/ignores by, token/, ...['pay', 'approve'].map(name => () => strict[name](transfer)));

  const warn = t.mock.method(console, 'warn', () => {});
  const wallet = new dgt.Wallet(client, key);
  for (const name of ['pay', 'approve']) await assert.rejects(wallet[name](transfer), /account/);
  assert.equal(warn.mock.callCount(), 1);
});
