// The frame around all pages, and the router that maps `#/PAGE/ITEM?QUERY` to a page.

import { attempt } from './codec/guess.js';
import { connect, watch } from './node/live.js';
import { get, urlOf } from './node/rest.js';
import { account } from './pages/account.js';
import { batch } from './pages/batch.js';
import { block } from './pages/block.js';
import { blocks } from './pages/blocks.js';
import { check } from './pages/check.js';
import { container } from './pages/container.js';
import { containers } from './pages/containers.js';
import { contracts } from './pages/contracts.js';
import { money } from './pages/money.js';
import { network } from './pages/network.js';
import { offers, orders } from './pages/orders.js';
import { holdings, holds, incoming, items } from './pages/property.js';
import { run } from './pages/run.js';
import { search } from './pages/search.js';
import { state } from './pages/state.js';
import { token, tokens } from './pages/tokens.js';
import { transaction } from './pages/transaction.js';
import { transactions } from './pages/transactions.js';
import { transfer } from './pages/transfer.js';
import { usage } from './pages/usage.js';
import { value } from './pages/value.js';
import { el, patch, replace } from './parts/dom.js';
import { stateBadge } from './parts/health.js';
import { badge, button, href, link, text, visible } from './parts/inline.js';
import { shortcuts } from './parts/keys.js';
import { form, heading, note, notice } from './parts/layout.js';
import { startNames } from './parts/names.js';
import { frame as words, labels } from './words/en.js';
import { duration, fill } from './words/format.js';

/**
 * The menu entries. Each covers one or more pages, and links to the first.
 * @type {[string, Record<string, Page>][]}
 */
const SECTIONS = [
  [labels.network, { '': network }],
  [labels.blocks, { blocks, block }],
  [labels.transactions, { transactions, transaction, batch }],
  [labels.state, { state, value }],
  [labels.containers, { containers, container }],
  [labels.contracts, { contracts }],
  [labels.money, { money, account, tokens, token, offers, orders, run, transfer, holds, incoming, holdings, items }],
  [labels.usage, { usage }],
  [labels.check, { check }],
];
const PAGES = new Map([['search', search], ...SECTIONS.flatMap(([, pages]) => Object.entries(pages))]);

const [menu, identity, banner, main, version] = ['nav', 'div.identity', 'aside', 'main.stack', 'span'].map(it =>
  el(it),
);
let leave = new AbortController();

function showPage() {
  leave.abort();
  const { signal } = (leave = new AbortController());
  const [, name = '', encoded = '', parameters] = /^#\/(\w*)\/?([^?]*)(.*)$/.exec(location.hash) ?? [];
  const item = attempt(() => decodeURIComponent(encoded)) ?? encoded;
  const query = Object.fromEntries(new URLSearchParams(parameters));
  /** @type {Visit} */
  const visit = {
    item,
    query,
    signal,
    get: get.bind(null, signal),
    with: changes => href(name, item, { ...query, ...changes }),
  };
  startNames(visit);
  replace(main, PAGES.get(name)?.(visit) ?? [heading(words.notFound), note(words.noPage)]);
  patch(
    menu,
    SECTIONS.map(([label, pages]) =>
      el('a', { href: href(Object.keys(pages)[0]), 'aria-current': Object.hasOwn(pages, name) && 'page' }, label),
    ),
  );
  searchForm.reset();
  const title = main.querySelector('h1');
  document.title = `${title?.textContent} · dgt`;
  title?.focus();
  scrollTo(0, 0);
}

/** @param {Outage | null} outage */
function showOutage(outage) {
  const isLost = !!outage?.error;
  const refusal = outage?.error?.isRefusal ? outage.error : undefined;
  // When the outage ends, reload the page if it had failed to load.
  if (!isLost && main.matches('.stale') && main.querySelector('.notice.bad button')) showPage();
  main.classList.toggle('stale', isLost);
  if (isLost) patch(identity, badge('bad', refusal?.name ?? words.noAnswer));
  patch(
    banner,
    outage &&
      notice(
        isLost ? 'bad' : 'warn',
        refusal?.name ?? (isLost ? words.unreachable : words.notLive),
        refusal && [text(refusal.message, 500), ' '],
        isLost && !!outage.heardAt && fill(words.lastHeard, duration(Date.now() - outage.heardAt)),
        fill(words.retryIn, duration(1000 * outage.retrySeconds)),
        button(words.retry, connect),
      ),
  );
}

const searchForm = form(
  { type: 'search', name: 'search', placeholder: words.searchHint, 'aria-label': labels.search, required: true },
  it => href('search', it),
);
// Each module has a preload link, which is of no use once this script runs.
for (const preload of document.querySelectorAll('[rel=modulepreload]')) preload.remove();
document.querySelector('header')?.append(menu, searchForm, identity);
document.body.append(banner, main, el('footer', {}, version, link(urlOf('docs'), words.rest), shortcuts()));
watch('status', ({ node }) => {
  patch(
    identity,
    el('b', {}, visible(node.validator_name ?? node.name)),
    node.network_state && el('small', {}, '· ', labels.network),
    stateBadge(node),
  );
  patch(version, fill(words.version, node.version, node.network_id.slice(0, 16)));
});
watch('outage', showOutage);
addEventListener('hashchange', showPage);
document.addEventListener('visibilitychange', connect);
connect();
showPage();
