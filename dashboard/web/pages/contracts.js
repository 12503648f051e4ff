// The Contracts page: what the members have deployed. Commands and problems are a module's texts.

import { badge, href, id, link, text } from '../parts/inline.js';
import { card, command, commands, curl, dgt, facts, heading, loading, note } from '../parts/layout.js';
import { labels, contracts as words } from '../words/en.js';
import { fill, number } from '../words/format.js';

/** @type {Page} */
export const contracts = visit => [heading(labels.contracts), loading(visit, content)];

/** @type {Loader} */
async function content({ get }) {
  /** @type {[Rest.Families, Rest.ContainerList]} */
  const [{ data }, containers] = await Promise.all([get('tx_families'), get('containers', { limit: 1000 })]);
  const cards = data.flatMap(it => (it.contract ? card(it.name, details(it.contract, it.commands, containers)) : []));
  if (!cards.length) return card('', note(words.none), command('dgt', 'contract', 'new', 'token'));
  return [cards, commands(curl('tx_families'), dgt('contract list'))];
}

/** @type {(contract: Rest.DeployedContract, verbs: string[], containers: Rest.ContainerList) => Content} */
function details({ name, key, definition: it, module: { bytes, hash, problem } }, verbs, { data, paging }) {
  const state = it.paused ? badge('warn', words.paused) : !problem && badge('good', words.active);
  const calls = link(href('transactions', '', { family: name }), words.calls);
  const owned = data.flatMap(table => (table.owner === key ? table.name : [])).sort();
  const tables = owned.map(table => [link(href('container', table), text(table)), ' ']);
  if (paging.next) tables.push([link(href('containers'), words.moreTables)]);
  return facts(
    [labels.status, [state, ' ', problem && [badge('bad', words.invalid), ' ', text(problem, 300)], ' ', calls]],
    [words.versions, [text(it.versions.join(', '), 600), it.sabre && words.sabre]],
    [words.commands, verbs.length > 0 && text(verbs.join(', '), 600)],
    [words.tables, tables.length > 0 && tables],
    [words.writes, it.writes.length > 0 && it.writes.map(prefix => [link(href('state', prefix), prefix), ' '])],
    [words.callees, it.calls.join(', ')],
    [words.fuel, number(it.fuel)],
    [words.key, id(key)],
    [words.code, hash && [id(hash), fill(words.bytes, bytes ?? 0)]],
  );
}
