// Tests the decoders and parsers against known values.

import assert from 'node:assert/strict';
import test from 'node:test';
import { toCsv } from '../web/codec/csv.js';
import { guess } from '../web/codec/guess.js';
import { describePayload, describeState } from '../web/families/all.js';
import { parseHeight, parseTime } from '../web/words/format.js';

const bytes = hex => new Uint8Array(Buffer.from(hex, 'hex'));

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

test('no text starts a formula in CSV that is split at semicolons or tabs', () => {
  for (const separator of [';', '\t', '\n', '\r\n']) {
    for (const formula of ['=2+3', '+A1', '-A1', '@SUM(A1)', ' =2', '"=2', '\u00a0=2']) {
      const csv = toCsv([{ a: `x${separator}${formula};y`, b: [`${separator}${formula}`], c: separator + formula }]);
      const cells = csv.split(/[;\t\r\n]/);
      assert.deepEqual(cells.filter(cell => /^[\s"]*[=+@-]/.test(cell)), [], csv);
    }
  }
  assert.equal(toCsv([{ a: 'a;b-c' }]), '"a"\r\n"a;b-c"\r\n');
});
