// The orders that await approval, and the open offers: of all accounts, or of one.

import { fromBase64 } from '../client.js';
import { guess } from '../codec/guess.js';
import { sentence } from '../families/common.js';
import { briefly, isForCall } from '../families/dec-command.js';
import { briefRun } from '../families/run.js';
import { briefTrade } from '../families/trade.js';
import { amountText } from '../parts/amounts.js';
import { approvals, pendingBadges } from '../parts/approvals.js';
import { el } from '../parts/dom.js';
import { badge, href, link, longText, text, time } from '../parts/inline.js';
import { listViews, tokenLink } from '../parts/money.js';
import { accountLink } from '../parts/parties.js';
import { contracts, labels, money as words } from '../words/en.js';

/** @type {Part<[string, string]>} */
const transferLink = (account, id) => link(href('account', account, { id }), text(id));

/**
 * The name of a hold for a call is only a hash, so the owners must see the call itself.
 * @type {Part<[Rest.PendingOrder]>}
 */
export function callOf({ call, order }) {
  if (!call) return order?.verb === 'hold' && isForCall(order.name) && el('div', {}, badge('bad', words.noCall));
  return [
    el('div', {}, text(sentence(contracts.call, call.contract, call.version))),
    el('code', {}, longText(guess(fromBase64(call.payload)), 200)),
  ];
}

/**
 * What leaves the account. For an acceptance that is the price.
 * @type {Part<[Rest.Order]>}
 */
function amountOf({ verb, amount, price, token, name }) {
  if (verb === 'accept') return amountText(`${price}`);
  const count = amount ?? (token && name && '1');
  return count && amountText(count, token);
}

/** @param {Rest.Order} order */
function actionOf(order) {
  const { verb, name } = order;
  if (verb === 'offer' || verb === 'accept') return briefTrade({ ...order, item: name });
  return order.to ? briefly(verb, null, name) : order.text;
}

/** @type {Listing<Rest.PendingOrder>} */
const ORDERS = {
  path: 'dec/pending',
  accounts: it => [it.account, it.order?.to],
  columns: aliases => [
    [words.transfer, it => transferLink(it.account, it.id), 'wrap'],
    [labels.status, it => [pendingBadges(it), approvals(it.signers)], 'wrap'],
    [labels.from, it => accountLink(it.account, aliases)],
    [labels.to, it => it.order?.to && accountLink(it.order.to, aliases)],
    [labels.amount, it => el('em', {}, it.run ? amountText(it.run.total) : it.order && amountOf(it.order)), 'number'],
    [
      labels.action,
      it => [
        it.run
          ? link(href('run', it.account, { id: it.id }), briefRun(it.run))
          : link(href('transaction', it.transaction_id), it.order ? text(actionOf(it.order)) : words.unknownOrder),
        callOf(it),
      ],
      'wide',
    ],
    [words.lapses, it => time(it.lapses_ms, true), 'wrap'],
  ],
};

/** @type {Listing<Rest.Offer>} */
const OFFERS = {
  path: 'dec/offers',
  accounts: it => [it.seller, it.buyer],
  columns: aliases => [
    [words.transfer, it => transferLink(it.seller, it.id), 'wrap'],
    [words.seller, it => accountLink(it.seller, aliases)],
    [words.buyer, it => accountLink(it.buyer, aliases)],
    [words.token, it => [tokenLink(it.token), it.item && [' ', text(it.item)]], 'wrap'],
    [labels.amount, it => amountText(it.amount ?? '1'), 'number'],
    [words.price, it => amountText(it.price), 'number'],
    [words.until, it => time(it.until_ms, true)],
  ],
};

export const [orders, orderCard] = listViews('orders', query => ({ ...ORDERS, query }));
export const [offers, offerCard] = listViews('offers', query => ({ ...OFFERS, query }));
