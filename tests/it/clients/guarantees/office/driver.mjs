// How the JavaScript library performs a back office's orders; see office.rs.

import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import * as dgt from '../../../../../api/javascript/src/index.js';

const sha512 = text => createHash('sha512').update(text).digest();
const NOTE = [...sha512('notes').subarray(0, 3), ...sha512('office').subarray(0, 32)];
const camelCase = name => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());

async function all(items) {
  const list = [];
  for await (const item of items) list.push(item);
  return list;
}

export async function perform(client, defaultKey, folder, asked) {
  const entries = Object.entries(asked).map(([name, value]) => [camelCase(name), value]);
  const { do: verb, as, role, account, book, container, ...order } = Object.fromEntries(entries);
  const readKeyFile = suffix => readFileSync(`${folder}/${as}.${suffix}`, 'utf8');
  const own = as ? await dgt.Key.fromHex(readKeyFile('priv'), readKeyFile('pub')) : defaultKey;
  const key = role ? await dgt.actAs(client, own, 'alpha', role) : own;
  let wallet = new dgt.Wallet(client, key, { account });
  if (book) wallet = wallet.togetherWith(await new dgt.Container(client, container).preparePut([book]));
  const name = camelCase(verb);
  const lines = await read(client, wallet, name, order);
  if (lines) return { list: lines.map(line => line.filter(it => it !== null).join(' ')) };
  switch (name) {
    case 'transfer':
      return { ok: (await wallet.transfer(order.id)).status };
    case 'cancel':
      return wallet.cancel(order.id).then(() => ({ ok: 'cancelled' }));
    case 'withdraw':
      return wallet.withdraw(order.id).then(() => ({ ok: 'withdrawn' }));
    case 'roleAccount':
      return { ok: await dgt.roleAccount(client, 'alpha', order.of) };
    case 'enrol': {
      const { request, ...enrolment } = order;
      return answerOfUser(dgt.enrol(client, key, request, enrolment));
    }
    case 'removeUser':
      return answerOfUser(dgt.removeUser(client, key, order.key));
    case 'alter': {
      const add = Object.entries(order.add ?? {}).map(([name, type]) => ({ name, type }));
      return { ok: await new dgt.Container(client, container, key).alter({ ...order, add }) };
    }
  }
  return give(wallet, name, order).then(answerOfOrder, error => {
    if (error instanceof dgt.WouldBeRejected) return { error: 'invalid', text: error.message };
    throw error;
  });
}

async function read(client, wallet, name, { token, head, owner, of, label }) {
  const lines = async (items, line) => (await all(await items)).map(line);
  const tokenLine = it => [it.issuer, it.decimals, it.supply, it.cap];
  switch (name) {
    case 'balance':
      return [[await wallet.balance()]];
    case 'pending':
    case 'inbox':
      return lines(wallet[name](), it => [it.id]);
    case 'pendingOrders':
      return lines(dgt.pendingOrders(client, { owner }), ({ account, id, order: it, call }) => {
        return [account, id, it.verb, it.amount, it.token, it.price, call?.family ?? it.to];
      });
    case 'offers':
      return lines(wallet.offers(), it => [it.seller, it.id, it.buyer, it.amount, it.item, it.token, it.price]);
    case 'holdings':
      return lines(wallet.holdings(), it => [it.token, it.amount]);
    case 'tokenHistory':
      return lines(wallet.tokenHistory(token), it => {
        return [it.verb, it.change, it.balance, it.item, it.token, it.other, it.transferId];
      });
    case 'token':
      return [tokenLine(await dgt.token(client, token))];
    case 'tokens':
      return (await all(dgt.tokens(client))).filter(it => it.token === token).map(tokenLine);
    case 'tokenHolders':
      return lines(dgt.tokenHolders(client, token, { head }), it => [it.account, it.amount]);
    case 'names':
      return lines((await client.names([of])).values(), it => [it.name]);
    case 'users': {
      const own = (await all(dgt.users(client, 'alpha'))).filter(it => it.label === label);
      return own.map(it => [it.key, it.roles.join(), it.removed]);
    }
  }
}

async function give(wallet, name, asked) {
  const { id: transferId, call: letter, contract = 'notes', version, payload, approvals, to, ...fields } = asked;
  const note = letter && { family: contract, version: '1.0', payload: Uint8Array.of(letter.charCodeAt(0), ...NOTE) };
  const call = payload ? { family: contract, version, payload: new TextEncoder().encode(payload) } : note;
  const party = { offer: 'buyer', accept: 'seller', holdFor: 'payee' }[name] ?? 'to';
  const order = { ...fields, transferId, ...(to && { [party]: to }) };
  if (name === 'defineToken') return wallet.defineToken({ ...order, unique: !('decimals' in order) });
  if (name === 'hold' || name === 'approveCall') return wallet[name](order, call);
  if (name !== 'approvePending') return wallet[name](order);
  const pending = (await all(wallet.pending())).find(it => it.id === transferId);
  const approvedBy = pending.approvedBy.slice(0, approvals);
  return wallet.approvePending({ ...pending, approvedBy, ...(call !== undefined && { call }) });
}

function answerOfOrder({ status, isRepeat, approvals, needed, receipt }) {
  if (status === 'pending') return { ok: status, tally: `${approvals} of ${needed}` };
  return { ok: status, is_repeat: isRepeat, has_receipt: !!receipt };
}

const answerOfUser = change =>
  change.then(
    ({ user, isRepeat }) => ({ ok: user.label, is_repeat: isRepeat }),
    error => {
      if (error instanceof dgt.UserError) return { error: 'refused', text: error.message };
      throw error;
    },
  );
