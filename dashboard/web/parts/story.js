// Describes a view as a sequence of steps, and selects the moments that the slow-motion player shows.

import { rings as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { visible } from './inline.js';

/**
 * Looks up the names of a view's validators. In another epoch, others may have held the places, so these stay places.
 * @type {(view: Rest.View, committee: Committee) => NameOf}
 */
export function namesIn(view, { epoch, validators }) {
  return place => visible(validators.find(it => it.validator === place && view.epoch === epoch)?.name ?? place);
}

/** @type {(view: Rest.View, nameOf?: NameOf) => Step[]} */
export function stepsOf(view, nameOf = String) {
  const silent = Object.keys(view.votes).filter(validator => view.votes[validator].every(ms => ms === null));
  const silentNames = silent.map(nameOf).join(', ');
  /** @type {(ms: number | null, texts: string[]) => Step} */
  const step = (ms, [stage, sentence]) => ({
    ms,
    stage,
    sentence: fill(sentence, nameOf(view.leader), BigInt(view.block_num ?? 0), silentNames || words.nobody),
  });
  const reached = [
    step(0, view.block_num ? words.proposed : words.notProposed),
    step(view.certified_ms, words.certified),
    step(view.notarized_ms, words.notarized),
    step(view.nullified_ms, words.nullified),
    step(view.final_ms, words.final),
  ].filter(({ ms }) => ms !== null);
  return ['FINAL', 'NULLIFIED'].includes(view.outcome) ? reached : [...reached, step(null, words.undecided)];
}

/**
 * Returns three playback times per step, so that the votes appear gradually. In real time, most would appear at once.
 * @param {Rest.View} view
 */
export function momentsOf(view) {
  const [votes, ends] = [Object.values(view.votes).flat(), stepsOf(view).map(step => step.ms)].map(times =>
    times.flatMap(ms => ms ?? []).sort((a, b) => a - b),
  );
  const moments = ends.flatMap((end, at) => {
    const arrivals = votes.filter(ms => ms > ends[at - 1] && ms < end);
    return [...[1, 2].map(third => arrivals[Math.ceil((third * arrivals.length) / 3) - 1] ?? ends[at - 1] ?? 0), end];
  });
  return [...moments.slice(1), Infinity];
}
