// Assertions that also work in a browser, and what several tests need.

import { Client, Container, Contract, Key, Wallet, accountOf } from 'dgt-client';

export const toHex = bytes => Array.from(bytes, it => it.toString(16).padStart(2, '0')).join('');
export const fromHex = text => Uint8Array.from(text.match(/../g) ?? [], it => parseInt(it, 16));
export const newName = () => `n${toHex(crypto.getRandomValues(new Uint8Array(8)))}`;

/** It shows each value's type, so that 1, 1n and '1' differ. */
const shown = value =>
  JSON.stringify(value, function (key) {
    const it = this[key];
    const isLeaf = typeof it !== 'object' || it instanceof Uint8Array;
    return it instanceof Date ? `Date ${it.getTime()}` : isLeaf ? `${it?.constructor.name} ${it}` : it;
  });

export function equal(actual, expected) {
  if (shown(actual) !== shown(expected)) throw new Error(`got ${shown(actual)}, expected ${shown(expected)}`);
}

/** Returns the error of an action, or of a promise. As text, it must match the pattern. */
export async function fails(action, pattern) {
  try {
    await (typeof action === 'function' ? action() : action);
  } catch (error) {
    if (pattern.test(`${error}`)) return error;
    throw error;
  }
  throw new Error(`expected the error ${pattern}`);
}

/** A result must be the repeat of `first`, with the time at which that took effect. */
export function repeats(result, first) {
  equal([first.firstTimeMs, result.firstTimeMs > 0], [null, true]);
  equal(result, { ...first, isRepeat: true, firstTimeMs: result.firstTimeMs });
}

export async function all(items) {
  const list = [];
  for await (const item of items) list.push(item);
  return list;
}

/** A client whose requests go through `intercept(url, pass, init)`, and are listed in `requests`. */
export function watched(nodes, intercept = (_, pass) => pass(), options = {}) {
  const requests = [];
  const send = async (text, init) => {
    const url = new URL(text);
    requests.push({ url, init, route: `${init.method} ${url.pathname}` });
    return intercept(url, () => fetch(url, init), init);
  };
  return { client: new Client(nodes, { fetch: send, ...options }), requests };
}

/** Passes a request on, and lets `change` edit the JSON of its answer. */
export async function edited(pass, change) {
  const answer = await (await pass()).json();
  change(answer);
  return Response.json(answer);
}

export const refusal = (status, code, headers) =>
  Response.json({ error: { code, title: 'No', message: 'No.' } }, { status, headers });

/** The tutorial's contract with a new key, and another key to pay to. */
export async function newPayer(client) {
  const [key, { publicKey: to }] = [await Key.generate(), await Key.generate()];
  return { key, to, token: new Contract(client, 'token', key), transfer: amount => ({ transfer: { to, amount } }) };
}

export const newAccount = async () => accountOf((await Key.generate()).publicKey);
const keyOf = ({ secret, publicKey }) => Key.fromHex(secret, publicKey);

/** The wallet of a key, by default a new one, after the bank has paid it `amount`. */
export async function newWallet(client, bank, amount, key = undefined) {
  key ??= await Key.generate();
  await new Wallet(client, await keyOf(bank)).pay({ to: accountOf(key.publicKey), amount, transferId: newName() });
  return { key, wallet: new Wallet(client, key) };
}

/** The wallets of `bank` and `partner` for the account of a public key. */
export async function ownersOf(client, { bank, partner }, publicKey) {
  const keys = await Promise.all([bank, partner].map(keyOf));
  return keys.map(key => new Wallet(client, key, { account: accountOf(publicKey) }));
}

/** `columns` maps names to types. */
export async function newContainer(client, columns, key, options = {}) {
  const container = new Container(client, newName(), await Key.generate());
  const columnOf = ([name, words]) => ({ name, type: words.split(' ')[0], private: words.endsWith(' PRIVATE') });
  await container.create({ columns: Object.entries(columns).map(columnOf), key, ...options });
  return container;
}
