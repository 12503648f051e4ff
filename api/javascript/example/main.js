// Pays with the contract `token`, and shows its table as it changes.

import { Client, Contract, DgtError, Rejected, Undecided, WouldBeRejected, enrolmentRequest } from 'dgt-client';
import { ownKey } from './key.js';
import * as page from './page.js';

const RETRY_MS = 2000;

const key = await ownKey();
const client = new Client('/node', { timeoutMs: 15_000 });
const token = new Contract(client, 'token', key);

/**
 * A payment that may still commit. Signing a new one could pay twice, so the button sends this one again.
 * @type {import('dgt-client').Batch | undefined}
 */
let undecided;

/** @type {(to: string, amount: bigint) => Promise<void>} */
async function pay(to, amount) {
  try {
    await client.commit(undecided ?? (await token.prepare({ transfer: { to, amount } })));
    undecided = undefined;
    page.showOutcome(`Paid ${amount}.`);
  } catch (error) {
    if (error instanceof Undecided) undecided = error.batch;
    if (error instanceof Rejected) undecided = undefined;
    page.showOutcome(`${error}`, { isUndecided: !!undecided });
  }
}

async function refresh() {
  const [balance, wallets] = await Promise.all([
    token.query({ balance: {} }),
    client.query('SELECT * FROM token_wallets ORDER BY balance DESC, owner LIMIT 100'),
  ]);
  page.showLedger(key.publicKey, balance, wallets);
}

async function follow() {
  // Each change of a contract's table is an event `dgt/call`. The other events are the contract's own.
  const select = [{ type: 'dgt/call', where: { contract: 'token' } }, 'contract/token/*'];
  let isFirst = true;
  // The first block only marks the start. Reading after it leaves no change unseen.
  for await (const { events } of client.subscribe(select)) {
    if (isFirst || events.length) await refresh();
    events.filter(it => it.type !== 'dgt/call').forEach(page.showEvent);
    page.showConnection('');
    page.showEnrolment(false);
    isFirst = false;
  }
}

page.start(key.publicKey, pay);
page.offerRequest((member, label) => enrolmentRequest(client, key, member, label));
for (;;) {
  await follow().catch(error => {
    if (!(error instanceof DgtError)) throw error;
    // A closed network refuses even a stranger's query. Once the key is enrolled, the next attempt succeeds.
    const isStranger = error instanceof WouldBeRejected && error.isForbidden;
    if (isStranger) page.showEnrolment(true);
    page.showConnection(isStranger ? '' : `Not up to date: ${error.message}`);
  });
  await new Promise(resume => setTimeout(resume, RETRY_MS));
}
