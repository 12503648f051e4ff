// Draws keys, accounts, and groups such as `member:KEY:ROLE`. The name replaces the key when the node has told it.

import { KeyNames } from '../node/keys.js';
import { labels } from '../words/en.js';
import { el, patch } from './dom.js';
import { copyButton, href, shortened, visible } from './inline.js';

const KEY = '[0-9a-f]{64}(?:[0-9a-f]{2})?';
const KEY_OR_GROUP = new RegExp(`\\b(member:${KEY}\\b(?::[\\w.-]{1,32})?|${KEY}\\b|0x[0-9a-f]{44}\\b)`);
const IN_FORCE = ['member', 'user', 'role', 'contract'];
/** About how many characters a key takes when it is drawn. */
const WIDTH = 16;

/**
 * The key itself, or that of the group's member. Empty for any other text, which would fail the whole request.
 * @param {string} value
 */
const keyOf = value => (KEY_OR_GROUP.exec(value)?.[0] === value ? (value.split(':')[1] ?? value) : '');

/** @type {KeyNames} */
let names;

/** @type {(visit: Visit) => void} */
export const startNames = ({ get }) => void (names = new KeyNames(get, () => showNames(document)));

/**
 * Searches the page, because `patch` may have moved a key to another element.
 * @param {ParentNode} root
 */
export const showNames = root => root.querySelectorAll('.key').forEach(showName);

/** @param {Element} element */
function showName(element) {
  const value = element.getAttribute('title') ?? '';
  const key = keyOf(value);
  const found = names.of(key);
  if (!found || (key !== value && found.kind !== 'member')) return;
  element.classList.add('known');
  const lapse = IN_FORCE.includes(found.kind) ? '' : ` [${found.kind}]`;
  patch(element, visible(value.replace(key, () => found.name) + lapse));
}

/** @type {Part<[string, string?, boolean?]>} */
export function keyText(value, href = undefined, isOnlyName = false) {
  const key = keyOf(value);
  const short = key ? value.replace(key, shortened) : shortened(value);
  const element = el(`${href ? 'a' : 'span'}.key`, { href, title: value }, !isOnlyName && short);
  if (key) names.ask(key);
  showName(element);
  return element;
}

/** @type {Part<[string, string?]>} */
export const keyId = (value, href) => el('span.id', {}, keyText(value, href), copyButton(value));

/** @type {Part<[string]>} */
export const signerLink = key => keyId(key, href('transactions', '', { signer: key }));

/** @type {Part<[string?]>} */
export const actingAs = key => key && el('div', {}, el('em', {}, labels.as), ' ', keyText(key));

/** @type {Part<[string, number?]>} */
export function textWithNames(value, limit = 140) {
  let left = limit;
  const parts = value.split(KEY_OR_GROUP).map((part, at) => {
    const shown = at % 2 ? left >= WIDTH && keyText(part) : left > 0 && visible(part.slice(0, left));
    left -= at % 2 ? WIDTH : part.length;
    return shown;
  });
  return el('bdi', {}, parts, left < 0 && '…');
}
