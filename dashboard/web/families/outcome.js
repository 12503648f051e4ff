// What a committed transaction did, according to the events of its receipt. An approval is committed like a payment,
// so neither its payload nor its status shows that nobody was paid.

import { outcomes as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { doneBy } from './dec-command.js';
import { VOTE } from './settings.js';

/** @type {(events: Rest.Receipt['events']) => ReceiptEvent[]} */
export const eventsOf = events =>
  events.map(({ event_type = '', attributes }) => ({
    type: event_type,
    values: Object.fromEntries(attributes.map(({ key = '', value = '' }) => [key, value])),
  }));

/** @type {Outcome} */
export const REJECTED = { tone: 'bad', label: words.rejected };
/** @type {Outcome} */
export const UNPROVEN = { tone: 'warn', label: words.unproven };

/** @type {(done: Done) => Outcome} */
export const completed = done => ({ tone: done === 'paid' ? 'good' : 'plain', label: words[done] });

/**
 * `done` is what the payload asks for, if the payload is known.
 * @type {(events: ReceiptEvent[], done?: Done) => Outcome}
 */
export function outcomeOf(events, done = undefined) {
  const find = (/** @type {string} */ type) => events.find(it => it.type === type)?.values;
  // A contract can both approve one payment and make another.
  const tally = !find('dec/balance') && find('dec/approval');
  if (tally) return { tone: 'warn', label: fill(words.approval, tally.approvals, tally.needed, words[done ?? 'paid']) };
  if (find('topology/agreed')) return { tone: 'plain', label: words.agreed };
  const updated = events.flatMap(it => (it.type === 'settings/update' ? it.values.updated : []));
  if (updated.length && updated.every(key => key === `${VOTE}proposals`)) return { tone: 'warn', label: words.counted };
  return completed(done ?? doneBy(find('dec/balance')?.verb ?? ''));
}
