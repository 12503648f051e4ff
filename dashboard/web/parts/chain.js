// The statistics and the newest blocks on the Network page.

import { labels, network as words } from '../words/en.js';
import { duration, fill, number } from '../words/format.js';
import { blockLink, leaderOf } from './inline.js';
import { strip } from './layout.js';
import { table } from './table.js';

/** The window over which throughput is averaged. */
const WINDOW_MS = 5000;

export class RateMeter {
  /** @type {{ at: number, total: number }[]} */
  samples = [];

  /** @param {number} total The node's transaction count, which resets to 0 when the node restarts. */
  rate(total) {
    const at = performance.now();
    this.samples = [...this.samples.filter(sample => sample.total <= total), { at, total }];
    while (this.samples[1]?.at < at - WINDOW_MS) this.samples.shift();
    const rate = (1000 * (total - this.samples[0].total)) / Math.max(at - this.samples[0].at, 250);
    return Number(rate.toFixed(rate < 10 ? 1 : 0));
  }
}

/** @type {(node: NodeStatus, chain: Rest.LiveBlocks, meter: RateMeter) => Content} */
export const figures = (node, { blocks, finality_ms: { p50, p99 }, transactions_total }, meter) =>
  strip(
    [words.throughput, number(meter.rate(Number(transactions_total))), words.perSecond],
    [labels.finalAfter, duration(p50), p99 === null ? '' : fill(words.p99, duration(p99))],
    [labels.height, number(blocks[0].block_num)],
    [words.pool, number(node.pool_batches), words.batches],
    [words.lag, number(node.lag), words.blocks],
  );

/** @type {(chain: Rest.LiveBlocks, now: number) => Content} */
export const newestBlocks = ({ blocks }, now) =>
  table(blocks, [
    [labels.height, it => blockLink(it.block_num)],
    [labels.age, it => duration(1000 * Math.max(1, Math.round((now - Number(it.time_ms)) / 1000)))],
    [labels.transactions, it => number(it.transactions), 'number'],
    [labels.leader, it => (it.parents.length ? leaderOf(it) : '–')],
    [labels.finalAfter, it => duration(it.final_ms), 'number'],
  ]);
