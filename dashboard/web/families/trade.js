// The families dgt_trade and dgt_claim, and the events of balances, holdings, offers and claims.

import { accountOfText, decodeCbor, shortHash } from '../client.js';
import { families, money, tradeWords as words } from '../words/en.js';
import { amount, fill } from '../words/format.js';
import { sentence } from './common.js';
import { isAccount } from './dec.js';

/** @param {bigint | number | string} ms */
export const isoTime = ms => new Date(Number(ms)).toISOString();

/** @param {Lot} lot */
const lotOf = lot => (lot.item ? sentence(words.item, lot.item, lot.token) : `${amount(`${lot.amount}`)} ${lot.token}`);

/**
 * `template` has the places of the tokens, the price, the other party and the end.
 * @type {(template: string, terms: Terms, party?: string, untilMs?: bigint | number | string) => string}
 */
export const describeTerms = (template, terms, party = '', untilMs = 0) =>
  fill(template, lotOf(terms), amount(`${terms.price}`), party, isoTime(untilMs));

/** @param {Terms & { verb: string }} order */
export const briefTrade = order => describeTerms(words.brief[order.verb], order);

/** @param {Bytes} bytes */
function decodeTrade(bytes) {
  const it = decodeCbor(bytes);
  return { ...it, amount: it.val, isOffer: it.verb === 'offer', idText: sentence(families.dec.tid, it.tid) };
}

/** @type {Family} */
export const trade = {
  names: ['dgt_trade'],
  fields: decodeCbor,
  collectsVotes: true,
  payload(_, bytes) {
    const it = decodeTrade(bytes);
    const action = it.isOffer
      ? describeTerms(words.offer, it, it.buyer, Number(it.until) * 1000)
      : describeTerms(words.accept, it, it.seller) + sentence(words.ofOffer, it.offer);
    return action + fill(words.by, it.by) + it.idText;
  },
  movement(bytes) {
    const it = decodeTrade(bytes);
    const [from, brief] = [{ account: it.by }, briefTrade(it) + it.idText];
    return it.isOffer
      ? { from, brief, to: { account: it.buyer }, amount: `${it.val ?? 1}`, unit: it.token, done: 'offered' }
      : { from, brief, to: { account: it.seller }, amount: `${it.price}`, done: 'paid' };
  },
};

/** @type {(needed: bigint, accounts: string[]) => string} */
export const describeOwners = (needed, accounts) => fill(words.owners, needed, accounts.join(', '));

/** @type {Family} */
export const claim = {
  names: ['dgt_claim'],
  fields: decodeCbor,
  collectsVotes: true,
  payload: ({ verb, member, role, owners }) =>
    fill(verb === 'claim' ? words.claim : words.withdraw, `member:${member}${role ? `:${role}` : ''}`) +
    (owners ? describeOwners(owners.sign_num, owners.signers) : ''),
  movement(bytes, key) {
    const { member, role } = decodeCbor(bytes);
    const id = member.toLowerCase();
    return { from: { key }, to: { account: accountOfText(role ? shortHash(`dgt.role.${id}.${role}`, 64) : id) } };
  },
};

/** @type {(event: ReceiptEvent) => string | undefined} */
export function describeEvent({ type, values: it }) {
  if (type === 'dec/claim') return fill(words.claims[it.status], it.account, it.votes);
  if (type === 'dec/offer')
    return `${it.seller} ${describeTerms(words.offers[it.status], /** @type {any} */ (it), it.buyer, it.until_ms)}`;
  if (type !== 'dec/holding' && type !== 'dec/balance') return undefined;
  const lot = lotOf({ item: it.item, token: it.token ?? words.coins, amount: it.change.replace('-', '') });
  const other = fill(words.parties[it.verb] ?? (isAccount(it.with) ? '{0}' : money.pool), it.with);
  return fill(it.change.startsWith('-') ? words.gave : words.got, it.account, lot, other, amount(it.balance));
}
