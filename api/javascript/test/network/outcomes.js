// A wallet reports the outcome of a payment, which is not that of its batch.

import { Client, Key, Rejected, Wallet, accountOf } from 'dgt-client';
import { edited, equal, fails, newName, refusal, repeats, watched } from './support.js';

const load = ({ secret, publicKey }) => Key.fromHex(secret, publicKey);
const to = accountOf('1'.repeat(64));
const TOO_MUCH = { to, amount: 400n, transferId: 'a' };

const atRoute = answer => (url, pass) => (url.pathname.endsWith('/transfer') ? answer(pass) : pass());
const changing = fields => atRoute(pass => edited(pass, it => Object.assign(it.data, fields)));

/** A new account with 100 coins. `through` gives a wallet for it whose requests are intercepted. */
async function newPayer({ nodes, bank }) {
  const [client, key] = [new Client(nodes), await Key.generate()];
  const [wallet, source] = [new Wallet(client, key), new Wallet(client, await load(bank))];
  const fund = amount => source.pay({ to: wallet.account, amount, transferId: newName() });
  await fund(100n);
  return { client, wallet, fund, through: intercept => new Wallet(watched(nodes, intercept).client, key) };
}

/** The batch of a payment whose post was aborted, and whose further requests a proxy refused. */
async function holdBack(through, transfer) {
  let isAborted = false;
  const wallet = through((url, pass) => {
    if (isAborted) return new Response('', { status: 403 });
    isAborted = url.pathname === '/batches';
    return isAborted ? Promise.reject(AbortSignal.abort().reason) : pass();
  });
  return (await fails(wallet.pay(transfer), /^Undecided/)).batch;
}

export async function eachIdFindsItsOwnRecord(site) {
  const { wallet } = await newPayer(site);
  const payAndFind = async (transferId, index) => {
    const transfer = { to, amount: `${index + 1}`, transferId };
    equal((await wallet.transfer(transferId)).status, 'free');
    const payment = await wallet.pay(transfer);
    const { id, status, once, execution } = await wallet.transfer(transferId);
    equal([id, status, once, execution.order.amount], [transferId, 'done', true, transfer.amount]);
    repeats(await wallet.pay(transfer), payment);
  };
  await Promise.all(['..', 'a/b', 'a+b', 'a b', '%2F', '/', 'ä', 'a&b,c', 'a', '#?='].map(payAndFind));
}

export async function paymentsDoNotMakeTheAccountGrow(site) {
  const { client, wallet } = await newPayer(site);
  const { address } = (await client.get(`/dec/accounts/${wallet.account}`)).data;
  const sizeAfter = async transferId => {
    await wallet.pay({ to, amount: 1n, transferId });
    return (await client.state(address)).length;
  };
  // The account has the time of its last payment, which is four bytes shorter at a whole second.
  const [a, b, c, d] = [await sizeAfter('a'), await sizeAfter('b'), await sizeAfter('c'), await sizeAfter('d')];
  equal(Math.max(a, b), Math.max(c, d));
}

export async function onlyOnceRemembersAnIdThatIsFreeAgain(site) {
  const { client, wallet, through } = await newPayer(site);
  const transfer = { to, amount: 100n, transferId: 'a', once: false };
  await wallet.pay(transfer);
  const { execution } = (await client.get(`/dec/accounts/${wallet.account}/transfer`, { id: 'a' })).data;
  const later = through(changing({ execution, free_ms: '1' }));
  equal((await fails(later.pay({ ...transfer, transferId: 'b' }), /^Rejected/)).isFinal, true);
  equal((await later.pay({ ...transfer, once: true })).isRepeat, true);
  await fails(later.withdraw('b'), /^AlreadyPaid/);
}

export async function aRepeatedApprovalIsStillPending({ nodes, bank, partner, shared }) {
  const transfer = { to, amount: '3', transferId: newName(), once: false };
  const walletOf = async owner => new Wallet(new Client(nodes), await load(owner), { account: accountOf(shared) });
  const [maker, checker] = [await walletOf(bank), await walletOf(partner)];
  equal(await maker.approve(transfer), await maker.approve(transfer));
  for (const call of [
    () => maker.pay(transfer),
    () => maker.approve({ ...transfer, amount: '4' }),
    () => maker.approve({ ...transfer, once: true }),
    async () => new Wallet(new Client(nodes), await Key.generate(), { account: maker.account }).approve(transfer),
  ]) {
    const error = await fails(call, /^StillPending: .*still pending, 1 of 2/);
    equal([error instanceof Rejected, error.transfer.pending.order.amount], [true, '3']);
    equal(JSON.parse(JSON.stringify(error)).isFinal, false);
  }
  equal((await checker.withdraw(transfer.transferId)).status, 'pending');
  equal((await maker.withdraw(transfer.transferId)).status, 'free');
}

