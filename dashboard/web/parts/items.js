// Renders transactions and state values for all pages.

import { describePayload, describeState } from '../families/all.js';
import { SETTINGS } from '../families/settings.js';
import { labels, settingMeanings } from '../words/en.js';
import { el } from './dom.js';
import { href, id, idLink, link, signerLink, text } from './inline.js';
import { list, records } from './table.js';

/** @param {Rest.Transaction} transaction */
export const summarize = ({ header, header_signature, payload }) => ({
  id: header_signature,
  family: header.family_name,
  summary: describePayload(header.family_name, payload),
  signer: header.signer_public_key,
  payload,
});

/** @type {(family: string) => Content} */
export const familyLink = family => link(href('transactions', '', { family }), text(family));

/** @type {(transactions: Rest.Transaction[], pager?: Content) => Content} */
export const transactionList = (transactions, pager) =>
  list(
    transactions.map(summarize),
    [
      [labels.transaction, it => idLink('transaction', it.id)],
      [labels.action, it => text(it.summary), 'wide'],
      [labels.family, it => familyLink(it.family)],
      [labels.signer, it => signerLink(it.signer)],
    ],
    pager,
  );

/** @type {(value: string | null, show?: typeof text) => Content} */
export const valueText = (value, show = text) => (value === null ? el('em', {}, labels.noValue) : show(value));

/** @type {(address: string, name: string) => Content} */
const meaningOf = (address, name) =>
  address.startsWith(SETTINGS) && el('div', {}, el('small', {}, settingMeanings.get(name)));

/** @type {(values: StateValue[], at?: string, pager?: Content) => Content} */
export const valueList = (values, at, pager) =>
  records(
    values.map(it => ({ ...describeState(it), ...it })),
    [
      [labels.name, it => it.name && link(href('value', it.address, { at }), text(it.name, 48))],
      [labels.value, it => [valueText(it.value), meaningOf(it.address, it.name)], 'wide'],
      [labels.address, it => id(it.address, href('value', it.address, { at }))],
    ],
    pager,
  );
