import * as dgt from 'dgt-client';
import { equal, fails, fromHex, toHex } from './support.js';

const { Client, Key } = dgt;
const text = words => new TextEncoder().encode(words);

export async function theVectorsAreReproduced({ vectors }) {
  const keys = await Promise.all(vectors.test_keys.map(it => Key.fromHex(it.seed, it.public_key)));
  equal([vectors.signatures.length > 0, vectors.batches.length > 0], [true, true]);
  for (const { signer, message_hex, signature } of vectors.signatures) {
    equal(toHex(await keys[signer].sign(fromHex(message_hex))), signature);
  }
  for (const expected of vectors.batches) {
    const signing = expected.transactions.map(({ signer, header, payload_hex }) => {
      const { family_name: family, family_version: version, batcher_public_key: batcher } = header;
      const { inputs, outputs, dependencies, nonce } = header;
      const draft = { family, version, payload: fromHex(payload_hex), inputs, outputs, dependencies, nonce, batcher };
      return dgt.signTransaction(keys[signer], draft);
    });
    const batch = await dgt.signBatch(keys[expected.signer], await Promise.all(signing));
    equal(
      [batch, ...batch.transactions].map(it => [toHex(it.header), it.id]),
      [expected, ...expected.transactions].map(it => [it.header_hex, it.signature]),
    );
    equal(toHex(dgt.encodeBatch(batch)), expected.batch_list_hex);
    equal(dgt.decodeBatch(fromHex(expected.batch_list_hex)), batch);
  }
}

export async function aKeyGivesItsSecretOnlyIfMadeForThat() {
  const [closed, open] = [await Key.generate(), await Key.generate({ extractable: true })];
  await fails(closed.exportSecret(), /not extractable/);
  equal((await Key.fromPair(structuredClone(closed.pair))).publicKey, closed.publicKey);
  const loaded = await Key.fromHex(`${await open.exportSecret()}\n`, `${open.publicKey}\n`);
  equal(await loaded.sign(text('a')), await open.sign(text('a')));
  await fails(loaded.exportSecret(), /not extractable/);
  await fails(Key.fromHex(await open.exportSecret(), closed.publicKey), /does not belong/);
  await fails(Key.fromHex(await open.exportSecret(), `02${open.publicKey}`), /ed25519/);
}

export async function jsonKeepsIntegersExact() {
  const value = { a: [2n ** 64n - 1n, -1n, 0.5, 'i1', '"\\": 7', null], 12: { s: true }, '"': '' };
  equal(dgt.decodeJson(dgt.encodeJson(value)), value);
  equal(dgt.decodeJson(text('{"a" : 1.0, "b":[1e2,9007199254740993]}')), { a: 1, b: [100, 9007199254740993n] });
  for (const bad of [2 ** 53, NaN, new Map(), [undefined]]) await fails(() => dgt.encodeJson(bad), /(Type|Range)Error/);
  await fails(() => dgt.decodeJson(text('[01]')), /SyntaxError/);
}

export async function cborIsReadBack() {
  const integers = [0n, 23n, 24n, 255n, 256n, 65536n, 2n ** 32n, 2n ** 64n - 1n, -1n, -(2n ** 64n)];
  const value = { integers, others: [1, null, true, 'ü💶', fromHex('00ff')], long: Array(200_000).fill(null) };
  equal(dgt.decodeCbor(dgt.encodeCbor(value)), value);
  equal(toHex(dgt.encodeCbor([24n, 256n, 1])), '831818190100fb3ff0000000000000');
  for (const bad of [2n ** 64n, 'a\ud800', new Date()]) await fails(() => dgt.encodeCbor(bad), /(Type|Range)Error/);
}

export async function aTokenIsNeverSentInTheClear() {
  await fails(() => new Client({ url: 'http://node.example', token: 'secret' }), /https is required/);
  await fails(() => new Client('https://node.example', { token: 'secret' }), /belongs to one node/);
  await fails(() => new Client('https://user:secret@node.example'), /^(?!.*secret).*without a user/);
}
