// Writes need protocol 7. Votes, signed batches, withdrawals and removals do not.

import * as dgt from 'dgt-client';
import { equal, fails, newAccount, newName, newPayer, newWallet, refusal, watched } from './support.js';

const load = ({ secret, publicKey }) => dgt.Key.fromHex(secret, publicKey);
const isCheck = ({ url }) => url.pathname.startsWith('/state/000000');
const hasPosts = requests => requests.some(({ init }) => init.method === 'POST');

/** A client whose nodes report a protocol. If they are behind, a fresh read shows the true one. */
function reporting(nodes, protocol, { isBehind = false, isChecked = true } = {}) {
  const before = isChecked ? `\n\x18\n\x13dgt.protocol.before\x12\x01${protocol - 1}` : '';
  const data = btoa(`\n\x11\n\x0cdgt.protocol\x12\x01${protocol}${before}`);
  return watched(nodes, async (url, pass) => {
    const response = await pass();
    if (!isCheck({ url }) || (isBehind && url.searchParams.has('fresh'))) return response;
    await response.arrayBuffer();
    return Response.json({ data }, { headers: { 'dgt-position': response.headers.get('dgt-position') } });
  });
}

export async function noWriteIsSentUnderAnOlderProtocol({ nodes, bank, later, request }) {
  const [{ client, requests }, key, to] = [reporting(nodes, 5), await load(bank), await newAccount()];
  const [wallet, table] = [new dgt.Wallet(client, key), new dgt.Container(client, newName(), key)];
  const { token, transfer } = await newPayer(client);
  for (const write of [
    () => token.call(transfer(1n)),
    () => token.prepare(transfer(1n), { simulate: false }),
    () => token.call(transfer(1n), { idempotencyKey: 'a' }),
    () => dgt.cancelWrite(client, key, 'a'),
    () => wallet.pay({ to, amount: '1', transferId: 'a' }),
    () => wallet.payRun('run', [{ to, amount: '1', id: 'a' }]),
    () => wallet.defineToken({ token: 'TEA', transferId: 'a' }),
    () => wallet.reject('a'),
    () => wallet.cancel('a'),
    () => wallet.seal('a'),
    () => table.create({ columns: [{ name: 'id', type: 'LONG' }], key: ['id'] }),
    () => table.alter({ index: ['id'] }),
    () => table.put([{ id: 1n }], { ifAbsent: true }),
    () => table.delete([1n]),
    async () => dgt.enrol(client, await load(later), request),
  ]) {
    const { message } = await fails(write, /^Unsupported: .*the network runs 5\. Upgrade all nodes.*`withdraw`/);
    equal(message.match(/(?<=`dgt proposal create dgt\.protocol=)\d+/g), ['6', '7']);
  }
  equal(hasPosts(requests), false);
}

export async function aKeyOfMoreThan64BytesNeedsProtocol8({ nodes }) {
  const [short, long] = ['ä'.repeat(32), `${'ä'.repeat(32)}k`];
  const { client, requests } = reporting(nodes[0], 7);
  const old = await newPayer(client);
  equal((await old.token.call(old.transfer(1n), { idempotencyKey: short })).isRepeat, false);
  const before = requests.length;
  for (const write of [
    () => old.token.call(old.transfer(1n), { idempotencyKey: long }),
    () => dgt.cancelWrite(client, old.key, long),
  ]) {
    await fails(write, /^Unsupported: .*more than 64 bytes need dgt\.protocol 8, .* dgt\.protocol=8`: see/);
  }
  equal(hasPosts(requests.slice(before)), false);

  const { token, transfer } = await newPayer(new dgt.Client(nodes));
  const command = transfer(1n);
  for (const idempotencyKey of [long, 'k'.repeat(255)]) {
    equal((await token.call(command, { idempotencyKey })).isRepeat, false);
    equal((await token.call(command, { idempotencyKey })).isRepeat, true);
  }
  await fails(() => token.call(command, { idempotencyKey: 'k'.repeat(256) }), /must have 1 to 255 bytes/);
}

export async function theExemptionsDoNotReadTheProtocol({ nodes, bank, later }) {
  const [{ client, requests }, unwatched, admin] = [reporting(nodes, 5), new dgt.Client(nodes), await load(later)];
  const { token, transfer } = await newPayer(unwatched);
  await client.commit(await token.prepare(transfer(1n)));

  const { key } = await newWallet(unwatched, bank, '1');
  equal((await new dgt.Wallet(client, key).withdraw('a')).status, 'cancelled');

  await dgt.enrol(unwatched, admin, await dgt.enrolmentRequest(unwatched, key, 'alpha', newName()));
  client.see(unwatched.position);
  equal((await dgt.removeUser(client, admin, key.publicKey)).isRepeat, false);

  const vote = { family: 'sawtooth_settings', version: '1.0', payload: new Uint8Array() };
  await fails(dgt.call(client, admin, vote), /^WouldBeRejected/);
  equal(requests.some(isCheck), false);
}

export async function aNodeBehindTheVoteAndANewerProtocolPass({ nodes }) {
  for (const [protocol, reads] of [
    [6, 2],
    [9, 1],
  ]) {
    const { client, requests } = reporting(nodes[0], protocol, { isBehind: true });
    const { token, transfer } = await newPayer(client);
    await token.call(transfer(1n));
    equal(requests.filter(isCheck).length, reads);
  }
}

export async function aNumberThatNoCheckedVoteHasStoredDoesNotCount({ nodes }) {
  const { token, transfer } = await newPayer(reporting(nodes[0], 7, { isChecked: false }).client);
  await fails(token.call(transfer(1n)), /the network runs 1\./);
}

export async function theProtocolIsReadAgainAfterARollback({ nodes }) {
  const { client, requests } = reporting(nodes[0], 7);
  const { token, transfer } = await newPayer(client);
  await token.call(transfer(1n));
  const [height, , network] = client.position.split(':');
  client.see(`${height}:${'0'.repeat(128)}:${network}`);
  await fails(client.state('1'.repeat(70)), /not part of this chain/);
  await token.call(transfer(1n));
  equal(requests.filter(isCheck).length, 2);
}

export async function concurrentCallsAndViewsShareOneRead({ nodes }) {
  const { client, requests } = watched(nodes[0]);
  const payers = await Promise.all([client, client, client.fresh()].map(newPayer));
  const payAll = () => Promise.all(payers.map(({ token, transfer }) => token.call(transfer(1n))));
  await payAll();
  await payAll();
  equal(requests.filter(isCheck).length, 1);
}

export async function aFailedReadSendsNothingAndIsNotRemembered({ nodes }) {
  const faults = [new Response('', { status: 404 }), refusal(403, 129)];
  const { client, requests } = watched(nodes[0], (url, pass) => (isCheck({ url }) && faults.shift()) || pass());
  const { key, token, transfer } = await newPayer(client);
  await fails(token.call(transfer(1n)), /^NodeError: .*HTTP 404/);
  await fails(dgt.cancelWrite(client, key, 'a'), /^Undecided: .*nothing was sent/);
  equal(hasPosts(requests), false);
  await token.call(transfer(1n));
}
