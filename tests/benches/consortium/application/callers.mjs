// The callers of `threads.rs`, in JavaScript. `script.rs` starts them.

import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

const ROWS = 4;

const dgt = await import(process.env.LIBRARY);
const task = JSON.parse(process.argv[2]);
const key = await dgt.Key.fromHex(task.secret, task.public);
const clients = task.urls.map(url => new dgt.Client(url, { networkId: task.network_id, gather: !task.simulates }));
/** @type {number[]} */
const latenciesMs = [];
let lastArrival = 0;

/** When a free caller's next call is due, as in `pace.rs`, but without a fixed seed. */
function nextCall() {
  const factor = -Math.log(1 - Math.random());
  if (task.arrivals === null) return performance.now() + factor * task.pause_ms;
  lastArrival += (factor * 1000) / task.arrivals;
  return lastArrival;
}

/**
 * Creates a caller's rows, and returns the function that makes its call of a turn.
 * @param {number} number
 */
async function prepare(number) {
  const client = clients[number % clients.length];
  const [wallet, orders] = [new dgt.Wallet(client, key), new dgt.Container(client, 'orders', key)];
  const assets = new dgt.Contract(client, 'assets', key);
  const payee = async () => dgt.accountOf((await dgt.Key.generate()).publicKey);
  const payees = await Promise.all(Array.from({ length: ROWS }, payee));
  const call = async (/** @type {number} */ turn) => {
    const [id, value] = [`own-${number}-${turn % ROWS}`, `${turn}.25`];
    if (task.work === 'pay') {
      await wallet.pay({ to: payees[turn % ROWS], amount: '1', transferId: `${number}-${turn}` });
    } else if (task.work === 'put') {
      await orders.put([{ id, customer: 'Meier', total: value }]);
    } else {
      const command = turn < ROWS ? { create: { id } } : { update: { ids: [id], value } };
      await assets.call(command, { simulate: task.simulates });
    }
  };
  for (let turn = 0; turn < ROWS; turn++) await call(turn);
  return call;
}

/** @param {(turn: number) => Promise<void>} call */
async function work(call) {
  for (let turn = ROWS; ; turn++) {
    const due = nextCall();
    if (due > performance.now()) await sleep(due - performance.now());
    await call(turn);
    latenciesMs.push(performance.now() - due);
  }
}

// A call that fails ends the process.
const callers = await Promise.all(Array.from({ length: task.callers }, (_, number) => prepare(number)));
lastArrival = performance.now();
for (const caller of callers) work(caller);
for await (const _ of createInterface({ input: process.stdin })) console.log(JSON.stringify(latenciesMs.splice(0)));
process.exit();
