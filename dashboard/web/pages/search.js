// The Search page: tries every interpretation of the search text, and redirects if just one item matches.

import { accountAddress, accountOfText, containerAddress, decAddress } from '../client.js';
import { addressesOf, describeState, stateOf } from '../families/all.js';
import { aliasAddress, isAccount } from '../families/dec.js';
import { rememberAlias } from '../node/deeds.js';
import { blockAt, readValidators, valueAt } from '../node/ledger.js';
import { href, id, link, text } from '../parts/inline.js';
import { card, heading, loading, note, redirect } from '../parts/layout.js';
import { guarded } from '../parts/parties.js';
import { list, table } from '../parts/table.js';
import { containers, frame, labels, ledger as words, money } from '../words/en.js';
import { fill, number, parseHeight } from '../words/format.js';
import { PAYERS, byTransfer } from './transfer.js';

/** @type {Page} */
export const search = visit => [heading(labels.search, text(visit.item, 70)), loading(visit, content)];

/** @type {Loader} */
async function content(visit) {
  const [, payer, tid] = /^(\S+) +(.+)$/.exec(visit.item) ?? [];
  if (isAccount(payer)) return redirect(href('account', payer, { id: tid }));
  const wanted = visit.item.toLowerCase();
  const hex = /^[0-9a-f]+$/.test(wanted) ? wanted : '';
  const finders = [byHeight, byId, byAddress, bySigner, byAlias, byName];
  const [all, ...found] = await Promise.all([readValidators(visit), ...finders.map(find => find(visit, hex))]);
  const matches = found.flat();
  const validators = all.filter(it =>
    [it.name, it.validator, it.mnemonic, it.cluster, it.vote_key, it.net_key].some(
      name => name.toLowerCase() === wanted,
    ),
  );
  if (!validators.length && matches.length === 1) return redirect(matches[0].to);
  const caveat = !validators.length && !matches.length && note(fill(money.somePayers, PAYERS));
  if (caveat) matches.push(...(await byTransfer(visit)));
  if (!validators.length && !matches.length)
    return card(
      frame.notFound,
      words.searchHelp.map(line => note(line)),
      caveat,
    );
  return [
    matches.length > 0 &&
      card(
        '',
        table(matches, [
          [labels.kind, it => it.kind],
          [words.match, it => link(it.to, text(it.label)), 'wide'],
        ]),
        caveat,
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
async function bySigner(visit, hex) {
  if (![64, 66].includes(hex.length)) return [];
  const signer = { kind: labels.signer, label: hex, to: href('transactions', '', { signer: hex }) };
  const account = accountOfText(hex);
  const { data } = await valueAt(visit, accountAddress(account));
  return data ? [signer, { kind: labels.account, label: account, to: href('account', account) }] : [signer];
}

/** @type {Finder} */
async function byAlias(visit) {
  // Only other clients than dgt can make an alias whose name is an account's id. It must not lead away from the account.
  if (isAccount(visit.item)) return [];
  const id = accountOfText(visit.item);
  const stored = await valueAt(visit, aliasAddress(id));
  const { value } = describeState(stored);
  if (value === null) return [];
  rememberAlias(id, visit.item);
  const account = value.split(' ').find(isAccount);
  const to = account ? href('account', account) : href('value', stored.address);
  return [{ kind: money.alias, label: `${guarded(visit.item)}: ${value}`, to }];
}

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
      const pages = { [accountAddress(name)]: 'account', [decAddress('tokens', name)]: 'token' };
      const page = isContainer ? 'container' : pages[it.address];
      const to = page ? href(page, name) : href('value', it.address);
      return { kind: `${stateOf(it.address)?.title}`, label: `${name}: ${value}`, to };
    });
}
