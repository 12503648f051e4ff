// The orders that await approval, and the open offers: of all accounts, or of one.

import { fromBase64 } from '../client.js';
import { guess } from '../codec/guess.js';
import { sentence } from '../families/common.js';
import { briefly, isForCall } from '../families/dec-command.js';
import { briefTrade } from '../families/trade.js';
import { readAliases } from '../node/deeds.js';
import { amountText } from '../parts/amounts.js';
import { el } from '../parts/dom.js';
import { badge, href, link, longText, text, time } from '../parts/inline.js';
import { card, commands, curl, facts, loading, note } from '../parts/layout.js';
import { keyIds, moneyPage, pagedList } from '../parts/money.js';
import { accountLink } from '../parts/parties.js';
import { contracts, labels, money as words } from '../words/en.js';
import { fill } from '../words/format.js';

/** How many rows of each list an account's own page shows. */
const PREVIEW = 10;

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
  accounts: it => [it.account, it.order?.to ?? undefined],
  columns: aliases => [
    [words.transfer, it => transferLink(it.account, it.id), 'wrap'],
    [
      labels.status,
      it => [
        badge('warn', fill(words.approvals, it.approved_by.length, it.needed)),
        el('div', {}, keyIds(it.approved_by)),
      ],
      'wrap',
    ],
    [labels.from, it => accountLink(it.account, aliases)],
    [labels.to, it => it.order?.to && accountLink(it.order.to, aliases)],
    [labels.amount, it => it.order && el('em', {}, amountOf(it.order)), 'number'],
    [
      labels.action,
      it => [
        link(href('transaction', it.transaction_id), it.order ? text(actionOf(it.order)) : words.unknownOrder),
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
    [words.token, it => [link(href('token', it.token), text(it.token)), it.item && [' ', text(it.item)]], 'wrap'],
    [labels.amount, it => amountText(it.amount ?? '1'), 'number'],
    [words.price, it => amountText(it.price), 'number'],
    [words.until, it => time(it.until_ms, true)],
  ],
};

/**
 * A list's own page, and its card on an account's page. The card's second page is the former's.
 * @type {<Row>(name: 'orders' | 'offers', listing: Listing<Row>) => [Page, Loader<[string]>]}
 */
function views(name, listing) {
  /** @type {Loader<[Query]>} */
  const load = async (visit, query) => {
    const to = (/** @type {string | null} */ start) => href(name, '', { account: query.account, start });
    const found = await pagedList(visit, { ...listing, query, to });
    return found && [note(words.about[name]), found];
  };
  const page = moneyPage(words[name], name, async visit => {
    const { account, start } = visit.query;
    const content = async () => (await load(visit, { account, start })) || note(words.none);
    return [
      account && card('', facts([labels.account, accountLink(account, await readAliases(visit, [account]), true)])),
      card('', loading(visit, content)),
      commands(curl(listing.path, { account })),
    ];
  });
  return [
    page,
    async (visit, account) => {
      const found = await load(visit, { account, limit: PREVIEW });
      return found && card(words[name], found);
    },
  ];
}

export const [orders, orderCard] = views('orders', ORDERS);
export const [offers, offerCard] = views('offers', OFFERS);
