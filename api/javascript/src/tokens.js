// Reads tokens, their holders and items, offers and pending orders.

import { integerOf, listOf, timeOf } from './answers.js';
import { reading } from './errors.js';
import { DECIMAL, TEXT, checkNoOptions, checked, checkedOptions } from './forms.js';
import { checkedAccount, checkedToken } from './wallet/accounts.js';
import { pendingOf } from './wallet/transfers.js';

/** @typedef {import('./client.js').Client} Client */

/**
 * A token by its id. Throws `NodeError` if there is none.
 * @param {Client} client
 * @param {string} id
 * @param {never} [surplus]
 * @returns {Promise<Dgt.TokenState>}
 */
export async function token(client, id, surplus) {
  checkNoOptions(surplus);
  const { data } = await client.get(`/dec/tokens/${checkedToken(id)}`);
  return reading(() => tokenOf(data));
}

/**
 * @param {Client} client
 * @param {never} [surplus]
 * @returns {AsyncGenerator<Dgt.TokenState, void>}
 */
export function tokens(client, surplus) {
  checkNoOptions(surplus);
  return listed(client, '/dec/tokens', {}, tokenOf);
}

/**
 * The accounts that have some of a token, all as of one block. `head` chooses a past one.
 * @type {(client: Client, token: string, options?: { head?: Dgt.Moment }) => AsyncGenerator<Dgt.Holding, void>}
 */
export function tokenHolders(client, token, options = {}) {
  const { head } = checkedOptions(options, 'head');
  /** @type {(found: any) => Dgt.Holding} */
  const read = found => ({ account: checkedAccount(found.account), token, amount: checked(found.amount, DECIMAL) });
  return listed(client, `/dec/tokens/${checkedToken(token)}/holders`, { head }, read);
}

/**
 * The items of a unique token, also the burnt ones, or those of one `holder`.
 * @param {Client} client
 * @param {string} token
 * @param {{ holder?: string, head?: Dgt.Moment }} options
 * @returns {AsyncGenerator<Dgt.TokenItem, void>}
 */
export function tokenItems(client, token, options = {}) {
  const { holder, head } = checkedOptions(options, 'holder', 'head');
  return readItems(client, `/dec/tokens/${checkedToken(token)}`, { holder: optionalAccount(holder), head });
}

/**
 * One item of a unique token, or null if it was never minted.
 * @param {Client} client
 * @param {string} token
 * @param {string} item
 * @param {{ head?: Dgt.Moment }} options
 * @returns {Promise<Dgt.TokenItem | null>}
 */
export async function tokenItem(client, token, item, options = {}) {
  const query = { item: checked(item, TEXT), head: checkedOptions(options, 'head').head };
  for await (const found of readItems(client, `/dec/tokens/${checkedToken(token)}`, query)) {
    if (found.item === item) return found;
  }
  return null;
}

/**
 * `ownerPath` is that of a token or of an account.
 * @type {(client: Client, ownerPath: string, query: Dgt.Query) => AsyncGenerator<Dgt.TokenItem, void>}
 */
export function readItems(client, ownerPath, query) {
  /** @type {(found: any) => Dgt.TokenItem} */
  const read = ({ token, item, holder }) => ({ token: checked(token, TEXT), item: checked(item, TEXT), holder });
  return listed(client, `${ownerPath}/items`, query, read);
}

/**
 * The open offers from and to an account, or all. Those that end first come first.
 * @type {(client: Client, options?: { account?: string }) => AsyncGenerator<Dgt.Offer, void>}
 */
export function offers(client, options = {}) {
  const { account } = checkedOptions(options, 'account');
  return listed(client, '/dec/offers', { account: optionalAccount(account) }, offerOf);
}

/**
 * The orders that await approval: of one account, or of those that have the account `owner` among their owners.
 * @type {(client: Client, options?: { account?: string, owner?: string }) => AsyncGenerator<Dgt.PendingOrder, void>}
 */
export function pendingOrders(client, options = {}) {
  const { account, owner } = checkedOptions(options, 'account', 'owner');
  const query = { account: optionalAccount(account), owner: optionalAccount(owner) };
  return listed(client, '/dec/pending', query, pendingOf);
}

/** @type {(account?: string) => string | undefined} */
export const optionalAccount = account => (account === undefined ? undefined : checkedAccount(account));

/**
 * @template T
 * @param {Client} client
 * @param {string} path
 * @param {Dgt.Query} query
 * @param {(found: any) => T} read
 * @returns {AsyncGenerator<T, void>}
 */
export async function* listed(client, path, query, read) {
  for await (const { data } of client.pages(path, query)) yield* reading(() => listOf(data, read));
}

/** @type {(found: any) => Dgt.TokenState} */
const tokenOf = found => ({
  token: checked(found.token, TEXT),
  kind: found.kind,
  issuer: checked(found.issuer, TEXT),
  decimals: Number(integerOf(found.decimals)),
  supply: checked(found.supply, DECIMAL),
  cap: checked(found.cap, DECIMAL),
});

/** @type {(found: any) => Dgt.Offer} */
const offerOf = found => ({
  seller: checked(found.seller, TEXT),
  id: checked(found.id, TEXT),
  buyer: checked(found.buyer, TEXT),
  token: checked(found.token, TEXT),
  issuer: checked(found.issuer, TEXT),
  amount: found.amount === null ? null : checked(found.amount, DECIMAL),
  item: found.item,
  price: checked(found.price, DECIMAL),
  until: timeOf(found.until_ms),
});
