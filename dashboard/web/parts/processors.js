// The families whose rules run in transaction processors. Names, versions and causes may be a processor's texts.

import { labels, network, processors as words } from '../words/en.js';
import { duration, fill, number } from '../words/format.js';
import { el } from './dom.js';
import { badge, text, visible } from './inline.js';
import { card, note, notice } from './layout.js';
import { ROWS, table } from './table.js';

/** @type {Record<string, Tone>} */
const TONES = { serving: 'good', resting: 'warn', unserved: 'bad', outvoted: 'bad', not_enabled: 'warn' };

/** @type {Part<[NodeStatus]>} */
export function unservedNotice({ processors = [], has_component_port }) {
  const names = processors.filter(it => it.state === 'unserved').map(it => visible(it.name));
  const fix = has_component_port ? words.start : words.closed;
  return names.length > 0 && notice('bad', fill(words.unserved, names.join(', ')), fix);
}

/** @type {Part<[NodeStatus]>} */
export function processorCard({ processors = [], time_ms }) {
  if (processors.length === 0) return null;
  // Enabled families come first, so that no number of registrations hides them.
  const rows = processors.filter(it => it.enabled).concat(processors.filter(it => !it.enabled));
  return card(
    words.title,
    table(rows.slice(0, ROWS), [
      [labels.family, it => text(it.name, 63)],
      [labels.state, it => badge(TONES[it.state] ?? 'plain', words.states[it.state])],
      [words.enabled, it => text(it.enabled?.versions.join(', ') ?? '–')],
      [words.writes, it => text(it.enabled?.writes.join(', ') ?? '–')],
      [words.registered, it => text(it.registered.map(registration).join(', ') || '–')],
      [words.waiting, it => number(it.waiting_batches), 'number'],
      [words.dropped, it => number(it.dropped_batches), 'number'],
      [words.lastFailure, it => failure(it, time_ms)],
    ]),
    rows.length > ROWS && note(words.more),
  );
}

/** @type {(registered: Registration) => string} */
const registration = ({ version, connections, is_answering }) =>
  is_answering ? (connections > 1 ? `${version} ×${connections}` : version) : fill(words.silent, version);

/** @type {Part<[ProcessorFamily, string]>} */
function failure({ last_failure }, nowMs) {
  if (!last_failure) return '–';
  const age = duration(Math.max(1000, Number(nowMs) - Number(last_failure.time_ms)));
  return [fill(network.ago, age), el('small.trouble', {}, text(last_failure.cause, 300))];
}
