// A transaction's payload: its fields, and on request its bytes.

import { fromBase64, toHex } from '../codec/bytes.js';
import { guess } from '../codec/guess.js';
import { payloadFields } from '../families/all.js';
import { labels, ledger as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { el, replace } from './dom.js';
import { longText, text } from './inline.js';
import { list } from './table.js';

/** @type {(family: string, base64: string) => Content} */
export function payloadView(family, base64) {
  const [bytes, fields, raw] = [fromBase64(base64), payloadFields(family, base64), el('code')];
  const toggle = () => replace(raw, longText(toHex(bytes)));
  return [
    fields
      ? list(fields, [
          [words.field, it => text(it.field, 64), 'wrap'],
          [labels.value, it => longText(it.value, 300), 'wide'],
        ])
      : longText(guess(bytes), 300),
    el('details', { toggle }, el('summary', {}, fill(words.rawBytes, bytes.length)), raw),
  ];
}
