// The dec family: the coin, accounts and tokens.

import { Reader, toInteger, toText } from '../codec/bytes.js';
import { decodeCbor } from '../codec/cbor.js';
import { notation } from '../codec/guess.js';
import { Message } from '../codec/protobuf.js';
import { families as words } from '../words/en.js';
import { amount, fill } from '../words/format.js';
import { sentence, shortHash } from './common.js';

const namespace = 'c2939e';
const SCOPE = 'did:notary:30563010:000000000';
const COIN = '_DEC_EMISSION_KEY_';
/**
 * The tags of the record types that are decoded from protobuf field 6. The legacy client reads field 5 instead, where
 * their values are rounded or omitted.
 */
const [ACCOUNT, HOLD, TOKEN, HOLDING, ITEM] = [3, 6, 7, 8, 9];

/** @type {(group: string, name: string) => string} */
const address = (group, name) => namespace + shortHash(group, 2) + shortHash(SCOPE, 22) + shortHash(name, 40);

export const COIN_ADDRESS = address('emissions', COIN);

/** @type {(account: string) => string} */
export const accountAddress = account => address('accounts', account);

/** @type {(text: string) => boolean} */
export const isAccount = text => /^0x[0-9a-f]{44}$/.test(text);

/** @type {(item: any) => any} */
const asMap = item => (item instanceof Uint8Array ? decodeCbor(item) : item);

/**
 * The legacy client nests some fields under a `payload` key, up to two levels deep. This flattens one level.
 * @type {(map: any) => any}
 */
const unwrap = ({ payload, ...rest }) => ({ ...rest, ...asMap(payload) });

/** @type {(units: bigint, decimals: number) => string} */
function fromUnits(units, decimals) {
  const scale = 10n ** BigInt(decimals);
  return amount(`${units / scale}.${`${units % scale}`.padStart(decimals, '0')}`);
}

/**
 * Describes a Borsh-encoded record, reading only its first fields.
 * @type {(reader: Reader) => string | undefined}
 */
function describeRecord(reader) {
  const integer = (length = 8) => toInteger(reader.take(length).slice().reverse());
  const label = () => toText(reader.take(Number(integer(4))));
  const account = () => `0x${reader.hex(22)}`;
  const tokenDecimals = () => (reader.flag() ? 0 : reader.number(1));
  switch (reader.number(1)) {
    case ACCOUNT:
      account();
      return fromUnits(integer(), reader.number(1));
    case HOLD:
      label();
      return fill(words.dec.hold, account(), account());
    case TOKEN: {
      const [, issuer, decimals, , supply] = [label(), account(), tokenDecimals(), integer(), integer()];
      return fill(words.dec.token, fromUnits(supply, decimals), issuer);
    }
    case HOLDING: {
      const [holder, , decimals, units] = [account(), label(), tokenDecimals(), integer()];
      return fill(words.dec.holding, holder, fromUnits(units, decimals));
    }
    case ITEM: {
      const [token, , isHeld] = [label(), label(), reader.flag()];
      return isHeld ? fill(words.dec.item, token, account()) : fill(words.dec.burnt, token);
    }
  }
}

/** @type {Family} */
export const dec = {
  names: ['dec'],
  payload(bytes) {
    const {
      Verb,
      Name: [name],
      To,
      Value,
    } = asMap(decodeCbor(bytes).val);
    const value = unwrap(unwrap(asMap(Value)));
    const fields = Verb === 'faucet' ? value : asMap(value[Verb] ?? value[Verb.replace('token_', '')]);
    const { val, ...rest } = fields;
    const subject = name !== COIN && sentence('{0}', name);
    const action = [
      Verb.replace('_', ' '),
      val !== undefined && sentence('{0}', `${val}`),
      ['send', 'pay'].includes(Verb) ? fill(words.dec.from, subject || words.dec.pool) : subject,
      To?.[0] && sentence(words.dec.to, To[0][0]),
    ];
    const details = Object.entries(rest).map(([key, it]) => `${sentence('{0}', key)} ${notation(it)}`);
    return [action.filter(Boolean).join(' '), ...details].join(', ');
  },
  state: {
    namespace,
    title: words.dec.title,
    entries: bytes =>
      Object.entries(decodeCbor(bytes)).map(([name, encoded]) => {
        const info = new Message(encoded);
        return [name, describeRecord(new Reader(info.bytes(6))) ?? notation(decodeCbor(info.bytes(5)))];
      }),
    addresses: name => (isAccount(name) ? ['accounts', 'aliases', 'targets'] : ['tokens']).map(it => address(it, name)),
  },
};
