// Tests the decoders and parsers against known values.

import assert from 'node:assert/strict';
import test from 'node:test';
import { fromBase64 } from '../web/codec/bytes.js';
import { decodeCbor } from '../web/codec/cbor.js';
import { toCsv } from '../web/codec/csv.js';
import { guess } from '../web/codec/guess.js';
import { describePayload, describeState } from '../web/families/all.js';
import { parseHeight, parseTime } from '../web/words/format.js';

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

test('unknown and undecodable bytes are shown as text, CBOR or hex', () => {
  assert.deepEqual(
    ['7b7d', 'a1616141ff', 'ff00'].map(hex => guess(bytes(hex))),
    ['{}', `{"a": h'ff'}`, 'ff00'],
  );
  assert.equal(describePayload('bgt', '/wA='), 'ff00');
  assert.deepEqual(describeState({ address: '449095', data: '/wA=' }), { name: '', value: 'ff00' });
});

test('a name cannot imitate the sentence around it', () => {
  assert.equal(describePayload('xo', btoa('a {1} b,take,5')), 'take space 5 in game "a {1} b"');
});

test('heights and times are read as people write them', () => {
  assert.deepEqual(['39,114', '39 114', '0', '1,5', '-1'].map(parseHeight), [39114n, 39114n, 0n, undefined, undefined]);
  assert.equal(parseTime('2026-03-01'), new Date(2026, 2, 2) - 1);
  assert.equal(parseTime('2026-03-01 14:30 UTC'), Date.UTC(2026, 2, 1, 14, 30));
  assert.deepEqual(['2026-02-30', '12', 'soon'].map(parseTime), [NaN, NaN, NaN]);
});

test('CSV quotes its cells and disarms formulas', () => {
  assert.equal(toCsv([{ a: -1e-7 }]), '"a"\r\n"-1e-7"\r\n');
  assert.equal(toCsv([{ a: '=1+"2"', b: '-1.5' }]), `"a","b"\r\n"'=1+""2""","-1.5"\r\n`);
});
