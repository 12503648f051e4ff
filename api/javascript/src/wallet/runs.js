// Reads the plan for a list of payments, and the status of a payment run. The node applies all the rules.

import { integerOf, listOf, timeOf } from '../answers.js';
import { postRead } from '../client.js';
import { BadAnswer, WouldBeRejected, reading } from '../errors.js';
import { DECIMAL, TEXT, checked } from '../forms.js';
import { checkedAccount } from './accounts.js';
import { digestOf, totalOf } from './run-lines.js';
import { countOf, transferOf } from './transfers.js';

/** @typedef {import('../client.js').Client} Client */

/**
 * `signer` is the account of the owner who will sign.
 * @param {Client} client
 * @param {string} account
 * @param {{ id: string, lines: Dgt.RunLine[], signer: string | null }} request
 * @returns {Promise<Dgt.RunPlan>}
 */
export async function readPlan(client, account, request) {
  const { data } = await postRead(client, `/dec/accounts/${account}/run-plan`, request);
  const plan = reading(() => planOf(data));
  if (plan.account !== account || plan.id !== request.id) {
    throw new BadAnswer('the node returned the plan of another run');
  }
  if (plan.payable && !reading(() => fits(plan, request.lines))) {
    throw new BadAnswer("the node's plan does not fit the run's lines");
  }
  return plan;
}

/**
 * Whether the plan contains each line once, and the state of each part is about the caller's own lines.
 * @type {(plan: Dgt.RunPlan, lines: Dgt.RunLine[]) => boolean}
 */
function fits(plan, lines) {
  const covered = [...plan.parts.flatMap(part => part.lines), ...leftOutOf(plan)].sort((one, other) => one - other);
  if (covered.length !== lines.length || covered.some((index, at) => index !== at)) return false;
  return plan.parts.every((part, at) => isPart(plan, at + 1, part, lines));
}

/**
 * The wallet signs the part's id and numbers. With others, `run` and `reject` would not find the part.
 * @type {(plan: Dgt.RunPlan, number: number, part: Dgt.PlannedPart, lines: Dgt.RunLine[]) => boolean}
 */
const isPart = (plan, number, part, lines) =>
  part.id === (number === 1 ? plan.id : `${plan.id}.${number}`) &&
  part.part === number &&
  part.parts === plan.parts.length &&
  (['pending', 'paid'].includes(part.state) || (part.state === 'new' && part.toSign)) &&
  part.digest === digestOf(part.lines.map(index => lines[index]));

/** @type {(plan: Dgt.RunPlan) => number[]} */
export const leftOutOf = plan => plan.notes.filter(note => note.effect === 'left_out').map(note => note.index);

/** @type {(client: Client, account: string, id: string) => Promise<Dgt.PaymentRun>} */
export async function readRun(client, account, id) {
  const { data } = await client.get(`/dec/accounts/${account}/run`, { id });
  return reading(() => ({
    account: checked(data.account, TEXT),
    id: checked(data.id, TEXT),
    status: data.status,
    parts: listOf(data.parts, partOf),
    count: countOf(data.count),
    total: checked(data.total, DECIMAL),
    paid: checked(data.paid, DECIMAL),
    height: integerOf(data.block_num),
    time: timeOf(data.time_ms),
  }));
}

/**
 * The lines of all parts, in their order.
 * @type {(client: Client, account: string, id: string) => Promise<Dgt.RunLine[]>}
 */
export async function readLines(client, account, id) {
  const [run, quoted] = [await readRun(client, account, id), JSON.stringify(id)];
  if (!run.parts.length) throw new WouldBeRejected(`the account has no run with the id ${quoted}`);
  if (run.id !== id) {
    throw new WouldBeRejected(`${quoted} is one part of the run ${JSON.stringify(run.id)}; use that id`);
  }
  const lines = [];
  for (const { part, state, transfer } of run.parts) {
    if (state === 'new') {
      throw new WouldBeRejected(`part ${part} of the run is missing; its maker must submit the list again`);
    }
    if (!['pending', 'paid'].includes(state) || !transfer.run) {
      throw new WouldBeRejected(`the id of part ${part} is ${state}; submit the list under a new id`);
    }
    lines.push(...(await readPartLines(client, account, transfer.run)));
  }
  return lines;
}

/**
 * The lines of exactly the part that the summary describes.
 * @type {(client: Client, account: string, summary: Dgt.RunSummary) => Promise<Dgt.RunLine[]>}
 */
export async function readPartLines(client, account, { id, part, count, total, digest }) {
  const { data } = await client.get(`/dec/accounts/${account}/run`, { id, part });
  if (reading(() => data.lines) === null) {
    throw new WouldBeRejected(`the node does not have the lines of part ${part}; approve the run with your own list`);
  }
  const lines = reading(() => listOf(data.lines, lineOf));
  if (!reading(() => digestOf(lines) === digest && lines.length === count && totalOf(lines) === total)) {
    throw new WouldBeRejected(`the lines of part ${part} differ from the listed order; read the run again`);
  }
  return lines;
}

/** @type {(found: any) => Dgt.RunLine} */
const lineOf = ({ to, amount, id }) => ({
  to: checkedAccount(to),
  amount: checked(amount, DECIMAL),
  id: checked(id, TEXT),
});

/** @type {(found: any) => Dgt.RunPart} */
const partOf = ({ part, state, transfer }) => ({ part: countOf(part), state, transfer: transferOf(transfer) });

/** @type {(found: any) => Dgt.RunPlan} */
const planOf = found => ({
  account: found.account,
  id: found.id,
  payable: found.payable === true,
  problems: listOf(found.problems, ({ kind, message }) => ({ kind, message: checked(message, TEXT) })),
  notes: listOf(found.notes, noteOf),
  parts: listOf(found.parts, plannedPartOf),
  count: countOf(found.count),
  total: checked(found.total, DECIMAL),
  remaining: checked(found.remaining, DECIMAL),
  balance: checked(found.balance, DECIMAL),
  needed: countOf(found.needed),
  height: integerOf(found.block_num),
  time: timeOf(found.time_ms),
});

/** @type {(found: any) => Dgt.LineNote} */
const noteOf = found => ({
  index: countOf(found.index),
  effect: found.effect,
  kind: found.kind,
  message: checked(found.message, TEXT),
  time: found.time_ms === null ? null : timeOf(found.time_ms),
  transactionId: found.transaction_id,
});

/** @type {(found: any) => Dgt.PlannedPart} */
const plannedPartOf = found => ({
  id: checked(found.id, TEXT),
  part: countOf(found.part),
  parts: countOf(found.parts),
  state: found.state,
  toSign: found.to_sign === true,
  lines: listOf(found.lines, countOf),
  count: countOf(found.count),
  total: checked(found.total, DECIMAL),
  digest: checked(found.digest, TEXT),
  approvedBy: listOf(found.approved_by, owner => checked(owner, TEXT)),
  rejectedBy: listOf(found.rejected_by, owner => checked(owner, TEXT)),
  transactionId: found.transaction_id,
});
