// Helpers shared by several families' decoders.

import { decodeCbor, sha512, shortHash, toHex } from '../client.js';
import { fill } from '../words/format.js';

/**
 * Fills a template. Any string that is not a single word is quoted, so that it cannot be mistaken for template text.
 * @type {(template: string, ...values: any[]) => string}
 */
export const sentence = (template, ...values) =>
  fill(
    template,
    ...values.map(it => (typeof it !== 'string' || /^[\p{L}\p{N}_.-]+$/u.test(it) ? it : JSON.stringify(it))),
  );

/** @type {(namespace: string, name: string) => string} */
export const namedAddress = (namespace, name) => namespace + toHex(sha512(name)).slice(64);

/**
 * A state of CBOR maps from names to values.
 * @type {(namespace: string, title: string, describe: (value: any) => string) => Family['state']}
 */
export const byName = (namespace, title, describe) => ({
  namespace,
  title,
  entries: bytes => Object.entries(decodeCbor(bytes)).map(([name, it]) => [name, describe(it)]),
  addresses: name => [namedAddress(namespace, name)],
});

/**
 * The address of a dotted key. The key is split into four parts at its first three dots, and each part is hashed.
 * @type {(prefix: string, key: string) => string}
 */
export function dottedAddress(prefix, key) {
  const [first, second = '', third = '', ...rest] = key.split('.');
  const tail = [second, third, rest.join('.')].map(part => shortHash(part, 16)).join('');
  return prefix + shortHash(first, 70 - prefix.length - tail.length) + tail;
}
