import * as dgt from 'dgt-client';
import { edited, equal, fails, newPayer, watched } from './support.js';

const { Client, Contract } = dgt;

export async function aCallIsOneSimulationAndOnePost({ nodes }) {
  const { client, requests } = watched(nodes);
  const { token, to, transfer } = await newPayer(client);
  const { events, transactionId } = await token.call(transfer(25n));
  equal(
    requests.map(({ route }) => route.replace(/[0-9a-f]{70}$/, 'ADDRESS')),
    ['GET /status', 'GET /state/ADDRESS', 'POST /simulate', 'POST /batches'],
  );
  equal(events.find(it => it.type === 'contract/token/paid').attributes[0], ['to', to]);
  equal((await client.receipt(transactionId)).events, events);
  equal(await token.query({ balance: {} }), 999_975n);
  equal(await new Contract(client, 'token').query({ balance: { of: to } }), 1_000_025n);
}

export async function whatAResponseLacksIsAskedFor({ nodes }) {
  const { client, requests } = watched(nodes, (url, pass) => {
    ['verdict', 'receipts'].forEach(it => url.searchParams.delete(it));
    return pass();
  });
  const { token, transfer } = await newPayer(client);
  equal((await token.call(transfer(1), { exact: true })).changes.size, 2);
  equal(
    requests.slice(3).map(it => it.route),
    ['POST /batches', 'GET /batch_statuses', 'GET /find', 'GET /receipts'],
  );
}

export async function callsShareRequestsAndEachHasItsOwnVerdict({ nodes }) {
  let posts = 0;
  // The second list commits, but its answer is lost.
  const lossy = async (url, pass) => {
    const response = await pass();
    if (url.pathname === '/batches' && ++posts === 2) throw new Error('lost');
    return response;
  };
  const { client, requests } = watched(nodes, lossy, { gather: true });
  const { token, transfer } = await newPayer(client);
  const prepare = amount => token.prepare(transfer(amount), { simulate: false, final: true });
  const commit = batches => Promise.all(batches.map(it => client.commit(it).then(() => 'OK', error => error.name)));
  const count = route => requests.filter(it => it.route === route).length;
  const batches = await Promise.all(Array.from({ length: 30 }, (_, at) => prepare(at === 7 ? 2_000_000n : 1n)));
  equal(await commit(batches), batches.map((_, at) => (at === 7 ? 'Rejected' : 'OK')));
  equal([count('POST /simulate'), count('POST /batches') < 10], [1, true]);

  const more = await Promise.all([1n, 1n, 1n, 1n].map(prepare));
  more[2] = { ...more[2], id: '1'.repeat(128) };
  equal(await commit(more), ['OK', 'OK', 'NodeError', 'OK']);
  equal(await token.query({ balance: {} }), 1_000_000n - 32n);
}

export async function aStoredBatchCommitsOnce({ nodes }) {
  const { token, transfer } = await newPayer(new Client(nodes));
  const stored = dgt.encodeBatch(await token.prepare(transfer(7n)));
  const [first, second] = [new Client(nodes[1]), new Client(nodes[2])];
  equal(await first.commit(dgt.decodeBatch(stored)), await second.commit(dgt.decodeBatch(stored)));
  await new Client(nodes[3]).wait(dgt.decodeBatch(stored).id);
  equal(await new Contract(second, 'token').query({ balance: { of: transfer().transfer.to } }), 1_000_007n);
}

export async function aRejectionHasTheContractsWords({ nodes }) {
  const client = new Client(nodes);
  const { token, transfer } = await newPayer(client);
  await fails(token.call(transfer(2n ** 64n - 1n)), /WouldBeRejected: .*only 1000000/);
  const [first, second] = [await token.prepare(transfer(600_000n)), await token.prepare(transfer(600_000n))];
  await client.submit(first);
  const rejection = await fails(client.submit(second), /^Rejected: .*only 400000/);
  equal([rejection.batchId, rejection.transactionId], [second.id, second.transactions[0].id]);
}

export async function aCallNamesItsNetworkAndDeadline({ nodes }) {
  const client = new Client(nodes);
  const { key, token, transfer } = await newPayer(client);
  const call = { family: 'token', version: '1.0', payload: dgt.encodeJson(transfer(1n)) };
  equal((await client.simulate(key.publicKey, call)).needsDeadline, true);
  const header = new TextDecoder().decode((await token.prepare(transfer(1n))).transactions[0].header);
  const [, network, until] = /dgt-network:(\w{64}):until=(\d+):\w{32}/.exec(header);
  equal([network, Math.round((until - Date.now()) / 60_000)], [await client.networkId(), 5]);
}

export async function theChainsTimeIsBelievedForThreeDays({ nodes }) {
  const ahead = (days, options) => {
    const time_ms = `${Date.now() + days * 86_400_000}`;
    const postdate = ({ data }) => Object.assign(data[0] ?? data, { time_ms });
    return { time_ms, ...watched(nodes, (_, pass) => edited(pass, postdate), options) };
  };
  for (const { client, time_ms } of [ahead(2), ahead(4, { trustChainTime: true })]) {
    equal(await client.now(), Number(time_ms) + 1);
  }
  await fails(ahead(4).client.now(), /BadAnswer: .*hours ahead/);
  const { token, transfer } = await newPayer(ahead(4).client);
  await fails(token.prepare(transfer(1n)), /BadAnswer: .*hours ahead/);
}

export async function keysHaveNames({ nodes, member }) {
  const strangers = Array.from({ length: 60 }, (_, at) => `${at}`.padStart(64, '0'));
  const names = await new Client(nodes).names([...strangers, member]);
  equal(
    [...names].map(([key, { name, kind }]) => [key, name, kind]),
    [[member, 'alpha', 'member']],
  );
}

export async function proofsAreVerified({ nodes, genesis }) {
  const [client, trust] = [new Client(nodes), dgt.parseTrust(genesis)];
  const { key, token, transfer } = await newPayer(client);
  const [other, { transactionId, changes }] = [await token.call(transfer(1n)), await token.call(transfer(2n))];
  const claim = await dgt.proveTransaction(client, trust, transactionId);
  equal([claim.transaction.signer, claim.events.some(it => it.values.amount === '2')], [key.publicKey, true]);
  const [[address, value], [otherAddress]] = changes;
  equal((await dgt.proveState(client, trust, address, { head: claim.header.id })).value, value);
  equal([await client.state(address), await client.state('0f'.repeat(35))], [value, null]);
  equal((await dgt.proveState(client, trust, '0f'.repeat(35))).value, null);

  await fails(dgt.proveState(client, { ...trust, network: '0'.repeat(64) }, address), /InvalidProof: .*not match/);
  await fails(dgt.proveState(client, undefined, address), /TypeError/);
  const forger = watched(nodes, (_, pass) => edited(pass, it => (it.data.value = 'AA=='))).client;
  await fails(dgt.proveState(forger, trust, address), /InvalidProof: .*root/);
  const swapper = watched(nodes, (url, pass) => {
    url.pathname = url.pathname.replace(address, otherAddress).replace(transactionId, other.transactionId);
    return pass();
  }).client;
  await fails(dgt.proveState(swapper, trust, address), /InvalidProof: .*another address/);
  await fails(dgt.proveTransaction(swapper, trust, transactionId), /InvalidProof: .*another transaction/);
}
