// Where the coin, accounts and containers are in the state.

import { toHex } from './codec/bytes.js';
import { keccak256 } from './proof/keccak.js';
import { sha256 } from './proof/sha2.js';

export const CONTAINER_NAMESPACE = '55621a';
export const DEC_NAMESPACE = 'c2939e';
export const SCOPE = 'did:notary:30563010:000000000';
export const COIN = '_DEC_EMISSION_KEY_';

/** @type {(text: string, digits: number) => string} */
export const shortHash = (text, digits) => toHex(sha256(text)).slice(0, digits);

/** @type {(name: string) => string} */
export const containerAddress = name => (CONTAINER_NAMESPACE + shortHash(name.toLowerCase(), 16)).padEnd(70, '0');

/** @type {(group: string, name: string, scope?: string) => string} */
export const decAddress = (group, name, scope = SCOPE) =>
  DEC_NAMESPACE + shortHash(group, 2) + shortHash(scope, 22) + shortHash(name, 40);

export const COIN_ADDRESS = decAddress('emissions', COIN);

/** Every payment needs two of these addresses, and they differ only in their last 40 digits. */
const ACCOUNTS = decAddress('accounts', '').slice(0, -40);

/** @type {(account: string) => string} */
export const accountAddress = account => ACCOUNTS + shortHash(account, 40);

/** @type {(hash: string) => string} */
export const withChecksum = hash => `0x${hash}${toHex(sha256(hash, sha256(hash))).slice(0, 4)}`;

/**
 * The id of a public key's account, or of an alias.
 * @type {(text: string) => string}
 */
export const accountOfText = text => withChecksum(toHex(keccak256(text)).slice(24));
