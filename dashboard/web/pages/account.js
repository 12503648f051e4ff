// The Account page: balance, owners, payments, holds and tokens.

import { accountAddress } from '../client.js';
import { describeState } from '../families/all.js';
import { briefly, doneBy } from '../families/dec-command.js';
import { completed, partiesOf } from '../families/outcome.js';
import { readAliases } from '../node/deeds.js';
import { deedList } from '../parts/deeds.js';
import { badge, href, id, idLink, link, text, time } from '../parts/inline.js';
import { baseNote, card, commands, curl, dgt, facts, loading, note, page } from '../parts/layout.js';
import { keyId, keyText } from '../parts/names.js';
import { accountLink, aliasTag } from '../parts/parties.js';
import { ROWS, list, pager, records } from '../parts/table.js';
import { checks, labels, money as words } from '../words/en.js';
import { amount, fill } from '../words/format.js';
import { checkBar } from './check-bar.js';
import { transferCard } from './transfer.js';

/** @type {Part<[Rest.AccountSummary]>} */
export const accountState = ({ frozen, on }) =>
  frozen ? badge('bad', words.frozen) : on ? badge('good', words.on) : badge('plain', words.off);

/** @type {Part<[Rest.Signers]>} */
export const signers = ({ needed, members }) => [
  fill(words.signers, needed, members.length),
  members.map(it => [' ', keyId(it)]),
];

export const account = page(labels.account, async visit => {
  const [path, address] = [`dec/accounts/${encodeURIComponent(visit.item)}`, accountAddress(visit.item)];
  /** @type {Rest.AccountAnswer} */
  const { data, head } = await visit.get(path);
  const aliases = await readAliases(visit, [visit.item, ...data.holds.slice(0, ROWS).map(it => it.payee)]);
  const details = facts(
    [words.balance, amount(data.balance)],
    [labels.account, [keyText(visit.item, undefined, true), ' ', id(visit.item)]],
    [words.aliases, aliases.get(visit.item)?.map(name => [aliasTag(name), ' '])],
    [labels.status, accountState(data)],
    [words.owners, signers(data.owners)],
    [words.limit, data.limit !== '0' && amount(data.limit)],
    [words.period, data.spend_period > 0 && fill(words.seconds, data.spend_period)],
    [labels.address, idLink('value', address)],
  );
  const history = loading(visit, payments, path, head);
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
    transferCard(visit, data),
    card(words.payments, history),
    data.holds.length > 0 && card(words.holds, holds(data, aliases)),
    data.tokens.length > 0 && card(words.tokens, tokens(data)),
    data.truncated && note(words.truncated),
    commands(curl(path), dgt('dec account show', visit.item), dgt('dec history -F csv', visit.item)),
  ];
});

/** @type {Loader<[string, string]>} */
async function payments(visit, path, head) {
  /** @type {Rest.BalanceChangeList} */
  const { data, paging } = await visit.get(`${path}/history`, { head, start: visit.query.start, limit: ROWS });
  const deeds = data.map(it => {
    const parties = partiesOf({ ...it, account: visit.item });
    const [outcome, brief] = [completed(doneBy(it.verb)), briefly(it.verb, it.tid)];
    const deed = { id: it.transaction_id, time_ms: it.time_ms, ...parties, amount: it.change, outcome, brief };
    // The id of a release or refund may be the arbiter's.
    const payer = ['send', 'pay', 'hold'].includes(it.verb) && it.tid ? parties.from?.account : undefined;
    return { ...deed, href: payer && href('account', payer, { id: it.tid }), record: it };
  });
  const changes = await deedList(visit, deeds, pager(visit, paging.next_position), [
    [words.balance, it => amount(it.record.balance), 'number.side'],
  ]);
  return [changes, baseNote(paging)];
}

/** @type {Part<[Rest.Account, Aliases]>} */
const holds = (account, aliases) =>
  records(account.holds, [
    [labels.name, it => text(it.name)],
    [labels.amount, it => amount(it.amount), 'number'],
    [labels.to, it => accountLink(it.payee, aliases)],
    [words.until, it => time(it.until_ms)],
  ]);

/** @type {Part<[Rest.Account]>} */
const tokens = account =>
  list(account.tokens, [
    [labels.name, it => link(href('search', it.token), it.token)],
    [labels.amount, it => amount(it.amount), 'number'],
  ]);
