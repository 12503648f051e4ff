// Renders families and state values for all pages.

import { describeState, stateOf } from '../families/all.js';
import { SETTINGS } from '../families/settings.js';
import { labels, settingMeanings } from '../words/en.js';
import { el } from './dom.js';
import { href, id, link, text } from './inline.js';
import { textWithNames } from './names.js';
import { records } from './table.js';

/** @type {Part<[string]>} */
export const familyLink = family => link(href('transactions', '', { family }), text(family));

/** @type {Part<[string | null, typeof text?]>} */
export const valueText = (value, show = text) => (value === null ? el('em', {}, labels.noValue) : show(value));

/** @type {Part<[string, string | null]>} */
export const namedValue = (address, value) => valueText(value, stateOf(address)?.hasKeys ? textWithNames : text);

/** @type {Part<[string, string]>} */
const meaningOf = (address, name) =>
  address.startsWith(SETTINGS) && el('div', {}, el('small', {}, settingMeanings.get(name)));

/**
 * Without `describe`, as in a proof, it shows no name that is only the node's word.
 * @type {Part<[StateValue[], string?, Content?, Describer?]>}
 */
export const valueList = (values, at, pager, describe) =>
  records(
    values.map(it => ({ ...(describe ?? describeState)(it), ...it })),
    [
      [labels.name, it => it.name && link(href('value', it.address, { at }), text(it.name, 48))],
      [
        labels.value,
        it => [describe ? namedValue(it.address, it.value) : valueText(it.value), meaningOf(it.address, it.name)],
        'wide',
      ],
      [labels.address, it => id(it.address, href('value', it.address, { at }))],
    ],
    pager,
  );
