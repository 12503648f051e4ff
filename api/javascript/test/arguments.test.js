// Slips of the caller, which are refused before any request.

import assert from 'node:assert/strict';
import test from 'node:test';
import * as dgt from 'dgt-client';

const url = 'http://127.0.0.1:1';
const client = new dgt.Client(url, { timeoutMs: 100, fetch: () => assert.fail('a request') });
const key = await dgt.Key.generate();
const call = { family: 'a', version: '1.0', payload: new Uint8Array() };
const draft = { ...call, inputs: [], outputs: [] };
const batch = await dgt.signBatch(key, [await dgt.signTransaction(key, draft)]);
const TOKEN_ORDERS = ['defineToken', 'mintToken', 'transferToken', 'burnToken', 'offer', 'accept'];
const ORDERS = ['pay', 'approve', 'holdFor', 'release', 'refund', ...TOKEN_ORDERS];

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
    () => client.prepare(it, call),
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

test('an unknown field of an order, a call or a draft is refused', async () => {
  const [wallet, typo] = [new dgt.Wallet(client, key), { typo: true }];
  const [target, hold] = [{ ...call, ...typo }, { amount: '1', transferId: 'a', lastsMs: 1 }];
  await refused(/unknown option token/, ...['pay', 'approve'].map(name => () => wallet[name]({ token: 'BOND' })));
  await refused(
    /unknown option typo/,
    ...ORDERS.map(name => () => wallet[name](typo)),
    ...['hold', 'approveCall'].flatMap(name => [() => wallet[name](typo, call), () => wallet[name](hold, target)]),
    () => wallet.payRun('a', [typo]),
    () => client.simulate(key.publicKey, target),
    () => client.prepare(key, target),
    () => dgt.call(client, key, target),
    () => dgt.call(client, key, target, { idempotencyKey: 'a' }),
    () => dgt.signTransaction(key, { ...draft, ...typo }),
  );
});

test('a call that has no options refuses them', () => {
  const [wallet, table, options] = [new dgt.Wallet(client, key), new dgt.Container(client, 'a', key), { head: 1 }];
  const lists = ['items', 'holds', 'incomingHolds', 'offers', 'pending', 'inbox'];
  return refused(
    /unknown option head; this call takes no separate object/,
    ...ORDERS.map(name => () => wallet[name]({}, options)),
    ...['hold', 'approveCall', 'payRun', 'approveRun'].map(name => () => wallet[name]({}, {}, options)),
    ...lists.map(name => () => wallet[name](options).next()),
    ...['create', 'alter'].map(name => () => table[name]({}, options)),
    ...['transfer', 'run'].map(name => () => wallet[name]('a', options)),
    () => dgt.writeStatus(client, key, 'a', options),
    () => wallet.holdings(options),
    () => new dgt.Contract(client, 'a').query({}, options),
    () => dgt.token(client, 'BOND', options),
    () => dgt.tokens(client, options),
  );
});

test('a safeguard without a value is refused', async () => {
  const [wallet, table] = [new dgt.Wallet(client, key), new dgt.Container(client, 'a', key)];
  const transfer = { to: dgt.accountOf(key.publicKey), amount: '1', transferId: 'a' };
  for (const lost of [undefined, null]) {
    await refused(
      new RegExp(`is ${lost}; give it a value`),
      () => table.put([], { idempotencyKey: lost }),
      () => table.delete([], { idempotencyKey: lost }),
      () => new dgt.Contract(client, 'a', key).call({}, { idempotencyKey: lost }),
      () => dgt.call(client, key, call, { idempotencyKey: lost }),
      () => table.put([], { ifAbsent: lost }),
      () => table.preparePut([], { ifAbsent: lost }),
      () => table.delete([1], { ifVersions: lost }),
      () => new dgt.Client(url, { networkId: lost }),
      () => dgt.signTransaction(key, { ...draft, network: lost }),
    );
    await refused(/the transfer id is missing/, () => wallet.pay({ ...transfer, transferId: lost }));
    await refused(/needs the lines.*runLines/, () => wallet.approveRun('a', lost));
    await refused(/pending.transactionId/, () => wallet.approvePending({ id: 'a', transactionId: lost }));
  }
});

test('W2: no order is signed without a transfer id', () => {
  const [wallet, to] = [new dgt.Wallet(client, key), dgt.accountOf('1'.repeat(64))];
  const [coins, tokens] = [{ amount: '1', lastsMs: 1 }, { token: 'TEA', amount: '1' }];
  return refused(
    /the transfer id is missing/,
    ...['pay', 'approve'].map(name => () => wallet[name]({ to, amount: '1' })),
    ...['hold', 'approveCall'].map(name => () => wallet[name](coins, call)),
    ...['release', 'refund'].map(name => () => wallet[name]({ payer: to, name: 'a' })),
    ...['mintToken', 'transferToken'].map(name => () => wallet[name]({ ...tokens, to })),
    ...['payRun', 'approveRun'].map(name => () => wallet[name](undefined, [])),
    () => wallet.holdFor({ ...coins, payee: to }),
    () => wallet.defineToken({ token: 'TEA' }),
    () => wallet.burnToken(tokens),
    () => wallet.offer({ ...tokens, buyer: to, price: '1', lastsMs: 1 }),
    () => wallet.accept({ ...tokens, seller: to, price: '1', offer: 'a' }),
  );
});

test('W9: the name of a contract, a user or a member is no payee', () => {
  const wallet = new dgt.Wallet(client, key);
  const pay = to => () => wallet.pay({ to, amount: '1', transferId: 'a' });
  return refused(/expected an account/, ...['contract:shop', 'alpha/leaver', 'alpha'].map(pay));
});

test('an ordinary option may be undefined', async () => {
  new dgt.Wallet(new dgt.Client(url, { timeoutMs: undefined }), key, { account: undefined });
  await dgt.signTransaction(key, { ...draft, nonce: undefined, dependencies: undefined });
});
