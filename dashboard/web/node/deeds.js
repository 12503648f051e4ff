// Reads what transactions did, and the aliases of accounts. The number of requests does not depend on their number.

import { attempt } from '../codec/guess.js';
import { describePayload, movementOf } from '../families/all.js';
import { eventsOf, outcomeOf } from '../families/outcome.js';

/** @type {(id: string) => string} */
const storageKey = id => `alias ${id}`;

/**
 * The ledger may have only the hash of an alias. Whoever has searched for its name sees it from then on.
 * @type {(id: string, name: string) => void}
 */
export const rememberAlias = (id, name) => void attempt(() => localStorage.setItem(storageKey(id), name));

/**
 * The known names of the accounts' aliases, oldest first.
 * @type {(visit: Visit, accounts: (string | undefined)[]) => Promise<Aliases>}
 */
export async function readAliases({ get }, accounts) {
  const account = [...new Set(accounts)].filter(Boolean).join();
  /** @type {Pick<Rest.Aliases, 'data' | 'truncated'>} */
  const { data, truncated } = account ? await get('dec/aliases', { account }) : { data: [], truncated: false };
  const aliases = Object.assign(new Map(), { truncated });
  for (const it of data) {
    const name = it.name ?? attempt(() => localStorage.getItem(storageKey(it.id)));
    if (name) aliases.set(it.account, [...(aliases.get(it.account) ?? []), name]);
  }
  return aliases;
}

/** @type {(transaction: Rest.Transaction, place: Pick<Rest.Outcome, 'time_ms' | 'events'>) => Deed} */
export function deedOf({ header, header_signature, payload }, { time_ms, events }) {
  const [family, signer] = [header.family_name, header.signer_public_key];
  const movement = movementOf({ family, signer, payload }, eventsOf(events));
  const [action, outcome] = [describePayload(family, payload), outcomeOf(eventsOf(events), movement.done)];
  const summary = outcome.tone === 'warn' ? `${outcome.label}: ${action}` : action;
  return {
    brief: action,
    ...movement,
    id: header_signature,
    time_ms,
    outcome,
    record: { id: header_signature, family, summary, signer, payload },
  };
}

/**
 * Takes at most a page of committed transactions, because their ids go into one URL.
 * @type {(visit: Visit, transactions: Rest.Transaction[]) => Promise<Deed[]>}
 */
export async function readDeeds({ get }, transactions) {
  if (!transactions.length) return [];
  /** @type {Rest.Outcomes} */
  const { data } = await get('outcomes', { id: transactions.map(it => it.header_signature).join() });
  return transactions.map((it, at) => deedOf(it, data[at]));
}

/** @type {(deeds: Movement[]) => (string | undefined)[]} */
export const accountsOf = deeds => deeds.flatMap(it => [it.from?.account, it.to?.account]);
