// The figures with their charts, and the newest blocks on the Network page.

import { labels, network as words } from '../words/en.js';
import { duration, fill, number, rounded } from '../words/format.js';
import { chart } from './chart.js';
import { el } from './dom.js';
import { blockLink, leaderOf } from './inline.js';
import { strip } from './layout.js';
import { table } from './table.js';

/** @type {Part<[NodeStatus, Rest.LiveBlocks, Rest.Speed['data']]>} */
export function figures(node, { blocks, finality_ms }, { interval_seconds: seconds, intervals }) {
  const { p50, p99 } = finality_ms;
  const rates = intervals.map(it => it.transactions / seconds);
  const [means, longest] = [intervals.map(it => it.mean_ms ?? 0), intervals.map(it => it.longest_ms ?? 0)];
  /** @type {(rate: number) => string} */
  const perSecond = rate => `${number(rounded(rate))} ${words.perSecond}`;
  const all = strip(
    [
      words.throughput,
      number(rounded(rates.at(-1) ?? 0)),
      words.perSecond,
      chart(words.throughput, seconds, perSecond, rates),
    ],
    [
      labels.finalAfter,
      duration(p50),
      p99 !== null && fill(words.p99, duration(p99)),
      chart(words.latency, seconds, duration, means, longest),
    ],
    [labels.height, number(blocks[0].block_num)],
    [words.pool, number(node.pool_batches), words.batches],
    [words.lag, number(node.lag), words.blocks],
  );
  return el('div.speed', {}, all);
}

/** @type {Part<[Rest.LiveBlocks, number]>} */
export const newestBlocks = ({ blocks }, now) =>
  table(blocks, [
    [labels.height, it => blockLink(it.block_num)],
    [labels.age, it => duration(1000 * Math.max(1, Math.round((now - Number(it.time_ms)) / 1000)))],
    [labels.transactions, it => number(it.transactions), 'number'],
    [labels.leader, it => (it.parents.length ? leaderOf(it) : '–')],
    [labels.finalAfter, it => duration(it.final_ms), 'number'],
  ]);
