// What puts and payments read before they post, and how calls share their requests.

import { Client, Container, Key, Wallet, accountOf } from 'dgt-client';
import { all, edited, equal, fails, newName, watched } from './support.js';

const SECRET = 'only for holders';

const count = (requests, route) => requests.filter(it => it.route.startsWith(route)).length;
const texts = (...names) => ({ columns: names.map(name => ({ name, type: 'STRING' })), key: ['id'] });

/** One container through two clients of the same node. The requests of `table` are watched. */
async function twoViews(node, intercept) {
  const [name, key] = [newName(), await Key.generate()];
  const { client, requests } = watched(node, intercept, { gather: true });
  return { owned: new Container(new Client(node), name, key), table: new Container(client, name, key), requests };
}

export async function aPutFollowsEachChangeOfItsContainer({ nodes }) {
  const { owned, table, requests } = await twoViews(nodes[3]);
  const putAndGet = async () => {
    await table.put([{ id: '1', a: 'in a', b: 'in b' }]);
    const { a, b } = await owned.get('1');
    equal([a, b], ['in a', 'in b']);
  };
  await owned.create(texts('id', 'a', 'b'));
  await putAndGet();
  for (const rename of [{ a: 'c' }, { b: 'a' }, { c: 'b' }]) await owned.alter({ rename });
  await putAndGet();
  await owned.drop();
  await owned.create(texts('a', 'id', 'b'));
  await putAndGet();
  await owned.drop();
  const columns = [...texts('a', 'id').columns, { name: 'b', type: 'STRING', private: true }];
  await owned.create({ columns, key: ['id'] });
  // This node holds no private values, so it must not even see them.
  await fails(table.put([{ id: '1', a: 'in a', b: SECRET }]), /NodeError/);
  equal(requests.some(it => new TextDecoder().decode(it.init.body).includes(SECRET)), false);
}

export async function aPutTakesNoDefinitionThatWasReadBeforeItBegan({ nodes }) {
  let [noteRead, answer, reads] = [() => {}, () => {}, 0];
  const [hasRead, mayAnswer] = [new Promise(it => (noteRead = it)), new Promise(it => (answer = it))];
  const { owned, table } = await twoViews(nodes[3], async (url, pass) => {
    const response = await pass();
    if (url.pathname.startsWith('/containers') && ++reads === 1) {
      noteRead();
      await mayAnswer;
    }
    return response;
  });
  await owned.create(texts('id', 'a', 'b'));
  const first = table.put([{ id: '1', a: null, b: null }]);
  await hasRead;
  for (const rename of [{ a: 'c' }, { b: 'a' }]) await owned.alter({ rename });
  await table.put([{ id: '2', a: 'in a' }]);
  answer();
  await first;
  equal(await owned.get('2'), { id: '2', c: null, a: 'in a' });
}

export async function callsShareTheDefinitionAndItsError({ nodes }) {
  const { owned, table, requests } = await twoViews(nodes[3]);
  const putAll = () => Array.from({ length: 32 }, (_, id) => table.put([{ id: `${id}` }]));
  equal(await Promise.all(putAll().map(it => it.catch(error => error.code))), Array(32).fill(121));
  await owned.create(texts('id'));
  await Promise.all(putAll());
  equal((await all(owned.rows())).length, 32);
  equal([count(requests, 'GET /containers'), count(requests, 'GET /dag')], [2, 1]);
}

export async function theTimeIsRememberedOnlyWhileItIsTheClock({ nodes, bank }) {
  let isAhead = false;
  const ahead = pass => edited(pass, it => (it.data[0].time_ms = `${Date.now() + 60_000}`));
  const intercept = (url, pass) => (isAhead && url.pathname === '/dag' ? ahead(pass) : pass());
  const { client, requests } = watched(nodes, intercept);
  const wallet = new Wallet(client, await Key.fromHex(bank.secret, bank.publicKey));
  const to = accountOf((await Key.generate()).publicKey);
  const pay = (amount = '1') => wallet.pay({ to, amount, transferId: newName() });
  const readsOf = async action => {
    const before = count(requests, 'GET /dag');
    await action();
    return count(requests, 'GET /dag') - before;
  };
  await pay();
  await client.now();
  equal(await readsOf(() => Promise.all([pay(), pay(), pay()])), 0);
  await client.now();
  equal(await readsOf(() => wallet.withdraw(newName())), 1);
  await fails(pay('800000000000'), /^Rejected/);
  equal(await readsOf(pay), 1);

  isAhead = true;
  await client.now();
  equal(await readsOf(() => Promise.all([pay(), pay(), pay()])), 3);
}

export async function aCallDoesNotWaitForTheVerdictsOfEarlierPosts({ nodes }) {
  let [notePost, release] = [() => {}, () => {}];
  const released = new Promise(it => (release = it));
  let began = 0;
  const { owned, table } = await twoViews(nodes[3], async (url, pass) => {
    if (url.pathname === '/batches') {
      notePost();
      await released;
      return pass();
    }
    // The time that a busy node takes for the reads before a post is no wait of the library.
    const response = await pass();
    began = performance.now();
    return response;
  });
  await owned.create(texts('id'));
  const [puts, delays] = [[], []];
  for (let id = 0; id < 8; id++) {
    began = performance.now();
    const posted = new Promise(it => (notePost = it));
    puts.push(table.put([{ id: `${id}` }]));
    await posted;
    delays.push(performance.now() - began);
  }
  release();
  await Promise.all(puts);
  equal(Math.min(...delays.slice(1)) < 200, true);
}
