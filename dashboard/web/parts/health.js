// The top of the Network page: whether the network can decide blocks, whether this node is healthy, and what to fix.

import { groupQuorum } from '../client.js';
import { network as words } from '../words/en.js';
import { duration, fill } from '../words/format.js';
import { el } from './dom.js';
import { badge, text, visible } from './inline.js';
import { notice } from './layout.js';
import { unservedNotice } from './processors.js';

// The same tolerances as in `dgt doctor`.
export const CLOCK_TOLERANCE_MS = 500;
export const LAG_TOLERANCE_BLOCKS = 100;
/** @type {Record<string, Tone>} */
const TONES = { STABLE: 'good', UNSTABLE: 'warn', WAIT: 'bad', INIT_WAIT: 'bad' };

/** @type {(node: NodeStatus) => Tone} */
const toneOf = node => TONES[node.network_state ?? ''] ?? 'plain';

/** @type {Part<[NodeStatus]>} */
export const stateBadge = node => badge(toneOf(node), node.network_state ?? words.replica);

/** @param {PeerLink} link */
export const hasWrongClock = link => Math.abs(link.clock_offset_ms ?? 0) > CLOCK_TOLERANCE_MS;

/** @type {(node: NodeStatus, link: PeerLink) => number} */
export const blocksBehind = (node, link) =>
  Math.max(0, Number(BigInt(node.final_height) - BigInt(link.final_height ?? node.final_height)));

/** @type {(node: NodeStatus, link: PeerLink) => boolean} */
export const isLagging = (node, link) =>
  link.why_not_voting === 'behind' || (link.is_up && blocksBehind(node, link) > LAG_TOLERANCE_BLOCKS);

/** @type {Part<[NodeStatus, Validator[]]>} */
export function health(node, validators) {
  const isWell = node.duty === 'votes' && node.is_ready && !node.catching_up;
  const hindered = { behind: words.isBehind, outvoted: words.isOutvoted }[String(node.why_not_voting)];
  const duty = node.fault ? words.faulty : hindered ?? (isWell ? words.healthy : words.duties[node.duty]);
  return [
    el(
      `div.health.${toneOf(node)}`,
      {},
      stateBadge(node),
      el(
        'div',
        {},
        el('p.lead', {}, outlook(node)),
        el(
          'p',
          {},
          !node.following && arithmetic(node, validators),
          ' ',
          fill(words.thisNode, visible(node.validator_name ?? node.name), duty),
        ),
      ),
    ),
    problems(node),
  ];
}

/** @type {(node: NodeStatus) => string} */
function outlook({ following, may_fail, obstacle }) {
  if (following) return fill(words.follows, duration(following.behind_ms));
  if (obstacle?.kind === 'stalled') return words.stalled;
  return may_fail === null ? words.cannotDecide : fill(words.mayFail[Math.min(may_fail, 2)], may_fail);
}

/** @type {(node: NodeStatus, validators: Validator[]) => string} */
function arithmetic(node, validators) {
  // Without a quorum, the node's obstacle states how many validators are missing, and in which clusters.
  const total = fill(node.may_fail === null ? words.reachable : words.heard, node.heard, node.validators, node.quorum);
  if (node.voting < node.heard) return `${total} ${fill(words.voting, node.voting)}`;
  // Mention clusters only if the per-cluster quorums tolerate fewer failures than the overall count does.
  if (node.may_fail === null || node.may_fail >= node.heard - node.quorum) return total;
  const down = new Set(node.links.filter(link => !link.is_voting).map(link => link.validator));
  const [weakest] = [...new Set(validators.map(it => it.cluster))]
    .map(name => {
      const all = validators.filter(it => it.cluster === name);
      return { name, up: all.filter(it => !down.has(it.validator)).length, needed: groupQuorum(all.length) };
    })
    .sort((a, b) => a.up - a.needed - (b.up - b.needed));
  return `${total} ${fill(words.clusterQuorum, visible(weakest.name), weakest.up, weakest.needed)}`;
}

/** @type {Part<[NodeStatus]>} */
function problems(node) {
  const { fault, catching_up, height, final_height, links, offenders, following, joining, leaving, change } = node;
  const { obstacle, is_ready, base, ids_height } = node;
  /** @type {Part<[Tone, string[], Peer[]]>} */
  const about = (tone, [title, fix], who) =>
    who.length > 0 && notice(tone, fill(title, who.map(it => visible(it.name ?? it.validator)).join(', ')), fix);
  /** @type {(texts: string[], isIt: (link: PeerLink) => unknown) => Content} */
  const warn = (texts, isIt) => about('warn', texts, links.filter(isIt));
  const remaining = catching_up?.remaining_seconds;
  return [
    fault
      ? notice('bad', words.fault, text(fault, 2000), words.faultFix)
      : obstacle &&
        notice(is_ready ? 'warn' : 'bad', is_ready ? words.busy : words.notReady, text(obstacle.detail, 2000)),
    catching_up &&
      notice(
        'warn',
        words.catchingUp,
        fill(
          words.progress,
          BigInt(height),
          BigInt(final_height),
          catching_up.blocks_per_second,
          duration(remaining && 1000 * remaining),
        ),
      ),
    joining && notice('plain', words.joining, text(joining.detail, 500)),
    leaving && notice('plain', words.leaving, text(leaving.detail, 500)),
    change && notice('plain', words.change, text(change, 500)),
    BigInt(ids_height) < BigInt(height) &&
      notice('plain', words.idLog[0], fill(words.idLog[1], BigInt(ids_height), BigInt(height))),
    base && notice('plain', words.base[0], fill(words.base[1], BigInt(base))),
    unservedNotice(node),
    about('bad', words.offenders, offenders),
    warn(words.unlinked, link => !link.is_up),
    warn(words.saturated, link => link.saturation),
    warn(words.mute, link => link.is_voting === false && link.why_not_voting !== 'outvoted'),
    warn(words.outvoted, link => link.why_not_voting === 'outvoted'),
    warn(words.lagging, link => isLagging(node, link)),
    warn(words.clocks, hasWrongClock),
    following?.sources.map(it => it.trouble && notice('warn', fill(words.source, it.source), text(it.trouble, 500))),
  ];
}
