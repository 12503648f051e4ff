// Tests the decoders against known values.

import assert from 'node:assert/strict';
import test from 'node:test';
import { fromBase64, fromHex, toBase64, toHex, toText } from '../src/core/codec/bytes.js';
import { decodeCbor } from '../src/core/codec/cbor.js';
import { decodeJson, encodeJson } from '../src/json.js';

const bytes = hex => new Uint8Array(Buffer.from(hex, 'hex'));

test('CBOR of every major type is decoded', () => {
  for (const [hex, value] of Object.entries({
    '1bffffffffffffffff': 2n ** 64n - 1n,
    '3903e7': -1000n,
    f9c400: -4,
    f90001: 2 ** -24,
    fa47c35000: 100000,
    fb3ff199999999999a: 1.1,
    f4: false,
    f6: null,
    c11a514b67b0: 1363896240n,
    '62c3bc': 'ü',
    '5f42010243030405ff': bytes('0102030405'),
    bf61610161629f0203ffff: { a: 1n, b: [2n, 3n] },
  }))
    assert.deepEqual(decodeCbor(bytes(hex)), value, hex);
});

test('malformed input is refused', () => {
  for (const hex of ['', '0000', '1c', 'ff', '9f01', '9bffffffffffffffff', `${'81'.repeat(99)}00`]) {
    assert.throws(() => decodeCbor(bytes(hex)), SyntaxError, hex);
  }
  for (const text of ['YQ', 'YR==', ' YQ==', null]) assert.throws(() => fromBase64(text));
});

test('hex and base64 are those of Node.js', () => {
  for (const length of [0, 1, 2, 256, 1023, 1024, 1025, 5000]) {
    const value = new Uint8Array(length).map((_, at) => 255 - at);
    const [hex, base64] = ['hex', 'base64'].map(form => Buffer.from(value).toString(form));
    assert.deepEqual([toHex(value), toBase64(value)], [hex, base64]);
    assert.deepEqual([fromHex(hex, length), fromBase64(base64)], [value, value]);
  }
  for (const text of ['abc', 'AB', '0g']) assert.throws(() => fromHex(text, text.length / 2), SyntaxError, text);
});

test('a broken text leaves nothing behind', () => {
  assert.throws(() => toText(bytes('e282')), TypeError);
  assert.equal(toText(bytes('efbbbf61')), '\ufeffa');
});

test('JSON keeps strings with any number of escapes', () => {
  const value = { '\\': ['', '\\', '"', '\\"1', '\\\\', 2n, '":'], long: '\n'.repeat(6e6) };
  assert.deepEqual(decodeJson(encodeJson(value)), value);
});

test('bytes do not become JSON', () => {
  assert.throws(() => encodeJson({ pdf: Uint8Array.of(1) }), /pass hex, base64/);
  assert.equal(toText(encodeJson([new Date(0)])), '["1970-01-01T00:00:00.000Z"]');
  assert.throws(() => encodeJson({ pdf: Buffer.of(1) }), /pass hex, base64/);
});
