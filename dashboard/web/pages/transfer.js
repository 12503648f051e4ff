import { COIN_ADDRESS, fromText } from '../client.js';
import { valueAt } from '../node/ledger.js';
import { badge, href, idLink, link, longText, text, time } from '../parts/inline.js';
import { card, facts, form, loading } from '../parts/layout.js';
import { keyId } from '../parts/names.js';
import { records } from '../parts/table.js';
import { families, labels, money as words, transferStatuses } from '../words/en.js';
import { fill } from '../words/format.js';

/** How many accounts to search. Each takes a request. */
export const PAYERS = 20;
const ID_BYTES = 64;

/** @type {Part<[Visit, Rest.Account]>} */
export const transferCard = (visit, { account, owners, pending = [] }) =>
  card(
    families.dec.transfers,
    form({ name: 'id', value: visit.query.id }, id => visit.with({ id }), words.transfer),
    visit.query.id && loading(visit, content, account),
    pending.length > 0 &&
      records(pending, [
        [words.pending, it => link(visit.with({ id: it.id }), text(it.id))],
        [labels.status, it => fill(words.approvals, it.approved_by.length, owners.needed)],
        [labels.signer, it => it.approved_by.map(key => [keyId(key), ' '])],
        [words.until, it => time(it.lapses_ms)],
      ]),
  );

/** @type {Loader<[string]>} */
async function content(visit, account) {
  const { data } = await visit.get(`dec/accounts/${account}/transfer`, { id: visit.query.id });
  const { status, pending, execution, cancellation } = data;
  return facts(
    [labels.status, [badge(status === 'done' ? 'good' : 'warn', status), ' ', transferStatuses[status]]],
    [words.pending, pending && event(pending)],
    [words.executed, execution && event(execution)],
    [words.cancelled, cancellation && event(cancellation)],
    [words.free, data.once ? words.never : data.free_ms && time(data.free_ms)],
    [labels.address, idLink('value', data.address)],
  );
}

/** @type {Part<[TransferEvent]>} */
const event = it => [
  it.order && longText(it.order.text + (it.once ? families.dec.once : '')),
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
