import { Client } from 'dgt-client';
import { equal, fails, fromHex } from './support.js';

/** @param {{ nodes: string[] }} site */
export async function parametersKeepTheirTypes({ nodes }) {
  const client = new Client(nodes);
  const time = new Date('2024-12-31T14:05:00Z');
  const values = ['007', time, fromHex('00ff'), 2n ** 63n - 1n];
  equal((await client.queryConverted('SELECT ?, ?, ?, ?', values)).rows, [values]);
  equal((await client.query('SELECT ? + 1', [2n ** 64n])).rows, [['18446744073709551617']]);
  await fails(client.query("SELECT lower('2025') > ?", [time]), /NodeError: .*TIMESTAMP/);
}
