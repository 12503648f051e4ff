// Makes each call with a new pinned client, and prints how it ended. Usage: client.mjs URL NETWORK_ID KEY_FILE

import { createHash, randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import * as dgt from '../../../../api/javascript/src/index.js';

const [url, networkId, keyFile] = process.argv.slice(2);
const key = await dgt.Key.fromHex(readFileSync(keyFile, 'utf8'), readFileSync(keyFile.replace(/priv$/, 'pub'), 'utf8'));
const payee = dgt.accountOf((await dgt.Key.generate()).publicKey);

/** @param {dgt.Client} client */
const pay = client => new dgt.Wallet(client, key).pay({ to: payee, amount: '1', transferId: randomUUID() });

/**
 * The transaction names no network, so it is valid on a fork too.
 * @param {dgt.Client} client
 */
async function post(client) {
  const name = randomUUID().slice(0, 18);
  const addresses = [`1cf126${createHash('sha512').update(name).digest('hex').slice(-64)}`];
  const payload = dgt.encodeCbor({ Verb: 'set', Name: name, Value: 1n });
  const draft = { family: 'intkey', version: '1.0', payload, inputs: addresses, outputs: addresses };
  await client.submit(await dgt.signBatch(key, [await dgt.signTransaction(key, draft)]));
}

/** @param {dgt.Client} client */
async function subscribe(client) {
  for await (const _ of client.subscribe('*')) return;
}

for (const call of [pay, post, subscribe]) {
  const outcome = await call(new dgt.Client(url, { networkId })).then(
    () => 'done',
    error => (`${error} ${error.cause}`.includes('is pinned to') ? 'pinned' : `${error}`),
  );
  console.log(call.name, outcome);
}
