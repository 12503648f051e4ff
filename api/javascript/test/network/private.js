import { Client, Container, Key, encodeCbor } from 'dgt-client';
import { all, equal, fails, newContainer, watched } from './support.js';

export async function privateValuesAreReadOnlyOnRequest({ nodes, member }) {
  const client = new Client(nodes[0]);
  const deals = await newContainer(client, { id: 'LONG', price: 'LONG PRIVATE' }, ['id'], { holders: [member] });
  await deals.put([{ id: -17, price: 950_000 }]);
  const [open, whole] = [await deals.get(-17), await deals.get(-17, { private: true })];
  equal(whole, { id: -17n, commitment: open.commitment, price: 950_000n, _private: 'ok' });
  equal((await client.query(`SELECT price FROM ${deals.name}`, [], { private: true })).rows, [[950_000]]);

  await fails(deals.put([open]), /would erase the private column price/);
  await fails(deals.put([{ ...whole, price: null, _private: 'missing' }]), /without its private values/);
  await fails(deals.delete([-17]), /set erase/);
  await fails(deals.drop(), /set erase/);
  await deals.put([whole]);
  await deals.put([open], { replace: true });
  equal((await deals.get(-17, { private: true })).price, null);
  await deals.delete([-17], { erase: true });
}

export async function aPutReturnsOnlyWithEnoughCopies({ nodes, member }) {
  const { client, requests } = watched(nodes[0]);
  const deals = await newContainer(client, { id: 'LONG', price: 'LONG PRIVATE' }, ['id'], { holders: [member] });
  const rows = [{ id: 1, price: 7 }];
  const checks = () => requests.filter(request => request.route === 'POST /private/reports').length;
  await deals.put(rows, { copies: 1 });
  equal(checks(), 0);
  await deals.put(rows);
  equal(checks() > 0, true);

  // The second keyed put is a retry.
  for (const options of [{}, { idempotencyKey: 'k' }, { idempotencyKey: 'k' }]) {
    await fails(deals.put(rows, { ...options, copies: 2 }), /TooFewCopies: the rows are committed, but only 1 of 2/);
  }
  equal((await deals.put(rows, { idempotencyKey: 'k' })).isRepeat, true);
}

export async function anIncompleteResultIsAnError({ nodes, member }) {
  const [client, key] = [new Client(nodes[0]), await Key.generate()];
  const options = { holders: [member], writers: ['*'] };
  const deals = await newContainer(client, { id: 'STRING', price: 'LONG PRIVATE' }, ['id'], options);
  const payload = encodeCbor({ Verb: 'put', Name: deals.name, Rows: [['a', new Uint8Array(32)]] });
  await client.submit(await client.prepare(key, { family: 'container', version: '1.0', payload }));
  const reads = options => [
    () => deals.get('a', options),
    () => all(deals.rows(options)),
    () => client.query(`SELECT price FROM ${deals.name}`, [], options),
  ];
  for (const read of reads({ private: true })) await fails(read, /code 146/);
  const [row, rows, result] = await Promise.all(reads({ private: true, complete: false }).map(read => read()));
  equal([row._private, rows.length, result.unreadableRows], ['missing', 1, 1]);
}

export async function slipsAreThoseOfTheVectors({ nodes, member, slips }) {
  const columns = { id: 'STRING', name: 'STRING', price: 'STRING PRIVATE', v: 'STRING PRIVATE' };
  const table = await newContainer(new Client(nodes[0]), columns, ['id'], { holders: [member] });
  const put = ([[id, name, price, v]], options) => table.put([{ id, name, price, v }], options);
  for (const slip of slips.id) {
    const [, verdict, words] = slip;
    await (verdict === 'accept' ? put(slip) : fails(put(slip), new RegExp(`RangeError: .*${words}`)));
  }
  equal((await Promise.all(slips.id.map(it => put(it, { publish: true })))).length > 0, true);
}

export async function aNodeThatIsNoHolderGetsNoValues({ nodes, member }) {
  const { client, requests } = watched(nodes[3]);
  const options = { holders: [member], writers: ['*'] };
  const { name } = await newContainer(client, { id: 'LONG', price: 'LONG PRIVATE' }, ['id'], options);
  await fails(new Container(client, name, await Key.generate()).put([{ id: 1, price: 1 }]), /nothing was sent/);
  equal(requests.filter(it => it.route === 'POST /private/batches').length, 0);
}

export async function aStrictClientPublishesNothingByASlip({ nodes, member }) {
  const client = new Client(nodes[0]);
  const deals = await newContainer(client, { id: 'STRING', price: 'LONG PRIVATE' }, ['id'], { holders: [member] });
  await fails(deals.put([{ id: '2024|0017', price: null }]), /if you intend it, set publish/);
  equal(await all(deals.rows()), []);
  const columns = { id: 'STRING', note: 'STRING', price: 'LONG PRIVATE' };
  const offers = await newContainer(client, columns, ['id'], { holders: [member] });
  await fails(offers.put([{ id: 'D-3;950000', note: 'a', price: null }]), /looks like a value of price/);
  equal(await all(offers.rows()), []);
}
