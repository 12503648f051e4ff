// Whose batches wait long or are rejected.

import { backlogs as words, labels } from '../words/en.js';
import { duration, number } from '../words/format.js';
import { text } from './inline.js';
import { card, note } from './layout.js';
import { signerLink } from './names.js';
import { table } from './table.js';

/** @type {Part<[NodeStatus]>} */
export function backlogCard({ backlogs = [], rejected = [] }) {
  const rows = [
    ...backlogs.slice(0, 4).flatMap(backlog => backlog.signers.map(it => ({ ...it, backlog }))),
    ...rejected.map(it => ({ ...it, backlog: undefined })),
  ];
  if (rows.length === 0) return null;
  return card(
    words.title,
    table(rows, [
      [words.queue, ({ backlog: it }) => (it ? text(`${it.queue} ${it.family ?? ''}`) : words.rejected)],
      [labels.signer, it => signerLink(it.signer)],
      [labels.batches, it => number(it.batches), 'number'],
      [words.oldest, it => duration(it.backlog?.waited_ms), 'number'],
    ]),
    note(words.advice),
  );
}
