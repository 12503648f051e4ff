// What the pages about money share.

import { readAliases } from '../node/deeds.js';
import { frame, money as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { el } from './dom.js';
import { href } from './inline.js';
import { heading, loading, note } from './layout.js';
import { keyId } from './names.js';
import { ROWS, pageLink, records } from './table.js';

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