export async function aRejectionIsNotFinalWhileAnEarlierAttemptMayPay(site) {
  const { client, wallet, fund, through } = await newPayer(site);
  const batch = await holdBack(through, TOO_MUCH);
  await fails(wallet.pay(TOO_MUCH), /^Undecided: .*may still pay/);
  equal((await fails(wallet.pay({ ...TOO_MUCH, transferId: 'b' }), /^Rejected/)).isFinal, true);
  await fund(300n);
  await client.submit(batch);
  equal((await wallet.pay(TOO_MUCH)).isRepeat, true);
}

export async function anAttemptIsOverWhenItIsRefusedExpiredOrFinallyRejected(site) {
  const { client, wallet, through } = await newPayer(site);
  await fails(through((url, pass) => (url.pathname === '/batches' ? refusal(400, 30) : pass())).pay(TOO_MUCH), /^Node/);
  const batch = await holdBack(through, TOO_MUCH);
  const later = through(changing({ time_ms: `${(await client.now()) + 300_000}` }));
  equal((await fails(later.pay(TOO_MUCH), /^Rejected/)).isFinal, true);
  await fails(wallet.pay(TOO_MUCH), /^Undecided/);
  await fails(client.submit(batch), /^Rejected/);
  equal((await fails(wallet.pay(TOO_MUCH), /^Rejected/)).isFinal, true);
}

export async function withdrawReturnsOnlyIfTheIdCannotPay(site) {
  const { client, wallet, through } = await newPayer(site);
  const transfer = { to, amount: 1n, transferId: 'a' };
  const batch = await holdBack(through, transfer);
  const { status, cancellation } = await wallet.withdraw('a');
  equal(status, 'cancelled');
  await fails(client.submit(batch), /^Rejected/);
  await fails(wallet.pay(transfer), /^TransferIdUsed: .*cancelled/);

  const { transactionId } = await wallet.pay({ ...transfer, transferId: 'b' });
  equal((await fails(wallet.withdraw('b'), /^AlreadyPaid/)).transfer.execution.transactionId, transactionId);
  const stranger = new Wallet(new Client(site.nodes), await Key.generate(), { account: wallet.account });
  equal((await fails(stranger.withdraw('c'), /^Rejected/)).isFinal, false);

  equal((await wallet.withdraw('a')).cancellation, cancellation);
}

export async function aDoubtfulAnswerLeavesTheOutcomeUnknown(site) {
  const { through } = await newPayer(site);
  const faults = {
    'HTTP 403': atRoute(() => refusal(403, 129)),
    'HTTP 404': atRoute(() => new Response('', { status: 404 })),
    malformed: atRoute(() => Response.json({ data: {} })),
    'does not have the block': changing({ block_num: '0' }),
    'another transfer id': changing({ id: 'another' }),
    'a later version': changing({ status: 'suspended' }),
    'cannot determine the transfer id': changing({ status: 'used', free_ms: '9000000000000', cancellation: null }),
  };
  const payAndWithdraw = async ([doubt, fault], index) => {
    const unknown = new RegExp(`^Undecided: .*${doubt}`);
    await fails(through(fault).pay({ ...TOO_MUCH, transferId: `${index}` }), unknown);
    await fails(through(fault).withdraw(`${index}`), unknown);
  };
  await Promise.all(Object.entries(faults).map(payAndWithdraw));
}

export async function aMissingRouteIsNeverTakenForAnUnpaidId(site) {
  const { wallet, through } = await newPayer(site);
  const transfer = { to, amount: 1n, transferId: 'a' };
  await wallet.pay(transfer);
  for (const status of [403, 404]) {
    const barred = through(atRoute(() => new Response('', { status })));
    equal((await fails(barred.transfer('a'), /^NodeError/)).status, status);
    await fails(barred.pay(transfer), /^Undecided/);
    await fails(barred.withdraw('a'), /^Undecided/);
  }
}
