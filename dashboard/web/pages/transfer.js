import { COIN_ADDRESS, fromText } from '../client.js';
import { readAliases } from '../node/deeds.js';
import { valueAt } from '../node/ledger.js';
import { approvals, rejectionTable } from '../parts/approvals.js';
import { el } from '../parts/dom.js';
import { badge, href, idLink, link, longText, text, time } from '../parts/inline.js';
import { card, facts, form, loading, notice, page } from '../parts/layout.js';
import { keyIds } from '../parts/money.js';
import { accountLink } from '../parts/parties.js';
import { families, labels, rejectionNotices, transferStatuses, money as words } from '../words/en.js';
import { callOf } from './orders.js';

/** How many accounts to search. Each takes a request. */
export const PAYERS = 20;
const ID_BYTES = 64;

/** @type {Part<[Visit, string, string?]>} */
export const transferCard = (visit, account, title = families.dec.transfers) =>
  card(
    title,
    form({ name: 'id', value: visit.query.id }, id => visit.with({ id }), words.transfer),
    visit.query.id && loading(visit, content, account),
  );

/** The same card alone. The pools have transfer ids, but no account page. */
export const transfer = page(words.transfer, async visit => [
  card('', facts([labels.account, accountLink(visit.item, await readAliases(visit, [visit.item]), true)])),
  transferCard(visit, encodeURIComponent(visit.item), ''),
]);

/** @type {Loader<[string]>} */
async function content(visit, account) {
  const { data } = await visit.get(`dec/accounts/${account}/transfer`, { id: visit.query.id });
  const { status, pending, offer, execution, cancellation, rejected, rejections, run, signers } = data;
  const order = (pending ?? execution ?? offer)?.order ?? rejected;
  const executed = execution ?? run?.payment;
  const party = order?.to;
  const aliases = await readAliases(visit, [party]);
  const verdict = rejections.length > 0 && rejectionNotices[status];
  const details = facts(
    [
      labels.status,
      [
        badge(status === 'done' ? 'good' : 'warn', status),
        ' ',
        run && run.parts > 1 ? words.onlyThisPart : !verdict && transferStatuses[status],
      ],
    ],
    [words.run, run && link(href('run', account, { id: run.id, part: run.part }), text(run.text))],
    [words.pending, pending && event(pending, signers, callOf(pending))],
    [words.offered, offer && event(offer, signers)],
    // The execution of an offer only repeats its order and its approvals.
    offer
      ? [words.accepted, execution && event({ ...execution, order: null })]
      : [words.executed, executed && event(executed, pending ? [] : signers)],
    [words.rejectedOrder, rejected && longText(rejected.text)],
    [labels.to, party && accountLink(party, aliases)],
    [words.until, order?.until_ms && time(order.until_ms)],
    [words.cancelled, !verdict && cancellation && event(cancellation)],
    [words.free, data.once ? words.never : data.free_ms && time(data.free_ms)],
    [labels.address, idLink('value', data.address)],
  );
  return [verdict && notice(...verdict), rejections.length > 0 && rejectionTable(rejections), details];
}

/**
 * The node names the signers only of the newest order, so an earlier one shows its owners.
 * @type {Part<[TransferEvent, Signer[]?, Content?]>}
 */
const event = (it, signers, call) => [
  it.order && longText(it.order.text + (it.once ? families.dec.once : '')),
  call,
  signers?.length
    ? el('div.approvals', {}, words.approvedBy, approvals(signers))
    : signers && !!it.approved_by?.length && el('div', {}, words.approvedBy, keyIds(it.approved_by)),
  idLink('transaction', it.transaction_id),
  it.time_ms && [' ', time(it.time_ms)],
];

/** @type {Finder} */
export async function byTransfer(visit) {
  const { get, item: id } = visit;
  if (!id || fromText(id).length > ID_BYTES || !(await valueAt(visit, COIN_ADDRESS)).data) return [];
  const { data } = await get('dec/accounts', { limit: PAYERS });
  const found = await Promise.all(data.map(it => get(`dec/accounts/${it.account}/transfer`, { id })));
  return found
    .map(it => it.data)
    .filter(it => it.status !== 'free' || it.execution)
    .map(it => ({
      kind: words.transfer,
      label: `${it.account}: ${it.status}`,
      to: href('account', it.account, { id }),
    }));
}
