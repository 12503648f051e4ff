// A transaction's payload: its fields, and on request its bytes. Also the other bytes that contracts exchange.

import { fromBase64, toHex, toText } from '../client.js';
import { attempt, guess } from '../codec/guess.js';
import { indented } from '../codec/json.js';
import { familyOf, payloadFields } from '../families/all.js';
import { labels, ledger as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { el, replace } from './dom.js';
import { longText, text, visible } from './inline.js';
import { list } from './table.js';

/**
 * JSON cannot have a line break in a string, so these are all from indenting.
 * @type {typeof text}
 */
const lines = (json, limit = Infinity) =>
  el('code', {}, json.slice(0, limit).split('\n').map(visible).join('\n'), json.length > limit && '…');

/** @type {Part<[Bytes]>} */
export function bytesView(bytes) {
  const json = attempt(() => indented(toText(bytes)));
  return json ? longText(json, 1200, lines) : longText(guess(bytes), 300);
}

/** @type {Part<[string, string]>} */
export function payloadView(family, base64) {
  const [bytes, fields, raw] = [fromBase64(base64), payloadFields(family, base64), el('code')];
  const carried = attempt(() => familyOf(family)?.carried?.(bytes));
  const toggle = () => replace(raw, longText(toHex(bytes)));
  return [
    fields
      ? list(fields, [
          [words.field, it => text(it.field, 64), 'wrap'],
          [labels.value, it => longText(it.value, 300), 'wide'],
        ])
      : bytesView(bytes),
    carried && bytesView(carried),
    el('details', { toggle }, el('summary', {}, fill(words.rawBytes, bytes.length)), raw),
  ];
}
