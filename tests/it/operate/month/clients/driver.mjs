// Performs the month's requests with the JavaScript library; see library.rs.

import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import * as dgt from '../../../../../api/javascript/src/index.js';

const options = JSON.parse(process.argv[2]);
const realNow = Date.now;
/** A client lasts for the whole month, as in a server. */
const clients = new Map();

const OUTCOMES = {
  StillPending: 'Pending',
  AlreadyPaid: 'TooLate',
  TooLate: 'TooLate',
  TransferIdUsed: 'Used',
  TransferIdLapsed: 'Lapsed',
  IdempotencyKeyUsed: 'Used',
  IdempotencyKeyCancelled: 'Used',
  SigningError: 'NotSigned',
  Undecided: 'Unknown',
  Unavailable: 'Unknown',
};
const CODES = { insufficient_funds: 'NoFunds', signer_not_permitted: 'Denied', over_budget: 'OverBudget' };

async function signAtService(_, digest) {
  const response = await fetch(`${options.service_url}/${Buffer.from(digest).toString('hex')}`);
  if (!response.ok) throw new Error(await response.text());
  return new Uint8Array(await response.arrayBuffer());
}

function connect(settings) {
  const name = JSON.stringify(settings);
  if (!clients.has(name)) {
    const nodes = settings.urls.map(url => ({ url, token: options.token }));
    clients.set(name, new dgt.Client(nodes, { timeoutMs: 1000 * settings.timeout }));
  }
  return clients.get(name);
}

function keyOf(name) {
  if (!name) return new dgt.ExternalKey(Buffer.from(options.service_key, 'hex'), signAtService);
  return dgt.Key.fromHex(readFileSync(`${name}.priv`, 'utf8'), readFileSync(`${name}.pub`, 'utf8'));
}

const callOf = ({ payload }) => ({ family: 'shop', version: '1.0', payload: new TextEncoder().encode(payload) });

async function give(wallet, request) {
  const { id: transferId, to, amount, offer } = request;
  const lastsMs = request.days * 86_400_000;
  const lot = { token: 'BOND', amount: String(request.bonds), price: amount, transferId };
  switch (request.do) {
    case 'send':
      return wallet.approve({ to, amount, transferId, ...('once' in request && { once: request.once }) });
    case 'run':
      return wallet.approveRun(transferId, request.lines);
    case 'offer':
      return wallet.offer({ ...lot, buyer: to, lastsMs });
    case 'accept':
      return wallet.accept({ ...lot, seller: to, offer });
    case 'hold':
      return wallet.holdFor({ payee: to, amount, lastsMs, transferId });
    case 'release':
      return wallet.release({ payer: request.signer.account, name: request.hold, transferId });
    case 'purchase':
      return wallet.hold({ amount, lastsMs, transferId }, callOf(request));
  }
  for await (const pending of await wallet.inbox()) {
    if (pending.id === transferId) return wallet.approvePending(pending);
  }
  throw new Error(`${transferId} is not in the inbox`);
}

async function perform(request) {
  const { do: verb, id, signer } = request;
  const client = connect(request.client);
  const key = await dgt.actAs(client, await keyOf(signer.key), signer.member, signer.role);
  const wallet = new dgt.Wallet(client, key, signer.is_own_account ? {} : { account: signer.account });
  const close = {
    reject: () => wallet.reject(id, 'disputed'),
    cancel: () => wallet.cancel(id),
    withdraw: () => wallet.withdraw(id),
    cancel_key: () => dgt.cancelWrite(client, key, id),
  }[verb];
  if (close) return close().then(() => ({ outcome: 'Closed' }));
  let result, output;
  if (verb === 'put') {
    const container = new dgt.Container(client, request.container, key);
    result = await container.put([request.row], { idempotencyKey: id, copies: 1 });
  } else if (verb === 'call') {
    result = await dgt.call(client, key, callOf(request), { idempotencyKey: id });
    output = result.receipt?.data.length ? Number(Buffer.from(result.receipt.data[0]).toString()) : null;
  } else {
    result = await give(wallet, request);
  }
  if (result.status === 'pending' || result.isPaid === false) return { outcome: 'Pending' };
  return { outcome: result.isRepeat ? 'Repeat' : 'Done', output };
}

function outcomeOf(error) {
  if (error instanceof dgt.RunRefused) return error.plan.problems.some(({ kind }) => kind === 'void') ? 'Used' : null;
  return OUTCOMES[error.name] ?? CODES[error instanceof dgt.NodeError ? error.causeCode : error.code];
}

async function replyTo(request) {
  if (request.do === 'set_clock') {
    Date.now = () => realNow() + request.ahead_ms;
    return {};
  }
  return perform(request).catch(error => ({ outcome: outcomeOf(error), text: `${error.name}: ${error.message}` }));
}

for await (const line of createInterface({ input: process.stdin })) {
  console.log(JSON.stringify(await replyTo(JSON.parse(line))));
}
