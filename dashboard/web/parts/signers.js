// A table that shows, for each cluster, which validators signed a block's certificate and which did not.

import { labels, ledger as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { badge, text, visible } from './inline.js';
import { note } from './layout.js';
import { table } from './table.js';

/** @type {(block: Rest.Vertex, certificate: Rest.Certificate, topology: Dgt.Topology) => Content} */
export function signerTable(block, { sections, statement }, { clusters }) {
  const signed = new Set(sections.flatMap(section => section.signers.map(signer => signer.name)));
  const rows = clusters.map(({ name, validators }) => ({ name, all: validators.flatMap(it => it.name || []) }));
  /** @type {(tone: Tone, names: string[]) => Content} */
  const badges = (tone, names) => names.map(name => [badge(tone, visible(name)), ' ']);
  return [
    table(
      rows.filter(it => it.all.length),
      [
        [labels.cluster, it => text(it.name)],
        [
          words.signed,
          it =>
            badges(
              'good',
              it.all.filter(name => signed.has(name)),
            ),
          'wide',
        ],
        [
          words.notSigned,
          it =>
            badges(
              'plain',
              it.all.filter(name => !signed.has(name)),
            ),
          'wrap',
        ],
      ],
    ),
    note(
      fill(words.signers, signed.size, rows.flatMap(it => it.all).length),
      statement.block_id !== block.id && fill(words.byDescendant, BigInt(statement.block_num)),
    ),
  ];
}
