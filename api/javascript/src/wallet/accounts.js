// The names in the family `dec`: accounts and transfer ids.

import { accountOfText, withChecksum } from '../core/addresses.js';
import { fromText } from '../core/codec/bytes.js';
import { PUBLIC_KEY, TEXT, checked } from '../forms.js';

export const ACCOUNT_NOT_FOUND = 120;

/**
 * The account of a public key, as `0x...`.
 * @type {(publicKey: string) => string}
 */
export const accountOf = publicKey => accountOfText(checked(publicKey, PUBLIC_KEY));

/**
 * A public key is refused as well: it has no checksum, and coins sent to a mistyped one are lost.
 * @type {(text: unknown) => string}
 */
export function checkedAccount(text) {
  const form = 'an account: 0x and 44 lower-case hex characters with a valid checksum; see accountOf';
  const account = checked(text, [/^0x[0-9a-f]{44}$/, form]);
  if (account !== withChecksum(account.slice(2, 42))) throw new TypeError(`expected ${form}`);
  return account;
}

/** @type {(text: string) => string} */
export function checkedTransferId(text) {
  if (text == null) {
    throw new TypeError('the transfer id is missing; take one from your own records, such as an invoice number');
  }
  return checkedLabel(text, 'a transfer id', 64);
}

/**
 * A transfer id or an idempotency key.
 * @type {(text: string, noun: string, mostBytes: number) => string}
 */
export function checkedLabel(text, noun, mostBytes) {
  const { length } = fromText(checked(text, TEXT));
  if (length < 1 || length > mostBytes) throw new RangeError(`${noun} must have 1 to ${mostBytes} bytes`);
  // Two ids that look the same would pay twice.
  if (text !== text.trim().normalize('NFC') || /(?! )[\p{C}\p{Z}]/u.test(text)) {
    throw new RangeError(`${noun} must be printable, in Unicode NFC, and without leading or trailing spaces`);
  }
  return text;
}

/** @type {(text: unknown) => string} */
export const checkedToken = text =>
  checked(text, [/^[A-Z0-9]{3,12}$/, "a token's id of 3 to 12 characters from A-Z 0-9"]);
