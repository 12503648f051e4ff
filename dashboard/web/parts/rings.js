// Draws a consensus view at one moment. The leader's cluster is the inner ring; the other clusters share the outer one.

import { byPlace } from '../node/ledger.js';
import { labels, rings as words } from '../words/en.js';
import { number } from '../words/format.js';
import { el } from './dom.js';

const [INNER, OUTER] = [82, 150];
/** Names are shown only if each validator has at least this much arc length. */
const LABEL_ROOM = 50;
const LABEL_CHARS = 9;
/** The gap between two clusters, as a fraction of the ring. */
const GAP = 0.02;

/** @type {(ms: number | null, now: number) => boolean} */
export const hasHappened = (ms, now) => ms !== null && ms <= now;

/** @param {string} validator */
const clusterOf = validator => validator.split('-')[0];

/** @type {(radius: number, turn: number) => string[]} */
const point = (radius, turn) =>
  [Math.sin, Math.cos].map((axis, at) => ((at ? -radius : radius) * axis(2 * Math.PI * turn)).toFixed(1));

/**
 * Draws a validator as a dot. The left half shows a NOTARIZE vote, the right half FINALIZE, and a cross NULLIFY.
 * @type {Part<[boolean[], number]>}
 */
export function dot([notarize, finalize, nullify], r) {
  const half = (sweep = 0) => `M0 ${-r}A${r} ${r} 0 0 ${sweep} 0 ${r}Z`;
  const cross = `M${-r / 2} ${-r / 2}l${r} ${r}m0 ${-r}l${-r} ${r}`;
  return [
    el(`circle.dot.${nullify ? 'nullify' : notarize || finalize ? 'heard' : ''}`, { r }),
    el(`path.votes.${nullify ? 'nullify' : ''}`, {
      d: [notarize && half(0), finalize && half(1), nullify && cross].filter(Boolean).join(''),
    }),
  ];
}

/** @type {Part<[Rest.View, number, string, NameOf]>} */
export function rings(view, now, stage, nameOf) {
  const all = Object.keys(view.votes).sort(byPlace);
  const inner = all.filter(validator => clusterOf(validator) === clusterOf(view.leader));
  const leader = inner.indexOf(view.leader);
  const outer = all.filter(validator => !inner.includes(validator));
  return [
    ring(view, now, outer, OUTER, nameOf),
    ring(view, now, [...inner.slice(leader), ...inner.slice(0, leader)], INNER, nameOf),
    el('text', { y: -24 }, view.block_num ? labels.block : labels.view),
    el('text.height', {}, number(view.block_num ?? view.view)),
    el('text.stage', { y: 24 }, stage),
  ];
}

/** @type {Part<[Rest.View, number, string[], number, NameOf]>} */
function ring(view, now, validators, radius, nameOf) {
  const closedAt = (radius === INNER ? view.certified_ms : null) ?? view.notarized_ms;
  const isFinal = hasHappened(view.final_ms, now);
  const isNullified = !isFinal && hasHappened(view.nullified_ms, now);
  const isClosed = isFinal || (!isNullified && hasHappened(closedAt, now));
  const clusters = [...new Set(validators.map(clusterOf))];
  const gap = clusters.length > 1 ? Math.min(GAP, 0.3 / clusters.length) : 0;
  const share = (1 - gap * clusters.length) / validators.length;
  const room = 2 * Math.PI * radius * share;
  const size = Math.min(12, 0.3 * room);
  const seats = validators.map((validator, at) => ({
    validator,
    turn: (at + (radius === OUTER ? 0.5 : 0)) * share + clusters.indexOf(clusterOf(validator)) * gap,
    votes: view.votes[validator].map(ms => hasHappened(ms, now)),
  }));
  const reach = Math.min(0.42 * share, 0.2);
  /** @param {typeof seats} part */
  const arcs = part =>
    part
      .map(({ turn }) => `M${point(radius, turn - reach)}A${radius} ${radius} 0 0 1 ${point(radius, turn + reach)}`)
      .join('');
  return el(
    `g.ring.${isFinal ? 'final' : isClosed ? 'closed' : 'open'}`,
    {},
    el('circle.line', { r: radius }),
    el('circle.split', { r: radius }),
    el('path.arcs', { d: arcs(seats.filter(seat => seat.votes[0] && !isClosed && !isNullified)) }),
    seats.map(({ validator, turn, votes }) => {
      const [x, y] = point(size + 18, turn);
      const isLeader = validator === view.leader;
      const name = nameOf(validator);
      const short = name.length > LABEL_CHARS ? `${name.slice(0, LABEL_CHARS - 1)}…` : name;
      const label =
        isLeader || room >= LABEL_ROOM
          ? el(isLeader ? 'text.stage' : 'text', { x, y }, short, isLeader && words.leads)
          : el('title', {}, name);
      const halo = view.arbitrators?.includes(validator) && el('circle.arbitrator', { r: 1.45 * size });
      return el('g', { transform: `translate(${point(radius, turn)})` }, halo, dot(votes, size), label);
    }),
  );
}
