// Tests the decoders against known values.

import assert from 'node:assert/strict';
import test from 'node:test';
import { fromBase64 } from '../src/core/codec/bytes.js';
import { decodeCbor } from '../src/core/codec/cbor.js';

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
