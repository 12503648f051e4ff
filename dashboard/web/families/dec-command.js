// The payloads of the dec family: what a command asks for. Only its receipt says whether that was done.

import { COIN, accountOfText, decodeCbor } from '../client.js';
import { attempt, isMap, notation } from '../codec/guess.js';
import { decVerbs, families } from '../words/en.js';
import { fill } from '../words/format.js';
import { sentence } from './common.js';

const words = families.dec;

/** @param {any} item */
const asMap = item => (item instanceof Uint8Array ? decodeCbor(item) : item);

/**
 * The legacy client nests some fields under a `payload` key, up to two levels deep. This flattens one level.
 * @type {(map: any) => any}
 */
const unwrap = ({ payload, ...rest }) => ({ ...rest, ...asMap(payload) });

/** @param {Bytes} bytes */
function decode(bytes) {
  const { Verb: verb, Name, To, Value } = asMap(decodeCbor(bytes).val);
  const value = unwrap(unwrap(asMap(Value)));
  const fields = verb === 'faucet' ? value : asMap(value[verb] ?? value[verb.replace('token_', '')]);
  return { verb, name: Name[0], to: To?.[0]?.[0], fields };
}

/**
 * Decodes the byte strings that contain maps.
 * @type {(item: any, depth: number) => any}
 */
function expand(item, depth) {
  const map = attempt(() => asMap(item));
  if (!depth || !isMap(map)) return item;
  return Object.fromEntries(Object.entries(map).map(([key, it]) => [key, expand(it, depth - 1)]));
}

/** @param {Bytes} bytes */
export function commandFields(bytes) {
  const { val, ...rest } = expand(bytes, 8);
  // `rest` is kept apart: the node ignores it, so it must not pass for a part of the command.
  return { ...val, ignored: Object.keys(rest).length ? rest : undefined };
}

/** @param {Bytes} bytes */
export function describeCommand(bytes) {
  const { verb, name, to, fields } = decode(bytes);
  const { val, ...rest } = fields;
  const subject = name !== COIN && sentence('{0}', name);
  const action = [
    verb.replace('_', ' '),
    val !== undefined && sentence('{0}', `${val}`),
    ['send', 'pay'].includes(verb) ? fill(words.from, subject || words.pool) : subject,
    to && sentence(words.to, to),
  ];
  const details = Object.entries(rest).map(([key, it]) => `${sentence('{0}', key)} ${notation(it)}`);
  return [action.filter(Boolean).join(' '), ...details].join(', ');
}

/** @type {Record<string, Done>} */
const DONE = { send: 'paid', pay: 'paid', faucet: 'paid', release: 'paid', hold: 'held', refund: 'refunded' };

/** @type {(verb: string) => Done} */
export const doneBy = verb => (['token_transfer', 'accept'].includes(verb) ? 'paid' : (DONE[verb] ?? 'done'));

/**
 * Whether it is the name of a hold that only one call of a contract can take.
 * @param {string | null} name
 */
export const isForCall = name => /^call-[0-9a-f]{56}$/.test(`${name}`);

/** @type {(verb: string, tid: string | null | undefined, subject?: string | null) => string} */
export const briefly = (verb, tid, subject) =>
  (decVerbs[verb] ?? verb.replace('_', ' ')) +
  (subject ? sentence(isForCall(subject) ? words.forCall : ' {0}', subject) : '') +
  (tid ? sentence(words.tid, tid) : '');

/** @type {MovementDecoder} */
export function commandMovement(bytes, signer, events) {
  const { verb, name, to, fields } = decode(bytes);
  const isToken = verb.startsWith('token_');
  const isOwn = ['send', 'pay', 'cancel', 'account', 'opts'].includes(verb) && name !== COIN;
  /** @param {string} [account] */
  const party = account => (account ? { account } : undefined);
  const actor = () => party(isOwn ? name : (fields.by ?? accountOfText(signer.toLowerCase())));
  const payment = () => [name === COIN ? { pool: fields.pool ?? 'foundation' } : actor(), party(to), fields.val];
  /** @type {Record<string, () => any[]>} */
  const ways = {
    send: payment,
    pay: payment,
    faucet: () => [{ pool: 'sale' }, party(name), fields.val],
    burn: () => [{ pool: 'foundation' }, undefined, fields.supply_total],
    hold: () => [actor(), party(to), fields.val],
    release: () => [party(fields.payer), party(to)],
    refund: () => [party(to), party(fields.payer)],
    token_mint: () => [actor(), party(to), fields.val ?? 1],
    token_transfer: () => [actor(), party(to), fields.val ?? 1],
    token_burn: () => [actor(), undefined, fields.val ?? 1],
    alias: () => [actor(), party(fields.disable ? undefined : fields.addr)],
    govern: () => [actor(), party(name)],
  };
  const [from, receiver, asked] = ways[verb]?.() ?? [actor()];
  const moved = events.find(it => it.type === 'dec/balance')?.values.change.replace('-', '');
  const item = verb !== 'token_define' && fields.item;
  const subject = isToken ? item || name : ['hold', 'release', 'refund'].includes(verb) ? name : undefined;
  return {
    from,
    to: receiver,
    amount: moved ?? asked?.toString(),
    unit: isToken ? name : undefined,
    done: doneBy(verb),
    brief: briefly(verb === 'alias' && fields.disable ? 'disable' : verb, fields.tid, subject),
  };
}
