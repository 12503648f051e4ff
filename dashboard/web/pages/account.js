// The Account page: balance, owners, payments, holds and tokens.

import { accountAddress } from '../client.js';
import { describeState } from '../families/all.js';
import { isAccount } from '../families/dec.js';
import { briefly, doneBy } from '../families/dec-command.js';
import { completed } from '../families/outcome.js';
import { readAliases } from '../node/deeds.js';
import { deedList } from '../parts/deeds.js';
import { badge, href, id, idLink, link, text, time } from '../parts/inline.js';
import { baseNote, card, commands, curl, dgt, facts, heading, loading, note } from '../parts/layout.js';
import { accountLink, aliasTag } from '../parts/parties.js';
import { ROWS, list, pager, records } from '../parts/table.js';
import { checks, labels, money as words } from '../words/en.js';
import { amount, fill } from '../words/format.js';
import { checkBar } from './check-bar.js';

/** @type {(account: Rest.AccountSummary) => Content} */
export const accountState = ({ frozen, on }) =>
  frozen ? badge('bad', words.frozen) : on ? badge('good', words.on) : badge('plain', words.off);

/** @type {(signers: Rest.Signers) => Content} */
export const signers = ({ needed, members }) => [
  fill(words.signers, needed, members.length),
  members.map(it => [' ', id(it)]),
];

/** @type {Page} */
export const account = visit => [heading(labels.account), loading(visit, content)];

/** @type {Loader} */
async function content(visit) {
  const [path, address] = [`dec/accounts/${encodeURIComponent(visit.item)}`, accountAddress(visit.item)];
  /** @type {Rest.AccountAnswer} */
  const { data, head } = await visit.get(path);
  const aliases = await readAliases(visit, [visit.item, ...data.holds.slice(0, ROWS).map(it => it.payee)]);
  const details = facts(
    [words.balance, amount(data.balance)],
    [labels.account, id(visit.item)],
    [words.aliases, aliases.get(visit.item)?.map(name => [aliasTag(name), ' '])],
    [labels.status, accountState(data)],
    [words.owners, signers(data.owners)],
    [words.limit, data.limit !== '0' && amount(data.limit)],
    [words.period, data.spend_period > 0 && fill(words.seconds, data.spend_period)],
    [labels.address, idLink('value', address)],
  );
  const history = loading(visit, () => payments(visit, path, head));
  return [
    checkBar(visit, checks.balance, {
      path: `state/${address}?proof=true&head=${head}`,
      shown: [head, undefined, address, amount(data.balance)],
      proven: ({ header, transactionId, values: [it] = [] }) => [
        header.id,
        transactionId,
        it?.address,
        it && describeState(it).value,
      ],
    }),
    card(labels.details, details),
    card(words.payments, history),
    data.holds.length > 0 && card(words.holds, holds(data, aliases)),
    data.tokens.length > 0 && card(words.tokens, tokens(data)),
    data.truncated && note(words.truncated),
    commands(curl(path), dgt('dec account show', visit.item), dgt('dec history -F csv', visit.item)),
  ];
}

/** @type {(visit: Visit, path: string, head: string) => Promise<Content>} */
async function payments(visit, path, head) {
  /** @type {Rest.BalanceChangeList} */
  const { data, paging } = await visit.get(`${path}/history`, { head, start: visit.query.start, limit: ROWS });
  const deeds = data.map(it => {
    const [own, other] = [{ account: visit.item }, isAccount(it.with) ? { account: it.with } : { pool: it.with }];
    const [from, to] = it.change.startsWith('-') ? [own, other] : [other, own];
    const [outcome, brief] = [completed(doneBy(it.verb)), briefly(it.verb, it.tid)];
    return { id: it.transaction_id, time_ms: it.time_ms, from, to, amount: it.change, outcome, brief, record: it };
  });
  const changes = await deedList(visit, deeds, pager(visit, paging.next_position), [
    [words.balance, it => amount(it.record.balance), 'number.side'],
  ]);
  return [changes, baseNote(paging)];
}

/** @type {(account: Rest.Account, aliases: Aliases) => Content} */
const holds = (account, aliases) =>
  records(account.holds, [
    [labels.name, it => text(it.name)],
    [labels.amount, it => amount(it.amount), 'number'],
    [labels.to, it => accountLink(it.payee, aliases)],
    [words.until, it => time(it.until_ms)],
  ]);

/** @type {(account: Rest.Account) => Content} */
const tokens = account =>
  list(account.tokens, [
    [labels.name, it => link(href('search', it.token), it.token)],
    [labels.amount, it => amount(it.amount), 'number'],
  ]);
