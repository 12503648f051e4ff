// The table of validators. It marks those that are down, behind or Byzantine, and those whose clock is wrong.

import { labels, network as words } from '../words/en.js';
import { byteSize, duration, fill, number } from '../words/format.js';
import { el } from './dom.js';
import { CLOCK_TOLERANCE_MS, LAG_TOLERANCE_BLOCKS, blocksBehind, hasWrongClock, isLagging } from './health.js';
import { badge, href, link, visible } from './inline.js';
import { note } from './layout.js';
import { keyText } from './names.js';
import { table } from './table.js';

const LOW_DISK_BYTES = 2 ** 30;

/** @type {Part<[string, unknown]>} */
const marked = (value, isWrong) => (isWrong ? badge('warn', value) : value);

/** @type {Part<[NodeStatus, Validator[], Rest.View[]]>} */
export function validatorTable(node, validators, views) {
  // Skip the newest view, whose votes may still be on their way.
  const ended = views.slice(1).filter(view => view.outcome !== 'OPEN' && view.epoch === node.epoch);
  const rows = validators.map(it => {
    const peer = node.links.find(link => link.validator === it.validator);
    return { ...it, peer, vitals: it.validator === node.name ? node : peer };
  });
  /** @type {Column<Validator>[]} */
  const member = node.members ? [[labels.member, it => membersOf(node, it)]] : [];
  return [
    table(rows, [
      [
        labels.validator,
        ({ name, validator }) => [
          link(href('search', name), visible(name)),
          name !== validator && el('span.place', {}, fill(words.atPlace, validator)),
        ],
      ],
      [labels.version, ({ vitals }) => (vitals?.version ? visible(vitals.version) : words.unknown)],
      [labels.uptime, ({ vitals }) => uptime(vitals?.uptime_seconds), 'number'],
      [labels.freeDisk, ({ vitals }) => freeDisk(vitals?.disk_free_bytes), 'number'],
      ...member,
      [labels.cluster, it => visible(it.cluster)],
      [labels.role, it => roleOf(node, it)],
      [labels.link, ({ peer, validator }) => (peer ? linkState(peer) : validator === node.name ? words.self : '–')],
      [labels.behind, ({ peer }) => (peer?.final_height ? behind(node, peer) : '–'), 'number'],
      [labels.clock, ({ peer }) => marked(duration(peer?.clock_offset_ms), peer && hasWrongClock(peer)), 'number'],
      [
        labels.missed,
        it => number(ended.filter(view => view.votes[it.validator]?.every(ms => ms === null)).length),
        'number',
      ],
    ]),
    note(
      fill(words.columns, LAG_TOLERANCE_BLOCKS, duration(CLOCK_TOLERANCE_MS)),
      ended.length > 0 && fill(words.missed, ended.length),
      node.members && words.members,
    ),
    !node.following && node.offenders.length === 0 && el('p', {}, words.noOffenders),
  ];
}

/**
 * Several members can list the same validator, or choose the same name. Only their keys tell them apart.
 * @type {Part<[NodeStatus, Validator]>}
 */
function membersOf({ members = [] }, { name }) {
  const found = members.filter(it => it.validators.includes(name));
  const links = found.map((it, index) => [index > 0 && ', ', keyText(it.key, href('search', it.key))]);
  return links.length > 0 ? links : '–';
}

/** @param {number | null | undefined} seconds */
const uptime = seconds => (typeof seconds === 'number' ? duration(1000 * Math.max(seconds, 1)) : words.unknown);

/** @type {Part<[string | null | undefined]>} */
const freeDisk = bytes => (bytes ? marked(byteSize(Number(bytes)), Number(bytes) < LOW_DISK_BYTES) : words.unknown);

/** @type {Part<[NodeStatus, Validator]>} */
function roleOf(node, { name, validator }) {
  if (node.offenders.some(it => it.name === name)) return badge('bad', words.byzantine);
  if (node.links.some(link => link.validator === validator && link.is_voting === false))
    return badge('warn', words.doesNotVote);
  return node.leader === validator ? el('b', {}, words.leads) : words.votes;
}

/** @type {Part<[PeerLink]>} */
const linkState = ({ is_up, saturation: it, trouble }) => [
  it ? badge('warn', words.isSaturated) : is_up ? badge('good', words.up) : badge('bad', words.down),
  it && el('small.trouble', {}, fill(words.unsent, byteSize(Number(it.unsent_bytes)), duration(it.waited_ms))),
  trouble && el('small.trouble', {}, visible(trouble)),
];

/** @type {Part<[NodeStatus, PeerLink]>} */
const behind = (node, link) => marked(number(blocksBehind(node, link)), isLagging(node, link));
