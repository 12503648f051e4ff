// What an account has or awaits besides its balance: holds, tokens and items. Also a token's items.

import { amountText } from '../parts/amounts.js';
import { href, link, text, time } from '../parts/inline.js';
import { listViews, tokenLink } from '../parts/money.js';
import { accountLink } from '../parts/parties.js';
import { labels, money as words } from '../words/en.js';

/** @type {(query: Query) => Listing<Rest.OpenHold>} */
const holdsBy = query => ({
  path: 'dec/holds',
  query,
  accounts: it => [it.payer, it.payee, it.arbiter],
  columns: aliases => [
    [labels.name, it => link(href('transaction', it.made_by), text(it.name)), 'wrap'],
    [labels.amount, it => amountText(it.amount), 'number'],
    [query.payee ? labels.from : labels.to, it => accountLink(query.payee ? it.payer : it.payee, aliases)],
    [words.arbiter, it => it.arbiter && accountLink(it.arbiter, aliases)],
    [words.until, it => time(it.until_ms, true)],
  ],
});

/** @type {(subject: Subject) => Listing<Rest.HoldingList['data'][0]>} */
const holdingsOf = ({ account = '' }) => ({
  path: `dec/accounts/${encodeURIComponent(account)}/holdings`,
  accounts: () => [],
  columns: () => [
    [labels.name, it => tokenLink(it.token)],
    [labels.amount, it => amountText(it.amount), 'number'],
    [labels.details, it => link(href('token', it.token, { account }), labels.history)],
  ],
});

/** @type {(subject: Subject) => Listing<Rest.TokenItem>} */
const itemsOf = ({ account = '', token }) => ({
  path: `dec/${token ? 'tokens' : 'accounts'}/${encodeURIComponent(token ?? account)}/items`,
  accounts: it => [it.holder],
  columns: aliases => [
    [labels.name, it => text(it.item), 'wide'],
    [words.token, it => tokenLink(it.token)],
    [words.holder, it => (it.holder ? accountLink(it.holder, aliases) : words.burnt)],
  ],
});

export const [holds, holdCard] = listViews('holds', ({ account }) => holdsBy({ payer: account }));
export const [incoming, incomingCard] = listViews('incoming', ({ account }) => holdsBy({ payee: account }));
export const [holdings, holdingCard] = listViews('holdings', holdingsOf);
export const [items, itemCard] = listViews('items', itemsOf);
