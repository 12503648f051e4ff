// Signs the parts that the node has planned for a list of payments, one batch after the other.

import { BadAnswer, DgtError, Rejected, RunIncomplete, RunRefused, TransferIdUsed, Undecided } from '../errors.js';
import { totalOf } from './run-lines.js';
import { leftOutOf } from './runs.js';
import { checkHeight } from './verdict.js';

/** How often a call continues with a new plan, because other orders have paid some of its lines meanwhile. */
const CHANGES = 3;

/** One call of `payRun`, which has `now`, or of `approveRun`. */
export class RunGiving {
  #lines;
  #readPlan;
  #begin;
  #now;
  #isRepeat = true;
  #changesLeft = CHANGES;

  /**
   * @param {Dgt.RunLine[]} lines
   * @param {() => Promise<Dgt.RunPlan>} readPlan
   * @param {(transferId: string) => Promise<import('./giving.js').Giving>} begin
   * @param {{ now: boolean }} options
   */
  constructor(lines, readPlan, begin, { now }) {
    this.#lines = lines;
    this.#readPlan = readPlan;
    this.#begin = begin;
    this.#now = now;
  }

  /** @returns {Promise<Dgt.RunOutcome>} */
  async give() {
    let plan = await this.#readPlan();
    if (!plan.payable) throw new RunRefused(plan);
    /** @type {Dgt.RunPartOutcome[]} */
    let parts = [];
    while (parts.length < plan.parts.length) {
      try {
        parts.push(await this.#givePart(plan, plan.parts[parts.length]));
      } catch (error) {
        if (!(error instanceof DgtError)) throw error;
        [plan, parts] = await this.#recover(plan, parts, error);
      }
    }
    const signed = plan.parts.flatMap(part => part.lines.map(index => this.#lines[index]));
    return {
      id: plan.id,
      isPaid: parts.every(part => part.isPaid),
      isRepeat: this.#isRepeat,
      count: signed.length,
      total: totalOf(signed),
      leftOut: leftOutOf(plan),
      parts,
    };
  }

  /**
   * With `now`, the ledger rejects a part that must wait for other owners, which gives `StillPending`.
   * @param {Dgt.PlannedPart} part
   */
  #needsSigning(part) {
    return part.state !== 'paid' && (part.toSign || this.#now);
  }

  /** @type {(plan: Dgt.RunPlan, planned: Dgt.PlannedPart) => Promise<Dgt.RunPartOutcome>} */
  async #givePart({ needed }, planned) {
    const { id, part, parts, digest, state, approvedBy } = planned;
    const lines = planned.lines.map(index => this.#lines[index]);
    const paid = { id, count: lines.length, total: totalOf(lines), isPaid: true, approvals: 0, needed: 0 };
    if (state === 'paid') return paid;
    if (!this.#needsSigning(planned)) return { ...paid, isPaid: false, approvals: approvedBy.length, needed };
    const approves = state === 'pending' ? planned.transactionId : null;
    const giving = await this.#begin(id);
    const outcome = await giving.givePart({ lines, part, parts, digest }, { now: this.#now, approves });
    if (outcome.status !== 'pending') {
      this.#isRepeat &&= outcome.isRepeat;
      return paid;
    }
    if (this.#now) {
      throw new BadAnswer(`transaction ${outcome.transactionId} was counted as an approval, not as a payment`);
    }
    this.#isRepeat = false;
    return { ...paid, isPaid: false, approvals: outcome.approvals, needed: outcome.needed };
  }

  /**
   * The part after those `given` has failed. Returns the plan to continue with, and the outcomes that stand.
   * @param {Dgt.RunPlan} plan
   * @param {Dgt.RunPartOutcome[]} given
   * @param {DgtError} error
   * @returns {Promise<[Dgt.RunPlan, Dgt.RunPartOutcome[]]>}
   */
  async #recover(plan, given, error) {
    const newer = (await this.#planAfter(error)) ?? plan;
    const isSame = digestsOf(newer) === digestsOf(plan);
    if (newer.payable && isSame && !this.#needsSigning(newer.parts[given.length])) return [newer, given];
    // The batch may still commit, so other parts under the same ids would race with it.
    if (error instanceof Undecided) throw error;
    if (newer.payable && !isSame && this.#changesLeft-- > 0) return [newer, []];
    const paidEarlier = [...plan.parts, ...newer.parts].filter(part => part.state === 'paid');
    const paid = new Set([...paidEarlier, ...given.filter(part => part.isPaid)].map(part => part.id));
    if (paid.size) throw new RunIncomplete(paid.size, plan.parts.length, error);
    // Other owners can still approve that part.
    if (error instanceof Rejected && newer.parts.some(part => part.state === 'pending')) error.isFinal = false;
    throw error;
  }

  /**
   * Null if no batch was sent, or if the error stands without a plan.
   * @type {(error: DgtError) => Promise<Dgt.RunPlan | null>}
   */
  async #planAfter(error) {
    if (![Rejected, TransferIdUsed, Undecided].some(kind => error instanceof kind)) return null;
    try {
      const plan = await this.#readPlan();
      checkHeight(plan.height, error instanceof Rejected ? error.height : null);
      return plan;
    } catch (cause) {
      if (!(error instanceof Rejected)) return null;
      const doubt = `it was rejected (${error.message}), but other orders may have paid its lines: `;
      throw new Undecided(error.batchId, cause, doubt);
    }
  }
}

/** @type {(plan: Dgt.RunPlan) => string} */
const digestsOf = plan => plan.parts.map(part => part.digest).join();
