import { COIN_ADDRESS, fromText } from '../client.js';
import { readAliases } from '../node/deeds.js';
import { valueAt } from '../node/ledger.js';
import { el } from '../parts/dom.js';
import { badge, href, idLink, longText, time } from '../parts/inline.js';
import { card, facts, form, loading } from '../parts/layout.js';
import { keyIds } from '../parts/money.js';
import { accountLink } from '../parts/parties.js';
import { families, labels, money as words, transferStatuses } from '../words/en.js';
import { callOf } from './orders.js';

/** How many accounts to search. Each takes a request. */
export const PAYERS = 20;
const ID_BYTES = 64;

/** @type {Part<[Visit, string]>} */
export const transferCard = (visit, account) =>
  card(
    families.dec.transfers,
    form({ name: 'id', value: visit.query.id }, id => visit.with({ id }), words.transfer),
    visit.query.id && loading(visit, content, account),
  );

/** @type {Loader<[string]>} */
async function content(visit, account) {
  const { data } = await visit.get(`dec/accounts/${account}/transfer`, { id: visit.query.id });
  const { status, pending, offer, execution, cancellation } = data;
  const order = (pending ?? execution ?? offer)?.order;
  const party = order?.to ?? undefined;
  const aliases = await readAliases(visit, [party]);
  return facts(
    [labels.status, [badge(status === 'done' ? 'good' : 'warn', status), ' ', transferStatuses[status]]],
    [words.pending, pending && event(pending, callOf(pending))],
    [words.offered, offer && event(offer)],
    // The execution of an offer only repeats its order and its approvals.
    offer
      ? [words.accepted, execution && event({ ...execution, order: null, approved_by: [] })]
      : [words.executed, execution && event(execution)],
    [labels.to, party && accountLink(party, aliases)],
    [words.until, order?.until_ms && time(order.until_ms)],
    [words.cancelled, cancellation && event(cancellation)],
    [words.free, data.once ? words.never : data.free_ms && time(data.free_ms)],
    [labels.address, idLink('value', data.address)],
  );
}

/** @type {Part<[TransferEvent, Content?]>} */
const event = (it, call) => [
  it.order && longText(it.order.text + (it.once ? families.dec.once : '')),
  call,
  !!it.approved_by?.length && el('div', {}, words.approvedBy, keyIds(it.approved_by)),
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
