// A table that shows, for each cluster, which validators signed a block's certificate and which did not.

import { labels, ledger as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { badge, text, visible } from './inline.js';
import { note } from './layout.js';
import { table } from './table.js';

/** @type {Part<[Rest.Vertex, Rest.Certificate, Dgt.Topology]>} */
export function signerTable(block, { sections, statement }, { clusters }) {
  const signed = new Set(sections.flatMap(section => section.signers.map(signer => signer.name)));
  const rows = clusters.map(({ name, validators }) => ({ name, all: validators.flatMap(it => it.name || []) }));
  /** @type {(hasSigned: boolean) => Part<[typeof rows[0]]>} */
  const badges = hasSigned => row =>
    row.all.map(name => signed.has(name) === hasSigned && [badge(hasSigned ? 'good' : 'plain', visible(name)), ' ']);
  return [
    table(
      rows.filter(it => it.all.length),
      [
        [labels.cluster, it => text(it.name)],
        [words.signed, badges(true), 'wide'],
        [words.notSigned, badges(false), 'wrap'],
      ],
    ),
    note(
      fill(words.signers, signed.size, rows.flatMap(it => it.all).length),
      statement.block_id !== block.id && fill(words.byDescendant, BigInt(statement.block_num)),
    ),
  ];
}
