// The list of tokens, and a token's page: with its holders and items, or with one account's history of it.

import { isAccount } from '../families/dec.js';
import { readAliases } from '../node/deeds.js';
import { notFound } from '../node/ledger.js';
import { amountText } from '../parts/amounts.js';
import { href, link } from '../parts/inline.js';
import { card, commands, curl, facts, loading, note } from '../parts/layout.js';
import { moneyPage, pagedList, tokenLink } from '../parts/money.js';
import { accountLink } from '../parts/parties.js';
import { frame, labels, money as words } from '../words/en.js';
import { amount } from '../words/format.js';
import { history } from './account.js';
import { itemCard } from './property.js';

/** @type {<Row>(visit: Visit, listing: Listing<Row>) => Promise<Content>} */
const load = async (visit, listing) =>
  (await pagedList(visit, { ...listing, query: { start: visit.query.start }, to: start => visit.with({ start }) })) ||
  note(words.none);

/** @type {Listing<Rest.Token>} */
const TOKENS = {
  path: 'dec/tokens',
  accounts: it => [it.issuer],
  columns: aliases => [
    [words.token, it => tokenLink(it.token)],
    [labels.kind, it => it.kind],
    [words.issuer, it => accountLink(it.issuer, aliases)],
    [words.supply, it => amountText(it.supply), 'number'],
  ],
};

/** @type {(token: string) => Listing<Rest.TokenHolder>} */
const holders = token => ({
  path: `dec/tokens/${token}/holders`,
  accounts: it => [it.account],
  columns: aliases => [
    [labels.account, it => accountLink(it.account, aliases)],
    [labels.amount, it => amountText(it.amount), 'number'],
    [labels.details, it => link(href('token', token, { account: it.account }), labels.history)],
  ],
});

export const tokens = moneyPage(words.tokens, 'tokens', async visit => [
  card('', await load(visit, TOKENS)),
  commands(curl(TOKENS.path)),
]);

export const token = moneyPage(words.token, 'tokens', async visit => {
  const [name, { account }] = [visit.item, visit.query];
  // Both become parts of a path, where `..` would lead to another route.
  if (!/^\w+$/.test(name) || (account && !isAccount(account))) throw notFound(frame.noPage);
  /** @type {Rest.TokenAnswer} */
  const { data, head } = await visit.get(`dec/tokens/${name}`);
  const aliases = await readAliases(visit, [data.issuer, account]);
  return [
    card(
      name,
      facts(
        [words.issuer, accountLink(data.issuer, aliases, true)],
        [words.supply, amount(data.supply)],
        [words.cap, amount(data.cap)],
        [labels.kind, data.kind],
        [words.decimals, data.kind === 'fungible' && `${data.decimals}`],
      ),
    ),
    account
      ? card(
          labels.history,
          note(accountLink(account, aliases), ' · ', link(href('token', name), words.allHolders)),
          loading(visit, history, account, head, name),
          note(words.since),
        )
      : card(words.holders, loading(visit, load, holders(name))),
    !account && data.kind === 'unique' && loading(visit, itemCard, { token: name }),
    commands(account ? curl(`dec/accounts/${account}/history`, { token: name }) : curl(holders(name).path)),
  ];
});
