import { Client, Key, Wallet, accountOf } from 'dgt-client';
import { all, equal, fails, newName, ownersOf, repeats, watched } from './support.js';

const load = ({ secret, publicKey }) => Key.fromHex(secret, publicKey);
const newAccount = async () => accountOf((await Key.generate()).publicKey);
const balanceOf = (client, account) => new Wallet(client, undefined, { account }).balance();

export async function aRepeatedPaymentIsMadeOnce({ nodes, bank }) {
  const [client, to] = [new Client(nodes), await newAccount()];
  const wallet = new Wallet(client, await load(bank));
  const transfer = { to, amount: '10000000000.0000010', transferId: newName() };
  equal(await balanceOf(client, to), '0');
  const payment = await wallet.pay(transfer);
  equal(payment.isRepeat, false);
  repeats(await wallet.pay(transfer), payment);
  await fails(wallet.pay({ ...transfer, amount: 1n }), /TransferIdUsed/);
  const changes = await all(new Wallet(client, undefined, { account: to }).history());
  equal(
    changes.map(it => [it.transactionId, it.other, it.balance]),
    [[payment.transactionId, wallet.account, await balanceOf(client, to)]],
  );
  equal(/^10000000000\.0000010?$/.test(changes[0].balance), true);
}

export async function aPaymentWhoseAnswerIsLostIsFoundAgain({ nodes, bank }) {
  const [key, transfer] = [await load(bank), { to: await newAccount(), amount: 5n, transferId: newName() }];
  let isCutOff = false;
  const { client } = watched(nodes[0], async (url, pass) => {
    if (isCutOff) return new Response('', { status: 403 });
    const response = await pass();
    isCutOff = url.pathname === '/batches';
    return isCutOff ? Response.error() : response;
  });
  const { batchId } = await fails(new Wallet(client, key).pay(transfer), /Undecided/);
  const other = new Client(nodes[1]);
  await other.wait(batchId);
  equal((await new Wallet(other, key).pay(transfer)).isRepeat, true);
  equal(Number(await balanceOf(other, transfer.to)), 5);
}

export async function theLastApprovalPays({ nodes, bank, partner, shared }) {
  const [client, transfer] = [new Client(nodes), { to: await newAccount(), amount: '2.5', transferId: newName() }];
  const walletOf = async owner => new Wallet(client, await load(owner), { account: accountOf(shared) });
  const [first, second] = [await walletOf(bank), await walletOf(partner)];
  await fails(first.pay(transfer), /^Rejected/);
  const { status, approvals, needed } = await first.approve(transfer);
  equal([status, approvals, needed, await balanceOf(client, transfer.to)], ['pending', 1, 2, '0']);
  equal((await second.approve(transfer)).status, 'paid');
}

export async function w1AnApprovalTakesOnceFromItsOrder(site) {
  const [maker, checker] = await ownersOf(new Client(site.nodes), site, site.shared);
  for (const once of [undefined, false]) {
    const transferId = newName();
    await maker.approve({ to: await newAccount(), amount: '0.01', transferId, once });
    await checker.approvePending((await checker.transfer(transferId)).pending);
    equal((await checker.transfer(transferId)).once, once ?? true);
  }
}

export async function aDoubtfulPaymentIsNotSigned({ nodes, bank }) {
  const { client, requests } = watched(nodes);
  const [wallet, to] = [new Wallet(client, await load(bank)), await newAccount()];
  const mistyped = to.slice(0, -1) + (to.endsWith('0') ? '1' : '0');
  const ids = ['', 'a ', 'a\u200b', 'e\u0301', 'a'.repeat(65), undefined].map(transferId => ({ transferId }));
  for (const change of [{ amount: 0.1 }, { amount: '1e3' }, { to: mistyped }, { to: bank.publicKey }, ...ids]) {
    await fails(wallet.pay({ to, amount: '1', transferId: 'a', ...change }), /(Type|Range)Error/);
  }
  await fails(wallet.pay({ to, amount: '1', transferId: 'a', token: 'BOND' }), /TypeError: unknown option token/);
  equal(requests, []);
}

export async function aStatementLiesBetweenItsBalances({ nodes, bank }) {
  const [client, to] = [new Client(nodes), await newAccount()];
  const [payer, payee] = [new Wallet(client, await load(bank)), new Wallet(client, undefined, { account: to })];
  for (const amount of [1n, 2n, 4n, 8n]) await payer.pay({ to, amount, transferId: newName() });
  const [, third, second, first] = await all(payee.history());
  const { openingBalance, lines, closingBalance } = await payee.statement({ from: second.time, to: third.time });
  equal([openingBalance, lines.map(it => it.change), closingBalance], ['1', ['2', '4'], '7']);
  equal(await payee.balance({ head: first.time }), '1');
}
