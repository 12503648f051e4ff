import { Client } from 'dgt-client';
import { equal, fails, newPayer, refusal, watched } from './support.js';

/** The first `count` events, each as its amount and the position of its block. */
async function take(blocks, count) {
  const taken = [];
  for await (const { events, position } of blocks) {
    taken.push(...events.map(it => ({ amount: Object.fromEntries(it.attributes).amount, position })));
    if (taken.length >= count) return taken;
  }
}

export async function aSubscriberResumesOnAnyNode({ nodes }) {
  const client = new Client(nodes);
  const { token, to, transfer } = await newPayer(client);
  const { position, height } = await client.query('SELECT count(*) FROM token_wallets');
  for (const amount of [1n, 20n, 3n]) await token.call(transfer(amount));
  const paid = { type: 'contract/token/*', where: { to } };
  const found = await take(client.subscribe(paid, { after: position }), 3);
  equal(
    found.map(it => it.amount),
    ['1', '20', '3'],
  );
  equal(await take(new Client(nodes[2]).subscribe(paid, { after: found[0].position }), 2), found.slice(1));
  const small = { ...paid, matching: { amount: '^.$' } };
  equal(await take(client.subscribe(small, { from: height + 1n }), 2), [found[0], found[2]]);
}

export async function aStreamThatIsCutRepeatsNothing({ nodes }) {
  const { token, to, transfer } = await newPayer(new Client(nodes));
  const { position } = await new Client(nodes).query('SELECT count(*) FROM token_wallets');
  for (const amount of [1n, 2n, 3n]) await token.call(transfer(amount));
  // Each stream comes byte by byte, and breaks off within the message that follows its first event.
  const { client, requests } = watched(nodes, async (url, pass) => {
    const response = await pass();
    if (url.pathname !== '/events') return response;
    let passed = '';
    const transform = (bytes, stream) => {
      for (const byte of bytes) {
        if (/paid.*\n\n[^]*block_num$/.test((passed += String.fromCharCode(byte)))) return stream.terminate();
        stream.enqueue(Uint8Array.of(byte));
      }
    };
    return new Response(response.body.pipeThrough(new TransformStream({ transform })), response);
  });
  const found = await take(client.subscribe({ type: 'contract/token/paid', where: { to } }, { after: position }), 3);
  equal([found.map(it => it.amount), requests.filter(it => it.route === 'GET /events').length], [['1', '2', '3'], 3]);
}

export async function theNodesErrorsEndASubscription({ nodes }) {
  const client = new Client(nodes);
  const first = (select, after) => client.subscribe(select, { after }).next();
  await fails(first({ type: 'a', matching: { b: '(' } }), /NodeError: .*code 148/s);
  await fails(first('*', `1:${'0'.repeat(128)}`), /NodeError: .*code 149/);
  await fails(first('*', `1:${'0'.repeat(128)}:${'0'.repeat(64)}`), /NodeError: .*code 150/);
}

export async function aPrunedPositionIsAnErrorOnlyIfEveryNodeSaysSo({ nodes }) {
  const subscribe = pruned => {
    const isRefused = url => url.pathname === '/events' && pruned.some(it => it.url === url.origin);
    const { client } = watched(nodes, (url, pass) => (isRefused(url) ? refusal(410, 138) : pass()));
    return client.subscribe('*', { from: 0 });
  };
  await fails(subscribe(nodes).next(), /NodeError: .*code 138/);
  for await (const { height } of subscribe(nodes.slice(0, 3))) return equal(height, 0n);
}

export async function aSignalEndsASubscriberThatWaits({ nodes }) {
  const stop = new AbortController();
  const blocks = new Client(nodes).subscribe('never', { signal: stop.signal });
  await blocks.next();
  const waiting = blocks.next();
  stop.abort(new Error('enough'));
  await fails(waiting, /enough/);
}
