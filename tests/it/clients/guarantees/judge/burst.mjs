// For bursts.rs: commits batches at the same time, and prints each outcome. Arguments: URL SECONDS HEX...

import * as dgt from '../../../../../api/javascript/src/index.js';

const [url, seconds, ...batches] = process.argv.slice(2);
const client = new dgt.Client(url, { timeoutMs: 1000 * Number(seconds), gather: true });

/** @type {(encoded: string) => Promise<string>} */
async function outcome(encoded) {
  try {
    await client.submit(dgt.decodeBatch(Uint8Array.from(Buffer.from(encoded, 'hex'))));
    return 'committed';
  } catch (error) {
    if (error instanceof dgt.Undecided) return 'undecided';
    if (error instanceof dgt.DgtError) return 'failed';
    throw error;
  }
}

console.log((await Promise.all(batches.map(outcome))).join('\n'));
