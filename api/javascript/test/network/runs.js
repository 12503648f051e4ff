// A payment run pays each line once, however often it is interrupted.

import { Client, Wallet } from 'dgt-client';
import { all, edited, equal, fails, newAccount, newName, newWallet, ownersOf, watched } from './support.js';

async function linesOf(count) {
  const [to, prefix] = [await newAccount(), newName()];
  return Array.from({ length: count }, (_, number) => ({ to, amount: '0.01', id: `${prefix}-${number}` }));
}

/** A wallet whose posts go through `intercept(number, pass)`, where the first post has the number 1. */
function intercepted(node, key, intercept) {
  let posts = 0;
  const { client } = watched(node, (url, pass) => (url.pathname === '/batches' ? intercept(++posts, pass) : pass()));
  return new Wallet(client, key);
}

export async function d8ARunPaysEachLineExactlyAndOnce({ nodes, bank }) {
  const client = new Client(nodes);
  const [{ wallet }, to] = [await newWallet(client, bank, '10000000010'), await newAccount()];
  const lines = [
    { to, amount: '9999999999.9999999', id: 'März' },
    { to, amount: 7n, id: 'b' },
  ];
  const outcome = await wallet.payRun('run', lines);
  equal([outcome.isPaid, outcome.isRepeat, outcome.total], [true, false, '10000000006.9999999']);
  equal([await wallet.payRun('run', lines), await wallet.balance()], [{ ...outcome, isRepeat: true }, '3.0000001']);
  equal(await wallet.runLines('run'), [lines[0], { ...lines[1], amount: '7' }]);
  const statement = await new Wallet(client, undefined, { account: to }).statement();
  equal(statement.lines.map(({ transferId, run }) => `${transferId} ${run}`), ['März run', 'b run']);
  await fails(wallet.withdraw('run'), /^AlreadyPaid/);
  await fails(wallet.pay({ to, amount: '1', transferId: 'run' }), /^TransferIdUsed/);
  const { leftOut, count } = await wallet.payRun('overlap', [...lines, ...(await linesOf(1))]);
  equal([leftOut, count], [[0, 1], 1]);
}

export async function allBadLinesAreReportedAndNothingIsSigned({ nodes, bank }) {
  const { wallet } = await newWallet(new Client(nodes), bank, '1');
  const [good] = await linesOf(1);
  const lines = [good, good, { ...good, to: 'bob', id: 'a' }, { ...good, amount: '-1', id: 'b' }];
  const { plan } = await fails(wallet.payRun('run', lines), /^RunRefused[^]*lines\[3\]: /);
  const faults = plan.notes.filter(({ effect }) => effect === 'fault').map(({ index, kind }) => `${index} ${kind}`);
  equal(faults, ['1 repeated', '2 invalid_account', '3 invalid_amount']);
  equal((await wallet.planRun('run', await linesOf(101))).problems.map(({ kind }) => kind), ['balance']);
  await fails(wallet.payRun('run', [good, { ...good, amount: 0.5 }]), /^TypeError: lines\[1\]/);
  equal([await wallet.balance(), (await wallet.run('run')).status], ['1', 'none']);
}

export async function aCheckerApprovesTheLinesThatItHasRead(site) {
  const [[maker, checker], id] = [await ownersOf(new Client(site.nodes), site, site.shared), newName()];
  const lines = await linesOf(2);
  const { isPaid, parts } = await maker.approveRun(id, lines);
  equal([isPaid, parts[0].approvals, parts[0].needed], [false, 1, 2]);
  await fails(maker.payRun(id, lines), /^StillPending/);
  await fails(checker.approveRun(id, [...lines].reverse()), /^RunRefused/);
  const [listed] = (await all(checker.inbox())).filter(pending => pending.id === id);
  await fails(checker.approvePending({ ...listed, run: { ...listed.run, total: '0.01' } }), /differ from the listed/);
  equal((await checker.approveRun(id, await checker.runLines(id))).isPaid, true);
  equal((await checker.approvePending(listed)).isRepeat, true);
}

export async function aRejectionVoidsThePartsThatHaveNotPaid(site) {
  const [[maker, checker], id] = [await ownersOf(new Client(site.nodes), site, site.shared), newName()];
  await maker.approveRun(id, await linesOf(501));
  const [listed] = (await all(checker.inbox())).filter(pending => pending.id === `${id}.2`);
  equal((await checker.approvePending(listed)).status, 'paid');
  const { parts } = await fails(checker.reject(id), /^PartlyPaid/);
  equal([parts.map(({ status }) => status), (await maker.run(id)).status], [['cancelled', 'done'], 'void']);
}

export async function anInterruptedRunContinues({ nodes, bank }) {
  const [{ wallet, key }, lines] = [await newWallet(new Client(nodes[0]), bank, '10'), await linesOf(501)];
  const drained = intercepted(nodes[0], key, async (number, pass) => {
    if (number === 2) await wallet.pay({ to: lines[0].to, amount: await wallet.balance(), transferId: 'all' });
    return pass();
  });
  const { paidParts, parts } = await fails(drained.payRun('run', lines), /^RunIncomplete/);
  equal([paidParts, parts, (await wallet.run('run')).status], [1, 2, 'incomplete']);
  await newWallet(new Client(nodes[0]), bank, '5', key);
  await fails(intercepted(nodes[0], key, () => new Response('', { status: 403 })).payRun('run', lines), /^Undecided/);
  equal([(await wallet.payRun('run', lines)).isPaid, (await wallet.run('run')).paid], [true, '5.01']);
}

export async function aLineThatIsPaidMeanwhileIsLeftOut({ nodes, bank }) {
  const [{ wallet, key }, lines] = [await newWallet(new Client(nodes[0]), bank, '1'), await linesOf(3)];
  const overtaken = intercepted(nodes[0], key, async (_, pass) => {
    const { id, ...payment } = lines[1];
    await wallet.pay({ ...payment, transferId: id });
    return pass();
  });
  equal([(await overtaken.payRun('run', lines)).leftOut, await overtaken.balance()], [[1], '0.97']);
}

export async function aPlanThatDoesNotFitTheLinesIsRefused({ nodes, bank }) {
  const [{ key }, lines] = [await newWallet(new Client(nodes[0]), bank, '1'), await linesOf(2)];
  const behind = fault => {
    const { client } = watched(nodes[0], (url, pass) => (url.pathname.endsWith('/run-plan') ? fault(pass) : pass()));
    return new Wallet(client, key);
  };
  const otherLines = [{ lines: [0] }, { lines: [0, 0] }, { lines: [1, 0], state: 'paid' }];
  for (const fields of [...otherLines, { id: 'other' }, { parts: 2 }, { state: 'void' }, { to_sign: false }]) {
    const fault = pass => edited(pass, plan => Object.assign(plan.data.parts[0], fields));
    await fails(behind(fault).payRun('run', lines), /^BadAnswer.* does not fit/);
  }
  await fails(behind(() => new Response('', { status: 404 })).payRun('run', lines), /^NodeError.*HTTP 404/);
}

export async function aCheckerDoesNotEnterAWithdrawnRunAgain(site) {
  const [[maker], id] = [await ownersOf(new Client(site.nodes), site, site.shared), newName()];
  const lines = await linesOf(2);
  await maker.approveRun(id, lines);
  const { client } = watched(site.nodes, async (url, pass) => {
    if (url.pathname === '/batches') await maker.withdraw(id);
    return pass();
  });
  const [, checker] = await ownersOf(client, site, site.shared);
  await fails(checker.approveRun(id, lines), /^Rejected/);
  equal((await maker.run(id)).status, 'none');
}
