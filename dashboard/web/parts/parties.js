// Who pays and who is paid. Names are users' text, so each kind of party has a form that no name can imitate.

import { money as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { el } from './dom.js';
import { escaped, href, link, visible } from './inline.js';
import { keyText } from './names.js';

/**
 * Quotes a name unless it is a plain word that does not resemble an id. Spells out blanks, and foreign letters among
 * Latin ones.
 * @param {string} name
 */
export function guarded(name) {
  if (/^[\w.@+-]+$/.test(name) && !/^[0o]x|^[0-9a-f.]{10}/i.test(name)) return name;
  const quoted = visible(JSON.stringify(name)).replace(/[\p{DI}\u2800]|(?! )\p{Zs}/gu, escaped);
  return /[a-z]/i.test(name) ? quoted.replace(/[\p{sc=Cyrl}\p{sc=Grek}]/gu, escaped) : quoted;
}

/** @type {Part<[string]>} */
export const aliasTag = name => el('bdi.alias', { title: fill(words.aliasTitle, guarded(name)) }, guarded(name));

/** @type {Part<[string, boolean?]>} */
const shortId = (value, isWhole = false) =>
  el('span.id', { title: value }, visible(isWhole ? value : `${value.slice(0, 8)}…${value.slice(-6)}`));

/**
 * An alias never stands alone: the account's name or id is beside it.
 * @type {Part<[string, Aliases?, boolean?]>}
 */
export function accountLink(account, aliases, isWhole = false) {
  const name = aliases?.get(account)?.[0];
  const names = aliases && [name && aliasTag(name), ' ', keyText(account, undefined, true), ' '];
  return el('a.party', { href: href('account', account) }, names, shortId(account, isWhole));
}

/** @type {Part<[Party | undefined, Aliases?, boolean?]>} */
export function partyLink({ account, pool, key, name, address } = {}, aliases, isWhole = false) {
  if (account) return accountLink(account, aliases, isWhole);
  if (pool === 'supply') return el('em', {}, words.tokenSupply);
  if (pool) return link(href('money'), el('em', {}, fill(words.pool, guarded(pool))));
  // A proof comes without aliases. It shows no names either, because they are only the node's word.
  const shown = key && (aliases ? keyText(key) : shortId(key, isWhole));
  if (key) return link(href('transactions', '', { signer: key }), el('em', {}, words.key), ' ', shown);
  return name !== undefined && link(href('value', address), el('bdi.name', {}, guarded(name.slice(0, 64))));
}

/** @param {Party | undefined} party */
export const partyText = party => party?.account ?? party?.pool ?? party?.key ?? party?.name;
