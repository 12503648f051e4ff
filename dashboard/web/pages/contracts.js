// The Contracts page: what the members have deployed. Commands and problems are a module's texts.

import { attempt } from '../codec/guess.js';
import { readSetting, readVoting } from '../node/ledger.js';
import { badge, href, id, link, text } from '../parts/inline.js';
import { card, command, commands, curl, dgt, facts, loading, note, notice, page } from '../parts/layout.js';
import { labels, ledger, contracts as words } from '../words/en.js';
import { fill, number } from '../words/format.js';

export const contracts = page(labels.contracts, async visit => {
  const { get } = visit;
  const [{ data }, containers] = await Promise.all([get('tx_families'), get('containers', { limit: 1000 })]);
  const { needed, proposals } = await readVoting(visit);
  const cards = data.flatMap(({ name, contract, commands }) => {
    const own = proposals.filter(it => it.setting === `dgt.contract.${name}`);
    const notices = own.map(it => loading(visit, pending, it, needed));
    return contract ? card(name, notices, details(contract, commands, containers)) : [];
  });
  if (!cards.length) return card('', note(words.none), command('dgt', 'contract', 'new', 'token'));
  return [cards, commands(curl('tx_families'), dgt('contract list'))];
});

/** @type {Loader<[Proposal, Voting['needed']]>} */
async function pending(visit, { setting, value, votes }, needed) {
  const old = await readSetting(visit, setting);
  const [before, after] = [old, value].map(it => attempt(() => JSON.parse(it)) ?? {});
  const changed = Object.keys({ ...before, ...after }).filter(it => `${before[it]}` !== `${after[it]}`);
  const tally = link(href('state'), fill(ledger.threshold, votes.filter(it => it.accepts).length, needed));
  return notice('warn', value ? fill(words.upgrade, changed.join(', ')) : words.removal, tally);
}

/** @type {Part<[Rest.DeployedContract, string[], Rest.ContainerList]>} */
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
