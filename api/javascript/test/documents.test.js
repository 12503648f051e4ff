// A document of 3 MB is converted in a small heap. Code that makes an object for each byte needs many times as much,
// and is as many times slower, so this needs no clock.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import test from 'node:test';

const PROGRAM = `
  import { fromBase64, toBase64, toHex } from './core/codec/bytes.js';
  import { decodeCbor } from './core/codec/cbor.js';
  import { encodeCbor } from './encode.js';
  import { decodeJson, encodeJson } from './json.js';
  import { rowOf } from './values.js';
  const pdf = Buffer.alloc(3e6, '00ff7f80a7', 'hex');
  const read = (type, found) => rowOf([{ name: 'it', type }], [found]).it;
  const written = () => pdf.toString('base64');
  console.log('BLOB', pdf.equals(read('BLOB', pdf.toString('hex'))));
  console.log('STRING', read('STRING', written()) === written());
  console.log('hex', toHex(pdf) === pdf.toString('hex'));
  console.log('base64', toBase64(pdf) === written() && pdf.equals(fromBase64(written())));
  console.log('CBOR', pdf.equals(decodeCbor(encodeCbor(pdf))) && decodeCbor(encodeCbor(written())) === written());
  console.log('JSON', decodeJson(encodeJson(written())) === written());`;

test('reading and writing a document makes no object for each byte', () => {
  const flags = ['--max-old-space-size=32', '--input-type=module', '-e', PROGRAM];
  const { stdout, stderr } = spawnSync(process.execPath, flags, { cwd: new URL('../src', import.meta.url) });
  const expected = ['BLOB', 'STRING', 'hex', 'base64', 'CBOR', 'JSON'].map(name => `${name} true\n`);
  assert.equal(`${stdout}`, expected.join(''), `${stdout}${stderr}`.slice(0, 1000));
});
