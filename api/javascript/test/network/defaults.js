// What the library does with default settings, where the other choice would lose money or data.

import * as dgt from 'dgt-client';
import {
  all,
  edited,
  equal,
  fails,
  newAccount,
  newContainer,
  newName,
  newWallet,
  ownersOf,
  watched,
} from './support.js';

const { Client, Container, Key, Wallet } = dgt;

const COLUMNS = { id: 'STRING', holder: 'STRING', revoked: 'BOOL' };
const OTHER_NETWORK = 'e'.repeat(64);

const isVerdict = url => url.pathname.endsWith('/verdict');
const count = (requests, pattern) => requests.filter(({ route }) => pattern.test(route)).length;
const newTransfer = async () => ({ to: await newAccount(), amount: '10', transferId: newName() });

export async function w1AnIdIsPermanentAndARepeatHasTheFirstTime({ nodes, bank }) {
  const { wallet } = await newWallet(new Client(nodes), bank, '100');
  for (const [option, isPermanent] of [[{}, true], [{ once: undefined }, true], [{ once: false }, false]]) {
    const transfer = { ...(await newTransfer()), ...option };
    await wallet.pay(transfer);
    const { once, execution } = await wallet.transfer(transfer.transferId);
    equal([once, (await wallet.pay(transfer)).firstTimeMs], [isPermanent, execution.time.getTime()]);
  }
  await wallet.holdFor({ payee: await newAccount(), amount: '1', lastsMs: 3_600_000, transferId: 'hold' });
  await wallet.release({ payer: wallet.account, name: 'hold', transferId: 'release' });
  await wallet.defineToken({ token: newName().slice(0, 12).toUpperCase(), transferId: 'define' });
  for (const id of ['hold', 'release', 'define']) equal((await wallet.transfer(id)).once, true);
}

export async function w1ALapsedIdAndAnUnknownVerdictAreNoSuccess({ nodes, bank }) {
  const [{ wallet, key }, transfer] = [await newWallet(new Client(nodes), bank, '100'), await newTransfer()];
  const { transactionId } = await wallet.pay({ ...transfer, once: false });
  const payWith = verdict => {
    const answer = (url, pass) => (isVerdict(url) ? edited(pass, ({ data }) => (data.verdict = verdict)) : pass());
    return new Wallet(watched(nodes, answer).client, key).pay(transfer);
  };
  const error = await fails(payWith('lapsed'), /^TransferIdLapsed: .*once: false/);
  equal([error instanceof dgt.TransferIdUsed, error.transfer.execution.transactionId], [false, transactionId]);
  for (const verdict of ['unknown', 'of_a_later_version']) await fails(payWith(verdict), /^Undecided/);
}

export async function onlyARetryAsksForAVerdictAndAnOldNodeHasNone({ nodes, bank }) {
  const [{ key }, transfer] = [await newWallet(new Client(nodes), bank, '100'), await newTransfer()];
  const isOld = url => isVerdict(url) && url.origin === nodes[0].url;
  const asOld = (url, pass) => (isOld(url) ? new Response('404: Not Found', { status: 404 }) : pass());
  const { client, requests } = watched(nodes[0], asOld);
  const wallet = new Wallet(client, key);
  equal((await fails(wallet.pay({ ...transfer, amount: '101' }), /^Rejected/)).isFinal, true);
  await wallet.pay(transfer);
  equal(count(requests, /verdict$/), 0);
  const { message } = await fails(wallet.pay(transfer), /^Undecided/);
  const advice = `${nodes[0].url} cannot say what this retry means; upgrade that node to 0.7.0, or ask another`;
  equal(message.slice(-advice.length), advice);
  equal((await new Wallet(watched(nodes, asOld).client, key).pay(transfer)).isRepeat, true);
}

export async function w4AReplacedOrderIsNotApproved(site) {
  const [[maker, checker], transfer] = [await ownersOf(new Client(site.nodes), site, site.shared), await newTransfer()];
  const id = transfer.transferId;
  await maker.approve({ ...transfer, amount: '1' });
  const { pending } = await checker.transfer(id);
  await maker.withdraw(id);
  await maker.approve({ ...transfer, amount: '9' });
  await fails(checker.approvePending(pending), /^StillPending/);
  equal((await checker.transfer(id)).pending.approvedBy.length, 1);

  const [runId, line] = [newName(), { to: transfer.to, amount: '1', id: newName() }];
  await maker.approveRun(runId, [{ ...line, amount: '9' }]);
  await fails(checker.approveRun(runId), /^TypeError: .*runLines/);
  await fails(checker.approveRun(runId, [line]), /^RunRefused/);
  equal((await checker.run(runId)).status, 'pending');
  for (const pendingId of [id, runId]) await checker.reject(pendingId);
}

export async function w5CancelSucceedsOnlyIfTheIdIsVoidForEver(site) {
  const [[maker, checker], transfer] = [await ownersOf(new Client(site.nodes), site, site.trio), await newTransfer()];
  const id = transfer.transferId;
  await maker.approve(transfer);
  equal((await checker.withdraw(id)).status, 'pending');
  await fails(checker.cancel(id), /^StillPending/);
  const { status, once } = await maker.cancel(id);
  equal([status, once], ['cancelled', true]);
  await fails(maker.approve(transfer), /^TransferIdUsed: .*rejected for ever/);
}

