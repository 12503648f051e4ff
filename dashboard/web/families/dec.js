// The dec family: the coin, accounts and tokens.

import { DEC_NAMESPACE, Message, Reader, decAddress, decodeCbor, toInteger, toText } from '../client.js';
import { notation } from '../codec/guess.js';
import { families as words } from '../words/en.js';
import { amount, fill } from '../words/format.js';
import { commandFields, commandMovement, describeCommand } from './dec-command.js';

/**
 * The tags of the record types that are decoded from protobuf field 6. The legacy client reads field 5 instead, where
 * their values are rounded or omitted.
 */
const [ACCOUNT, ALIAS, HOLD, TOKEN, HOLDING, ITEM] = [3, 4, 6, 7, 8, 9];

/** @param {string} id */
export const aliasAddress = id => decAddress('aliases', id);

/** @param {string} text */
export const isAccount = text => /^0x[0-9a-f]{44}$/.test(text);

/** @type {(units: bigint, decimals: number) => string} */
export function toDecimal(units, decimals) {
  const scale = 10n ** BigInt(decimals);
  return `${units / scale}.${`${units % scale}`.padStart(decimals, '0')}`;
}

/** @type {typeof toDecimal} */
const fromUnits = (units, decimals) => amount(toDecimal(units, decimals));

/** @param {Reader} reader */
export function borsh(reader) {
  const integer = (length = 8) => toInteger(reader.take(length).slice().reverse());
  const label = () => toText(reader.take(Number(integer(4))));
  const account = () => `0x${reader.hex(22)}`;
  return { integer, label, account };
}

/**
 * Describes a Borsh-encoded record, reading only its first fields.
 * @param {Reader} reader
 */
function describeRecord(reader) {
  const { integer, label, account } = borsh(reader);
  const tokenDecimals = () => (reader.flag() ? 0 : reader.number(1));
  switch (reader.number(1)) {
    case ACCOUNT:
      account();
      return fromUnits(integer(), reader.number(1));
    case ALIAS:
      account();
      return reader.flag() ? fill(words.dec.alias, account()) : words.dec.disabled;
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
  payload: (_, bytes) => describeCommand(bytes),
  fields: commandFields,
  movement: commandMovement,
  collectsVotes: true,
  state: {
    namespace: DEC_NAMESPACE,
    title: words.dec.title,
    hasKeys: true,
    entries: bytes =>
      Object.entries(decodeCbor(bytes)).map(([name, encoded]) => {
        const info = new Message(encoded);
        return [name, describeRecord(new Reader(info.bytes(6))) ?? notation(decodeCbor(info.bytes(5)))];
      }),
    addresses: name =>
      (isAccount(name) ? ['accounts', 'aliases', 'targets'] : ['tokens']).map(it => decAddress(it, name)),
  },
};
