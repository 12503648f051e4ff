import { Client } from 'dgt-client';
import { all, edited, equal, fails, newPayer, refusal, toHex, watched } from './support.js';

const posts = requests => requests.filter(it => it.route === 'POST /batches');

async function newBatch(nodes) {
  const { token, transfer } = await newPayer(new Client(nodes));
  return token.prepare(transfer(1n));
}

export async function theSameBytesGoToEachNodeWithItsOwnToken({ nodes }) {
  const faults = [() => refusal(429, 31), () => Promise.reject(new TypeError('lost')), () => refusal(503, 15)];
  const intercept = (url, pass) => (url.pathname === '/batches' ? (faults.shift() ?? pass)() : pass());
  const { client, requests } = watched(nodes.with(1, { ...nodes[1], token: async () => nodes[1].token }), intercept);
  await client.submit(await newBatch(nodes));
  equal(
    posts(requests).map(it => [it.url.origin, it.init.headers.Authorization, toHex(it.init.body)]),
    nodes.map(it => [it.url, `Bearer ${it.token}`, toHex(posts(requests)[0].init.body)]),
  );
}

export async function aNodeThatHasTheBatchIsOnlyAskedAndOneThatLostItGetsItAgain({ nodes }) {
  const batch = await newBatch(nodes);
  const statuses = ['PENDING', 'UNKNOWN'];
  const { client, requests } = watched(nodes[0], (url, pass) => {
    const status = url.pathname !== '/status' && statuses.shift();
    return status ? Response.json({ data: [{ id: batch.id, status }] }) : pass();
  });
  await client.submit(batch);
  equal(
    requests.slice(1).map(it => it.route),
    ['POST /batches', 'GET /batch_statuses', 'POST /batches'],
  );
}

export async function aRefusalIsFinalOnlyIfNoNodeCanHaveTheBatch({ nodes }) {
  const batch = await newBatch(nodes);
  const submit = (...answers) =>
    watched(nodes, (url, pass) => (url.pathname === '/batches' ? answers.shift() : pass())).client.submit(batch);
  await fails(submit(refusal(400, 30)), /^NodeError/);
  await fails(submit(new Response('a proxy', { status: 400 })), /^Undecided/);
  const error = await fails(submit(refusal(504, null), refusal(400, 30)), new RegExp(`batch ${batch.id} is undecided`));
  equal([error.batchId, error.batch === batch, Object.keys(error).includes('batch')], [batch.id, true, false]);
  await fails(new Client({ ...nodes[0], token: nodes[1].token }).submit(batch), /^NodeError: .*code 136/);
  await fails(new Client(nodes[0].url).networkId(), /^NodeError: .*code 136/);
  await fails(new Client(nodes, { timeoutMs: 500 }).wait(batch.id), /^Undecided/);
}

export async function aCommitWithoutItsReceiptIsNoFailure({ nodes }) {
  const { client } = watched(nodes, (url, pass) => {
    url.searchParams.delete('receipts');
    return url.pathname === '/receipts' ? refusal(410, 138) : pass();
  });
  await fails(client.commit(await newBatch(nodes)), /Undecided: .*the batch is committed/);
}

export async function readsWaitForTheNewestBatch({ nodes }) {
  let isBehind = true;
  const { client, requests } = watched(nodes, (url, pass) => {
    if (url.pathname !== '/blocks' || !isBehind) return pass();
    isBehind = false;
    return refusal(404, 71);
  });
  const [older, newer] = [await newBatch(nodes), await newBatch(nodes)];
  for (const batch of [older, newer, older]) await client.submit(batch);
  await client.get('/blocks', { limit: 1 });
  equal(
    requests.filter(it => it.route === 'GET /blocks').map(({ url }) => [url.origin, url.searchParams.get('after')]),
    nodes.slice(0, 2).map(it => [it.url, newer.id]),
  );
}

export async function aPauseThatANodeAsksForIsKept({ nodes }) {
  const { client, requests } = watched(nodes[0], () => refusal(503, 15, { 'Retry-After': '3600' }));
  await fails(client.networkId(), /Unavailable: .*code 15/);
  equal(requests.length, 1);
}

export async function aTokenThatNeverComesIsATimeout({ nodes }) {
  const token = () => new Promise(() => {});
  await fails(new Client({ ...nodes[0], token }, { timeoutMs: 100 }).networkId(), /Unavailable: .*timed out/);
}

export async function wrongAnswersAreErrors({ nodes }) {
  const answering = answer => watched(nodes, (url, pass) => (url.pathname === '/status' ? pass() : answer())).client;
  await fails(answering(() => new Response('<html>')).now(), /BadAnswer: .*not JSON/);
  await fails(answering(() => Response.json({ data: [{}] })).now(), /BadAnswer: .*malformed/);
  await fails(answering(() => new Response('', { status: 404 })).names(['0'.repeat(64)]), /NodeError: .*HTTP 404/);
  const circle = answering(() => Response.json({ data: [1], paging: { next: 'http://elsewhere.example/?start=1' } }));
  await fails(all(circle.pages('/blocks')), /BadAnswer: .*do not advance/);
  await fails(circle.get('/a/../../blocks'), /TypeError/);

  const { client } = watched(nodes, (url, pass) => {
    if (url.origin !== nodes[0].url) return edited(pass, it => (it.data.node.network_id = '0'.repeat(64)));
    return url.pathname === '/status' ? pass() : refusal(503, 15);
  });
  await fails(client.now(), /BadAnswer: .*different networks/);
}
