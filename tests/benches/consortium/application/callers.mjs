// The callers of `threads.rs`, in JavaScript. `script.rs` starts them.

import { createInterface } from 'node:readline';

const ROWS = 4;

const dgt = await import(process.env.LIBRARY);
const task = JSON.parse(process.argv[2]);
const key = await dgt.Key.fromHex(task.secret, task.public);
const clients = task.urls.map(url => new dgt.Client(url, { gather: !task.simulates }));
let calls = 0;

/** @param {number} number */
async function work(number) {
  const client = clients[number % clients.length];
  const [wallet, orders] = [new dgt.Wallet(client, key), new dgt.Container(client, 'orders', key)];
  const assets = new dgt.Contract(client, 'assets', key);
  const payee = async () => dgt.accountOf((await dgt.Key.generate()).publicKey);
  const payees = await Promise.all(Array.from({ length: ROWS }, payee));
  for (let turn = 0; ; turn++, calls++) {
    const [id, value] = [`own-${number}-${turn % ROWS}`, `${turn}.25`];
    if (task.work === 'pay') {
      await wallet.pay({ to: payees[turn % ROWS], amount: '1', transferId: `${number}-${turn}` });
    } else if (task.work === 'put') {
      await orders.put([{ id, customer: 'Meier', total: value }]);
    } else {
      const command = turn < ROWS ? { create: { id } } : { update: { ids: [id], value } };
      await assets.call(command, { simulate: task.simulates });
    }
  }
}

// A call that fails ends the process.
for (let number = 0; number < task.callers; number++) work(number);
for await (const _ of createInterface({ input: process.stdin })) console.log(`${calls}`);
process.exit();
