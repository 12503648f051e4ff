// A rejection closes a transfer id for ever, and the wallet reports what has become of the id.

import { Client, Key, Wallet, accountOf } from 'dgt-client';
import { all, edited, equal, fails, newAccount, newName, ownersOf, watched } from './support.js';

const newTransfer = async () => ({ to: await newAccount(), amount: '1', transferId: newName() });
const bankOf = async (client, { secret, publicKey }) => new Wallet(client, await Key.fromHex(secret, publicKey));
const listedFor = async (wallet, id) => (await all(wallet.inbox())).filter(pending => pending.id === id);

export async function d6ARejectedIdNeverPays({ nodes, bank }) {
  const [wallet, transfer] = [await bankOf(new Client(nodes), bank), await newTransfer()];
  const { status, once, rejections } = await wallet.reject(transfer.transferId, 'doppelt erfaßt');
  equal([status, once], ['cancelled', true]);
  equal(rejections.map(({ owner, reason }) => [owner, reason]), [[wallet.account, 'doppelt erfaßt']]);
  equal((await wallet.reject(transfer.transferId, 'again')).rejections, rejections);
  await fails(wallet.pay(transfer), /^TransferIdUsed.* rejected for ever .*"doppelt erfaßt"/);
}

export async function aRejectionAfterThePaymentIsTooLate({ nodes, bank }) {
  const [wallet, transfer] = [await bankOf(new Client(nodes), bank), await newTransfer()];
  const { transactionId } = await wallet.pay(transfer);
  await fails(wallet.reject(transfer.transferId), /^AlreadyPaid/);
  const { once, execution, cancellation } = await wallet.seal(transfer.transferId);
  equal([once, execution.transactionId, cancellation], [true, transactionId, null]);
}

export async function theNameOfAnOpenHoldIsNotRejected({ nodes, bank }) {
  const [wallet, transferId] = [await bankOf(new Client(nodes), bank), newName()];
  await wallet.holdFor({ payee: await newAccount(), amount: '1', lastsMs: 3_600_000, transferId });
  // Only the command can give a hold another transfer id than its name, which leaves the name free.
  const asFree = ({ data }) => Object.assign(data, { status: 'free', execution: null, free_ms: null });
  const isStatus = url => url.pathname.endsWith('/transfer');
  const { client } = watched(nodes, (url, pass) => (isStatus(url) ? edited(pass, asFree) : pass()));
  await fails((await bankOf(client, bank)).reject(transferId), /^WouldBeRejected.* open hold.* use refund/);
  await fails(wallet.reject(transferId), /^AlreadyPaid/);
}

export async function aSealedIdIsNeverCalledUnpaid({ nodes, bank }) {
  const [wallet, transfer] = [await bankOf(new Client(nodes), bank), await newTransfer()];
  const { status, once } = await wallet.seal(transfer.transferId);
  equal([status, once], ['used', true]);
  await fails(wallet.pay(transfer), /^Undecided.* sealed/);
  await fails(wallet.reject(transfer.transferId), /^Undecided.* sealed/);
}

export async function o2OneCheckerStopsAnOrderOfTwoOwners(site) {
  const [[maker, checker], transfer] = [await ownersOf(new Client(site.nodes), site, site.shared), await newTransfer()];
  await maker.approve(transfer);
  const [listed] = await listedFor(checker, transfer.transferId);
  equal(listed.signers.map(({ key }) => key), [site.bank.publicKey]);
  equal((await checker.reject(transfer.transferId)).rejected, listed.order);
  await fails(checker.approvePending(listed), /^TransferIdUsed/);
}

export async function aStaleApprovalDoesNotEnterAWithdrawnOrderAgain(site) {
  const [[maker, checker], transfer] = [await ownersOf(new Client(site.nodes), site, site.trio), await newTransfer()];
  await maker.approve(transfer);
  const [listed] = await listedFor(checker, transfer.transferId);
  await maker.withdraw(transfer.transferId);
  equal((await fails(checker.approvePending(listed), /^Rejected/)).code, 'approval_void');
  equal((await maker.transfer(transfer.transferId)).status, 'free');
}

export async function d7AnOrderStaysPendingWhileEnoughOwnersRemain(site) {
  const [[maker, checker], transfer] = [await ownersOf(new Client(site.nodes), site, site.trio), await newTransfer()];
  await maker.approve(transfer);
  const { isFinal, transfer: state } = await fails(checker.reject(transfer.transferId, 'too much'), /^StillPending/);
  equal([isFinal, state.pending.rejections.map(({ reason }) => reason)], [false, ['too much']]);
  equal(await listedFor(checker, transfer.transferId), []);
  equal((await maker.reject(transfer.transferId)).status, 'cancelled');
}

export async function aStrangerCannotReject({ nodes, bank }) {
  const stranger = new Wallet(new Client(nodes), await Key.generate(), { account: accountOf(bank.publicKey) });
  const { code, isFinal } = await fails(stranger.reject(newName()), /^Rejected/);
  equal([code, isFinal], ['not_authorized', false]);
}

export async function aBadReasonIsNotSigned({ nodes, bank }) {
  const { client, requests } = watched(nodes);
  const wallet = await bankOf(client, bank);
  for (const reason of ['ä'.repeat(101), 'a\nb', 'a\u202eb', { reason: 'a' }]) {
    await fails(wallet.reject('a', reason), /(Type|Range)Error/);
  }
  equal(requests, []);
}

export async function aRejectionWithoutTheStatusIsUndecided({ nodes, bank }) {
  const isStatus = url => url.pathname.endsWith('/transfer');
  const { client } = watched(nodes[0], (url, pass) => (isStatus(url) ? new Response('', { status: 400 }) : pass()));
  await fails((await bankOf(client, bank)).reject(newName()), /^Undecided/);
}
