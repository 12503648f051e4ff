// The lists of tokens, items and holds, also beyond the 1,000 that an account's own route has.

import { Client, Wallet, encodeCbor, holds, signBatch, signTransaction, tokenItem, tokenItems } from 'dgt-client';
import { all, edited, equal, fails, newAccount, newName, newWallet, watched } from './support.js';

const readerOf = (client, account) => new Wallet(client, undefined, { account });
const isList = url => /\/(holds|holdings|items)$/.test(url.pathname);
const withoutLists = (url, pass) => (isList(url) ? new Response('', { status: 404 }) : pass());

/** Defines tokens, and mints one of each. One batch is much faster than a wallet's call for each order. */
async function pushTokens(client, key, tokens, to) {
  const [network, scope] = [await client.networkId(), 'did:notary:30563010:000000000'];
  const validity = { network, timestamp: BigInt(Math.ceil((await client.now()) / 1000)), valid: 300n };
  const sign = (verb, token, fields, To = undefined) => {
    const Value = { [verb]: fields, ...validity };
    const command = { Name: [token, 'tokens', scope], To, Value, Verb: `token_${verb}` };
    const call = { family: 'dec', version: '1.0', payload: encodeCbor({ val: encodeCbor(command) }) };
    return signTransaction(key, { ...call, inputs: ['c2939e'], outputs: ['c2939e'], network });
  };
  const orders = tokens.flatMap(token => [
    sign('define', token, { kind: 'fungible', decimals: 0n }),
    sign('mint', token, { val: '1' }, [[to, 'accounts', scope]]),
  ]);
  while (orders.length) await client.submit(await signBatch(key, await Promise.all(orders.splice(0, 250))));
}

export async function o6PushedTokensDoNotBreakHoldings({ nodes, bank }) {
  const client = new Client(nodes[0]);
  const [{ key }, to, prefix] = [await newWallet(client, bank, '1'), await newAccount(), newName().slice(0, 8)];
  const tokens = Array.from({ length: 1001 }, (_, number) => `${prefix.toUpperCase()}${1000 + number}`);
  await pushTokens(client, key, tokens, to);
  equal((await readerOf(client, to).holdings()).map(({ token }) => token).sort(), tokens);
  await fails(readerOf(watched(nodes[0], withoutLists).client, to).holdings(), /^NodeError.*HTTP 404/);
}

export async function o6AShopListsItsHolds({ nodes, bank }) {
  const client = new Client(nodes[0]);
  const [{ wallet, key }, shop] = [await newWallet(client, bank, '5'), readerOf(client, await newAccount())];
  const made = await wallet.holdFor({ payee: shop.account, amount: '2.5', lastsMs: 86_400_000, transferId: 'cart' });
  const [hold] = await all(shop.incomingHolds());
  equal([hold.payer, hold.name, hold.amount, hold.madeBy], [wallet.account, 'cart', '2.5', made.transactionId]);
  equal([await all(wallet.holds()), await all(holds(client, { arbiter: shop.account }))], [[hold], []]);

  const truncate = pass => edited(pass, ({ data }) => Object.assign(data, { holds: [], truncated: true }));
  const crowded = watched(nodes[0], (url, pass) => (url.pathname.endsWith(wallet.account) ? truncate(pass) : pass()));
  await new Wallet(crowded.client, key).release({ payer: wallet.account, name: 'cart', transferId: 'delivered' });
  const [change] = await all(shop.history());
  equal([change.hold, change.invoice, change.run], ['cart', null, null]);
}

export async function o7ItemsAreListedWithTheirHolders({ nodes, bank }) {
  const client = new Client(nodes);
  const [{ wallet }, holder] = [await newWallet(client, bank, '1'), await newAccount()];
  const token = newName().slice(0, 12).toUpperCase();
  await wallet.defineToken({ token, unique: true, transferId: 'define' });
  await wallet.mintToken({ token, item: 'a&b', to: holder, transferId: 'first' });
  await wallet.mintToken({ token, item: 'burnt', to: wallet.account, transferId: 'second' });
  await wallet.burnToken({ token, item: 'burnt', transferId: 'burn' });
  const sold = { token, item: 'a&b', holder };
  equal(await all(readerOf(client, holder).items()), [sold]);
  equal(await all(tokenItems(client, token, { holder })), [sold]);
  equal((await all(tokenItems(client, token))).length, 2);
  const found = await Promise.all(['a&b', 'burnt', 'never'].map(item => tokenItem(client, token, item)));
  equal(found, [sold, { token, item: 'burnt', holder: null }, null]);
}
