// Who pays and who is paid. Names are users' text, so each kind of party has a form that no name can imitate.

import { money as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { el } from './dom.js';
import { href, link, visible } from './inline.js';
import { keyText } from './names.js';

/** @type {(character: string) => string} */
const escaped = character => `\\u{${character.codePointAt(0)?.toString(16)}}`;

/**
 * Quotes a name unless it is a plain word that does not resemble an id. Spells out blanks, and foreign letters among
 * Latin ones.
 * @type {(name: string) => string}
 */
export function guarded(name) {
  if (/^[\w.@+-]+$/.test(name) && !/^[0o]x|^[0-9a-f.]{10}/i.test(name)) return name;
  const quoted = visible(JSON.stringify(name)).replace(/[\p{DI}\u2800]|(?! )\p{Zs}/gu, escaped);
  return /[a-z]/i.test(name) ? quoted.replace(/[\p{sc=Cyrl}\p{sc=Grek}]/gu, escaped) : quoted;
}

/** @type {(name: string) => HTMLElement} */
export const aliasTag = name => el('bdi.alias', { title: fill(words.aliasTitle, guarded(name)) }, guarded(name));

/** @type {(value: string, isWhole?: boolean) => HTMLElement} */
const shortId = (value, isWhole = false) =>
  el('span.id', { title: value }, visible(isWhole ? value : `${value.slice(0, 8)}…${value.slice(-6)}`));

/**
 * An alias never stands alone: the account's id is beside it.
 * @type {(account: string, aliases?: Aliases, isWhole?: boolean) => HTMLElement}
 */
export function accountLink(account, aliases = undefined, isWhole = false) {
  const name = aliases?.get(account)?.[0];
  return el('a.party', { href: href('account', account) }, name && [aliasTag(name), ' '], shortId(account, isWhole));
}

/** @type {(party: Party | undefined, aliases?: Aliases, isWhole?: boolean) => Content} */
export function partyLink({ account, pool, key, name, address } = {}, aliases = undefined, isWhole = false) {
  if (account) return accountLink(account, aliases, isWhole);
  if (pool) return link(href('money'), el('em', {}, fill(words.pool, guarded(pool))));
  // A proof comes without aliases. It shows no names either, because they are only the node's word.
  const shown = key && (aliases ? keyText(key) : shortId(key, isWhole));
  if (key) return link(href('transactions', '', { signer: key }), el('em', {}, words.key), ' ', shown);
  return name !== undefined && link(href('value', address), el('bdi.name', {}, guarded(name.slice(0, 64))));
}

/** @type {(party: Party | undefined) => string | undefined} */
export const partyText = party => party?.account ?? party?.pool ?? party?.key ?? party?.name;
