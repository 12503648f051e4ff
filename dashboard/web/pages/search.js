// The Search page: tries every interpretation of the search text, and redirects if just one item matches.

import { addressesOf, describeState, stateOf } from '../families/all.js';
import { containerAddress } from '../families/container.js';
import { accountAddress } from '../families/dec.js';
import { blockAt, readValidators, valueAt } from '../node/ledger.js';
import { href, id, link, text } from '../parts/inline.js';
import { card, heading, loading, note, redirect } from '../parts/layout.js';
import { list, table } from '../parts/table.js';
import { containers, frame, labels, ledger as words } from '../words/en.js';
import { number, parseHeight } from '../words/format.js';

/** @typedef {(visit: Visit, hex: string) => Promise<{ kind: string, label: string, to: string }[]>} Finder */

/** @type {Page} */
export const search = visit => [heading(labels.search, text(visit.item, 70)), loading(visit, content)];

/** @type {(visit: Visit) => Promise<Content>} */
async function content(visit) {
  const wanted = visit.item.toLowerCase();
  const hex = /^[0-9a-f]+$/.test(wanted) ? wanted : '';
  const finders = [byHeight, byId, byAddress, bySigner, byName];
  const [all, ...found] = await Promise.all([readValidators(visit), ...finders.map(find => find(visit, hex))]);
  const matches = found.flat();
  const validators = all.filter(it =>
    [it.name, it.validator, it.mnemonic, it.cluster, it.vote_key, it.net_key].some(
      name => name.toLowerCase() === wanted,
    ),
  );
  if (!validators.length && !matches.length)
    return card(
      frame.notFound,
      words.searchHelp.map(line => note(line)),
    );
  if (!validators.length && matches.length === 1) return redirect(matches[0].to);
  return [
    matches.length > 0 &&
      card(
        '',
        table(matches, [
          [labels.kind, it => it.kind],
          [words.match, it => link(it.to, text(it.label)), 'wide'],
        ]),
      ),
    validators.length > 0 &&
      card(
        labels.validators,
        list(validators, [
          [labels.name, it => text(it.name)],
          [labels.id, it => `${it.validator}, ${it.mnemonic}`],
          [labels.cluster, it => link(href('search', it.cluster), text(it.cluster))],
          [labels.status, it => it.node_state],
          [labels.voteKey, it => id(it.vote_key)],
          [labels.netKey, it => id(it.net_key)],
        ]),
      ),
  ];
}

/** @type {Finder} */
async function byHeight(visit) {
  const height = parseHeight(visit.item);
  if (height === undefined || height > BigInt((await blockAt(visit)).block_num)) return [];
  return [{ kind: labels.block, label: number(height), to: href('block', `${height}`) }];
}

/** @type {Finder} */
async function byId({ get }, hex) {
  if (hex.length < 8 || hex.length > 128) return [];
  /** @type {Rest.Matches} */
  const { data } = await get('find', { id: hex });
  return data.map(({ kind, id }) => {
    const page = kind === 'block' || kind === 'transaction' ? kind : 'batch';
    return { kind: labels[page], label: id, to: href(page, id) };
  });
}

/** @type {Finder} */
async function byAddress({ get }, hex) {
  // Even an address without a value has a page, which shows its history and the proof of absence.
  if (hex.length === 70) return [{ kind: labels.address, label: hex, to: href('value', hex) }];
  if (!/^(..){3,34}$/.test(hex) || !(await get('state', { address: hex, limit: 1 })).data.length) return [];
  return [{ kind: labels.state, label: hex, to: href('state', hex) }];
}

/** @type {Finder} */
const bySigner = async (_, hex) =>
  [64, 66].includes(hex.length)
    ? [{ kind: labels.signer, label: hex, to: href('transactions', '', { signer: hex }) }]
    : [];

/**
 * Addresses are derived by hashing names, so a search by name needs no index.
 * @type {Finder}
 */
async function byName(visit) {
  const values = await Promise.all(addressesOf(visit.item).map(address => valueAt(visit, address)));
  return values
    .filter(it => it.data !== null)
    .map(it => {
      const { name, value } = describeState(it);
      const isContainer = it.address === containerAddress(name) && value !== containers.dropped;
      const page = isContainer ? 'container' : it.address === accountAddress(name) && 'account';
      const to = page ? href(page, name) : href('value', it.address);
      return { kind: `${stateOf(it.address)?.title}`, label: `${name}: ${value}`, to };
    });
}