export async function w7SigningForARemoteUrlNeedsTheNetworksId({ nodes: [node], bank, request }) {
  const { key } = await newWallet(new Client(node), bank, '100');
  const signer = { publicKey: key.publicKey, sign: () => Promise.reject(new Error('it has signed')) };
  // No request goes to this name: each one is sent to the node.
  const remote = { url: 'https://node.invalid', token: node.token };
  const fetchAtNode = (url, init) => fetch(url.replace(remote.url, node.url), init);
  const client = new Client([node, remote], { fetch: fetchAtNode });
  const [wallet, table] = [new Wallet(client, signer), new Container(client, newName(), signer)];
  const [token, transfer] = [new dgt.Contract(client, 'token', signer), await newTransfer()];
  for (const write of [
    () => wallet.pay(transfer),
    () => wallet.payRun('run', [{ to: transfer.to, amount: '1', id: 'a' }]),
    ...['reject', 'cancel', 'withdraw', 'seal'].map(name => () => wallet[name]('a')),
    ...[{}, { idempotencyKey: 'a' }].flatMap(options => [() => token.call({}, options), () => table.put([], options)]),
    () => token.prepare({}),
    () => table.create({ columns: [{ name: 'id', type: 'LONG' }], key: ['id'] }),
    () => table.delete([1n]),
    () => dgt.cancelWrite(client, signer, 'a'),
    () => dgt.enrolmentRequest(client, signer, 'alpha', 'desk'),
    () => dgt.enrol(client, signer, request),
    () => dgt.removeUser(client, signer, key.publicKey),
  ]) {
    await fails(write, /^TypeError: nothing was signed: https:..node.invalid .*networkId/);
  }
  const reader = new Client(remote, { fetch: fetchAtNode });
  equal(await new Wallet(reader.fresh(), signer).balance(), '100');
  const pinned = new Client(remote, { fetch: fetchAtNode, networkId: await reader.networkId() });
  equal((await new Wallet(pinned, key).pay(transfer)).isRepeat, false);
}

export async function w7ALoopbackClientKeepsItsFirstNetworkAndFollowsARollback({ nodes: [node], bank }) {
  const [{ key }, transfer] = [await newWallet(new Client(node), bank, '100'), await newTransfer()];
  let [hasBegun, isRolledBack] = [false, false];
  const asRollback = ({ data }) =>
    Object.assign(data, { first_network_id: OTHER_NETWORK, rollbacks: [{ network_id: data.network_id }] });
  const { client, requests } = watched(node, (url, pass) => {
    if (!hasBegun) return Response.json({ data: { node: { network_id: OTHER_NETWORK } } });
    return isRolledBack && url.pathname === '/network' ? edited(pass, asRollback) : pass();
  });
  equal(await client.networkId(), OTHER_NETWORK);
  hasBegun = true;
  const wallet = new Wallet(client, key);
  equal(await new Wallet(client.fresh(), key).balance(), '100');
  const pay = () => wallet.pay(transfer);
  for (const write of [pay, pay, () => newContainer(client, COLUMNS, ['id'])]) {
    await fails(write, new RegExp(`^OtherNetwork: .*${OTHER_NETWORK}.*networkId`));
  }
  equal(count(requests, /^POST/), 0);
  isRolledBack = true;
  equal((await pay()).isRepeat, false);
}

export async function w11APutErasesNoOmittedColumn({ nodes }) {
  const { client, requests } = watched(nodes);
  const table = await newContainer(client, { id: 'STRING', holder: 'STRING' }, ['id']);
  const old = { id: 'C-1', holder: 'Huila' };
  await table.put([old]);
  equal(count(requests, /rows$/), 0);
  await table.alter({ add: [{ name: 'revoked', type: 'BOOL' }] });
  await table.put([old, { id: 'C-2' }]);
  await table.put([{ ...old, REVOKED: false }]);
  const { _version } = await table.get('C-1', { version: true });
  for (const row of [old, { ...old, revoked: undefined }, { ...old, _version }]) {
    for (const put of [rows => table.put(rows), rows => table.preparePut(rows)]) {
      await fails(put([{ id: 'C-3' }, row]), /^RangeError: rows\[1\]: .*value of revoked;.* replace/);
    }
  }
  equal((await all(table.rows())).map(row => row.revoked), [false, null]);
  await table.put([{ ...old, revoked: null }]);
  await table.put([{ id: 'C-1' }], { replace: true });
  equal(await table.get('C-1'), { id: 'C-1', holder: null, revoked: null });
}

export async function w11AValueThatIsWrittenMeanwhileIsNotErased({ nodes }) {
  const client = new Client(nodes[0]);
  const table = await newContainer(client, COLUMNS, ['id'], { writers: ['*'] });
  const rivals = [];
  const overtaken = watched(nodes[0], async (url, pass) => {
    if (url.pathname === '/batches' && rivals.length) await table.put([rivals.pop()]);
    return pass();
  });
  const late = new Container(overtaken.client, table.name, await Key.generate());
  for (const [id, options] of [['plain', {}], ['keyed', { idempotencyKey: 'late' }]]) {
    const rival = { id, holder: 'rival', revoked: true };
    rivals.push(rival);
    await fails(late.put([{ id, holder: 'late' }], options), /^RangeError: .*value of revoked/);
    equal(await table.get(id), rival);

    rivals.push({ id: `${id}-2`, holder: 'rival', revoked: null });
    await late.put([{ id: `${id}-2`, holder: 'late' }], options);
    equal((await new Container(overtaken.client, table.name).get(`${id}-2`)).holder, 'late');
  }
}

export async function w11ARetryFindsItsFirstResultAfterTheColumnWasFilled({ nodes }) {
  const table = await newContainer(new Client(nodes), COLUMNS, ['id']);
  const put = () => table.put([{ id: 'C-1', holder: 'Huila' }], { idempotencyKey: 'first' });
  const { transactionId } = await put();
  await table.put([{ id: 'C-1', holder: 'Huila', revoked: true }]);
  const repeat = await put();
  equal([repeat.isRepeat, repeat.transactionId, (await table.get('C-1')).revoked], [true, transactionId, true]);
}
