// What the pages about money share.

import { readAliases } from '../node/deeds.js';
import { frame, labels, money as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { el } from './dom.js';
import { href, link, text } from './inline.js';
import { card, commands, curl, facts, heading, loading, note } from './layout.js';
import { keyId } from './names.js';
import { accountLink } from './parties.js';
import { ROWS, pageLink, records } from './table.js';

/** How many rows of each list the page of an account or a token shows. */
const PREVIEW = 10;
const TABS = { money: words.coin, tokens: words.tokens, offers: words.offers, orders: words.orders };

/** @type {(title: string, tab: string, load: Loader) => Page} */
export const moneyPage = (title, tab, load) => visit => [
  heading(
    title,
    el(
      'nav.tools',
      { 'aria-label': words.pages },
      Object.entries(TABS).map(([it, label]) => el('a', { href: href(it), 'aria-current': it === tab }, label)),
    ),
  ),
  loading(visit, load),
];

/** @type {Part<[string]>} */
export const tokenLink = token => link(href('token', token), text(token));

/** @type {Part<[string[]]>} */
export const keyIds = accounts => accounts.map(it => [' ', keyId(it)]);

/** @type {Part<[Rest.Signers]>} */
export const signers = ({ needed, members }) => [fill(words.signers, needed, members.length), keyIds(members)];

/**
 * Reads and draws one page of a list. Returns nothing if the whole list is empty.
 * @type {PagedList}
 */
export async function pagedList(visit, { path, query, to, accounts, columns }) {
  const { data, paging } = await visit.get(path, { limit: ROWS, ...query });
  const next = paging.next_position;
  const first = pageLink(frame.first, !!query.start && to(null));
  // The node ends a long search with an empty page, so only the lack of a next one means that there is no more.
  if (!data.length)
    return (
      (next || first) && [
        note(next ? words.noneSoFar : words.noMore),
        el('div.footer', {}, first, pageLink(words.searchOn, next && to(next))),
      ]
    );
  const aliases = await readAliases(visit, data.flatMap(accounts));
  return records(data, columns(aliases), [first, pageLink(frame.next, next && to(next))]);
}

/**
 * A list's own page, and its card on the page of an account or a token. The card's second page is the former's.
 * An empty list has a card only if that has a footer.
 * @type {ListViews}
 */
export function listViews(name, listingOf) {
  /** @type {Loader<[Subject, Query]>} */
  const load = async (visit, subject, paging) => {
    const listing = listingOf(subject);
    /** @type {(start: string | null) => string} */
    const to = start => href(name, '', { ...subject, start });
    const found = await pagedList(visit, { ...listing, query: { ...listing.query, ...paging }, to });
    return found && [words.about[name] && note(words.about[name]), found];
  };
  const page = moneyPage(words[name], name, async visit => {
    const { account, token, start } = visit.query;
    const { path, query } = listingOf({ account, token });
    const content = async () => (await load(visit, { account, token }, { start })) || note(words.none);
    const owner = account && accountLink(account, await readAliases(visit, [account]), true);
    return [
      owner && card('', facts([labels.account, owner])),
      card('', loading(visit, content)),
      commands(curl(path, query)),
    ];
  });
  return [
    page,
    async (visit, subject, footer = null) => {
      const found = await load(visit, subject, { limit: PREVIEW });
      return (found || footer) && card(words[name], found || note(words.none), footer);
    },
  ];
}
