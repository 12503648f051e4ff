// Makes many writes at once, and then as many reads. Usage: promises.mjs URL COUNT. It fails if a call does.

import { createHash } from 'node:crypto';
import { subscribe } from 'node:diagnostics_channel';
import * as dgt from '../../../../api/javascript/src/index.js';

const [url, count] = process.argv.slice(2);
const [client, key] = [new dgt.Client(url), await dgt.Key.generate()];
const names = Array.from({ length: Number(count) }, (_, at) => `name ${at}`);

let [open, mostConnections] = [0, 0];
subscribe('undici:client:connected', ({ socket }) => {
  mostConnections = Math.max(mostConnections, ++open);
  socket.on('close', () => open--);
});

/** @type {(name: string) => string} */
const addressOf = name => `1cf126${createHash('sha512').update(name).digest('hex').slice(-64)}`;

/** @type {(name: string) => Promise<boolean>} */
async function write(name) {
  const [payload, addresses] = [dgt.encodeCbor({ Verb: 'set', Name: name, Value: 1n }), [addressOf(name)]];
  const draft = { family: 'intkey', version: '1.0', payload, inputs: addresses, outputs: addresses };
  await client.submit(await dgt.signBatch(key, [await dgt.signTransaction(key, draft)]));
  return true;
}

/** @type {(name: string) => Promise<boolean>} */
const read = async name => dgt.decodeCbor(await client.state(addressOf(name)))[name] === 1n;

/** @type {(call: (name: string) => Promise<boolean>) => Promise<{ served: number, seconds: number }>} */
async function atOnce(call) {
  const began = performance.now();
  const served = (await Promise.all(names.map(call))).filter(Boolean).length;
  return { served, seconds: (performance.now() - began) / 1000 };
}

console.log(JSON.stringify({ writes: await atOnce(write), reads: await atOnce(read), mostConnections }));
