// Renders families and state values for all pages.

import { describeState } from '../families/all.js';
import { SETTINGS } from '../families/settings.js';
import { labels, settingMeanings } from '../words/en.js';
import { el } from './dom.js';
import { href, id, link, text } from './inline.js';
import { records } from './table.js';

/** @type {(family: string) => Content} */
export const familyLink = family => link(href('transactions', '', { family }), text(family));

/** @type {(value: string | null, show?: typeof text) => Content} */
export const valueText = (value, show = text) => (value === null ? el('em', {}, labels.noValue) : show(value));

/** @type {(address: string, name: string) => Content} */
const meaningOf = (address, name) =>
  address.startsWith(SETTINGS) && el('div', {}, el('small', {}, settingMeanings.get(name)));

/** @type {(values: StateValue[], at?: string, pager?: Content, describe?: Describer) => Content} */
export const valueList = (values, at, pager, describe = describeState) =>
  records(
    values.map(it => ({ ...describe(it), ...it })),
    [
      [labels.name, it => it.name && link(href('value', it.address, { at }), text(it.name, 48))],
      [labels.value, it => [valueText(it.value), meaningOf(it.address, it.name)], 'wide'],
      [labels.address, it => id(it.address, href('value', it.address, { at }))],
    ],
    pager,
  );
