// The dec family: the coin, accounts and tokens.

import { Reader, toHex, toInteger, toText } from '../codec/bytes.js';
import { decodeCbor } from '../codec/cbor.js';
import { notation } from '../codec/guess.js';
import { Message } from '../codec/protobuf.js';
import { keccak256 } from '../proof/keccak.js';
import { sha256 } from '../proof/sha2.js';
import { families as words } from '../words/en.js';
import { amount, fill } from '../words/format.js';
import { shortHash } from './common.js';
import { COIN, commandFields, commandMovement, describeCommand } from './dec-command.js';

const namespace = 'c2939e';
const SCOPE = 'did:notary:30563010:000000000';
/**
 * The tags of the record types that are decoded from protobuf field 6. The legacy client reads field 5 instead, where
 * their values are rounded or omitted.
 */
const [ACCOUNT, ALIAS, HOLD, TOKEN, HOLDING, ITEM] = [3, 4, 6, 7, 8, 9];

/** @type {(group: string, name: string) => string} */
const address = (group, name) => namespace + shortHash(group, 2) + shortHash(SCOPE, 22) + shortHash(name, 40);

export const COIN_ADDRESS = address('emissions', COIN);

/** @type {(account: string) => string} */
export const accountAddress = account => address('accounts', account);

/** @type {(id: string) => string} */
export const aliasAddress = id => address('aliases', id);

/**
 * The id of a public key's account, or of an alias.
 * @type {(text: string) => string}
 */
export function accountOf(text) {
  const hash = toHex(keccak256(text)).slice(24);
  return `0x${hash}${toHex(sha256(hash, sha256(hash))).slice(0, 4)}`;
}

/** @type {(text: string) => boolean} */
export const isAccount = text => /^0x[0-9a-f]{44}$/.test(text);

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
  payload: describeCommand,
  fields: commandFields,
  movement: (bytes, signer, events) => commandMovement(bytes, () => accountOf(signer.toLowerCase()), events),
  collectsVotes: true,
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
