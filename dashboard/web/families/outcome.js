// What a committed transaction did, according to the events of its receipt. An approval is committed like a payment,
// so neither its payload nor its status shows that nobody was paid.

import { closings, outcomes as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { isAccount } from './dec.js';
import { doneBy } from './dec-command.js';
import { VOTE } from './settings.js';

/** @param {Rest.Receipt['events']} events */
export const eventsOf = events =>
  events.map(({ event_type = '', attributes }) => ({
    type: event_type,
    values: Object.fromEntries(attributes.map(({ key = '', value = '' }) => [key, value])),
  }));

/** @param {ReceiptEvent} event */
const isMove = ({ type }) => type === 'dec/balance' || type === 'dec/holding';

/**
 * A payment has an event for each of its accounts, but a hold or the burning of tokens only for the giver's.
 * @type {(events: ReceiptEvent[]) => Movement[]}
 */
export const paymentsOf = events =>
  events.filter(isMove).flatMap(({ values: it }) => {
    if (it.change.startsWith('-') && !['hold', 'token_burn'].includes(it.verb)) return [];
    return { ...partiesOf(it), amount: it.change.replace('-', ''), unit: it.token, done: doneBy(it.verb) };
  });

/** @type {(change: Record<string, any>) => Movement} */
export function partiesOf(it) {
  const [own, other] = [{ account: it.account }, isAccount(it.with) ? { account: it.with } : { pool: it.with }];
  return it.change.startsWith('-') ? { from: own, to: other } : { from: other, to: own };
}

/** @type {Outcome} */
export const REJECTED = { tone: 'bad', label: words.rejected };
/** @type {Outcome} */
export const UNPROVEN = { tone: 'warn', label: words.unproven };

/** @type {(done?: Done) => Outcome} */
export const completed = (done = 'done') => ({ tone: done === 'paid' ? 'good' : 'plain', label: words[done] });

/**
 * `done` is what the payload asks for, if the payload is known.
 * @type {(events: ReceiptEvent[], done?: Done) => Outcome}
 */
export function outcomeOf(events, done) {
  /** @type {(type: string) => ReceiptEvent['values'] | undefined} */
  const find = type => events.find(it => it.type === type)?.values;
  const moved = events.filter(isMove).at(-1)?.values;
  // A contract can both approve one payment and make another.
  const tally = !moved && find('dec/approval');
  if (tally) return { tone: 'warn', label: fill(words.approval, tally.approvals, tally.needed, words[done ?? 'paid']) };
  const rejection = find('dec/rejection')?.status;
  if (rejection) return { tone: rejection === 'pending' ? 'warn' : 'plain', label: closings[rejection] };
  if (!moved && (done ?? find('dec/offer')?.status) === 'offered') return { tone: 'warn', label: words.open };
  if (find('dec/claim')?.status === 'pending') return { tone: 'warn', label: words.claimed };
  if (find('topology/agreed')) return { tone: 'plain', label: words.agreed };
  const updated = events.flatMap(it => (it.type === 'settings/update' ? it.values.updated : []));
  if (updated.length && updated.every(key => key === `${VOTE}proposals`)) return { tone: 'warn', label: words.counted };
  return completed(done ?? doneBy(moved?.verb ?? ''));
}
