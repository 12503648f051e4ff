// What can go wrong. A bad argument is a `TypeError` or a `RangeError` instead.

/** @typedef {{ batchId: string, transactionId: string, blockId: string | null, height?: bigint | null }} Ids */

const SHOWN_FAULTS = 10;

/** The base of all errors that come from a node, from the way to it, or from an external key. */
export class DgtError extends Error {
  // Each class spells its name out, because a minifier renames classes.
  name = 'DgtError';
}

/** An `ExternalKey` has not signed, so the batch was not sent. An earlier call may have taken effect. */
export class SigningError extends DgtError {
  name = 'SigningError';
}

/** No node served the request in time, or took its batch. The message has the last failure of each. */
export class Unavailable extends DgtError {
  name = 'Unavailable';
}

/** An answer is malformed or too large, or belongs to another chain. */
export class BadAnswer extends DgtError {
  name = 'BadAnswer';
}

/** A node's proof does not show what was asked for. */
export class InvalidProof extends BadAnswer {
  name = 'InvalidProof';
}

/** No node belongs to the network to which the client is pinned with `networkId`, or on which it began. */
export class OtherNetwork extends BadAnswer {
  name = 'OtherNetwork';
}

/** Nothing was sent, because the network runs `protocol`, and the write needs the protocol `needed`. */
export class Unsupported extends DgtError {
  name = 'Unsupported';

  /**
   * @param {number} protocol
   * @param {number} needed
   * @param {string} [feature]
   */
  constructor(protocol, needed, feature = 'writes') {
    const missing = Array.from({ length: needed - protocol }, (_, index) => protocol + 1 + index);
    const votes = missing.map(number => `\`dgt proposal create dgt.protocol=${number}\``).join(', then ');
    let text =
      `nothing was sent: ${feature} need dgt.protocol ${needed}, but the network runs ${protocol}. ` +
      `Upgrade all nodes, then vote with ${votes}`;
    if (protocol < 7) {
      text +=
        '. Until then, `withdraw` still stops a payment. ' +
        'Ids that paid before protocol 6 can pay again, so seal them after the vote';
    }
    super(`${text}: see docs/operate/upgrading.md`);
    this.protocol = protocol;
    this.needed = needed;
  }
}

/** A node refused a request. `code` is null if the answer is not one of dgt's, but a proxy's for example. */
export class NodeError extends DgtError {
  name = 'NodeError';

  /**
   * @param {number} status
   * @param {number | null} code
   * @param {string} reason
   * @param {string | null} causeCode
   * @param {{ member: string | null, wait_ms: number | null }} [overBudget]
   */
  constructor(status, code, reason, causeCode = null, overBudget = undefined) {
    super(`${reason} (HTTP ${status}${code === null ? '' : `, code ${code}`})`);
    this.status = status;
    /**
     * The URL of the node that has sent the refusal.
     * @type {string | null}
     */
    this.url = null;
    this.code = code;
    /** A word such as `links_full`, for the codes that have several causes. */
    this.causeCode = causeCode;
    /** With `over_budget`: the member's id, or null for keys without a member. */
    this.member = overBudget?.member ?? null;
    /** With `over_budget`: the time until a retry can pass, or null if the member is suspended. */
    this.waitMs = overBudget?.wait_ms ?? null;
  }
}

/**
 * The network executed a batch and rejected it. The message is the network's. It has changed nothing so far.
 */
export class Rejected extends DgtError {
  name = 'Rejected';
  // As a public field, a bigint would make `JSON.stringify` throw in a program's log. So would a transfer, below.
  #height;
  /** @type {{ index: number, key: Dgt.Value[] } | null} */
  #row = null;

  /**
   * @param {string} reason
   * @param {Ids & { isFinal?: boolean, code?: string | null }} ids
   */
  constructor(reason, { batchId, transactionId, blockId, height = null, isFinal = false, code = null }) {
    super(reason);
    /** A word for the reason, such as `insufficient_funds`. */
    this.code = code;
    this.batchId = batchId;
    this.transactionId = transactionId;
    /** The block that says so, if the node knows it. */
    this.blockId = blockId;
    this.#height = height;
    /**
     * Whether the batch can never commit. Otherwise anyone can post it again until it expires. From a `Wallet`, it also
     * says that the transfer id has not paid, and that no earlier call of this process will.
     */
    this.isFinal = isFinal;
  }

  /** The height of the block that says so, if the node knows it. */
  get height() {
    return this.#height;
  }

  /** Whether the rows of a conditional write were not as expected. */
  get isConflict() {
    return this.code === 'conflict';
  }

  /** If one row of a `put` or a `delete` is the reason: its index in the caller's list, and the values of its key. */
  get row() {
    return this.#row;
  }

  set row(row) {
    this.#row = row;
  }
}

/** An order with this transfer id awaits approval, and so may still pay. `transfer.pending` has it. */
export class StillPending extends Rejected {
  name = 'StillPending';
  #transfer;

  /**
   * @param {Dgt.TransferState} transfer
   * @param {string} reason
   * @param {Ids & { code?: string | null }} ids
   */
  constructor(transfer, reason, { batchId, transactionId, blockId, height, code }) {
    const { id, pending } = transfer;
    const tally = `${pending?.approvedBy.length} of ${pending?.needed}`;
    const message = `the transfer id ${JSON.stringify(id)} is still pending, ${tally}: ${reason}`;
    super(message, { batchId, transactionId, blockId, height, code });
    this.#transfer = transfer;
  }

  get transfer() {
    return this.#transfer;
  }
}

/** Nothing was sent: a simulation was rejected, or a hold or a run is missing. */
export class WouldBeRejected extends DgtError {
  name = 'WouldBeRejected';

  /**
   * @param {string} [reason]
   * @param {string | null} code
   */
  constructor(reason, isForbidden = false, code = null) {
    super(reason);
    /** As that of `Rejected`. */
    this.code = code;
    /** Whether the signer is not permitted, such as a key that no member of a closed network has enrolled. */
    this.isForbidden = isForbidden;
  }
}

/**
 * A batch may be committed, now or later. Submit the same `batch` again, or wait for `batchId`.
 * From a `Wallet`, it is said of the transfer id, which another batch may pay. Repeat the call, or reject the id.
 * With an `idempotencyKey`, it is said of that key. Repeat the call, or cancel the key.
 * `batchId` is empty if this attempt has signed nothing.
 */
export class Undecided extends DgtError {
  name = 'Undecided';
  // It may have private values, which must not reach a log together with the error.
  #batch;

  /**
   * @param {Dgt.Batch | string} batch
   * @param {unknown} cause
   * @param {string} [context]
   * @param {string} [idempotencyKey]
   */
  constructor(batch, cause, context = '', idempotencyKey = undefined) {
    const id = typeof batch === 'string' ? batch : batch.id;
    let subject = id ? `batch ${id}` : 'the order';
    if (idempotencyKey) subject = `the idempotency key ${JSON.stringify(idempotencyKey)}`;
    super(`${subject} is undecided: ${context}${messageOf(cause)}`, { cause });
    this.batchId = id;
    this.idempotencyKey = idempotencyKey;
    this.#batch = typeof batch === 'string' ? undefined : batch;
  }

  /** Undefined after `Client.wait`, and if a part of a run was rejected. */
  get batch() {
    return this.#batch;
  }
}

/** An idempotency key already has a `record`, so this attempt had no effect. */
export class IdempotencyError extends DgtError {
  name = 'IdempotencyError';
  #record;

  /**
   * @param {Dgt.WriteStatus} record
   * @param {'key_used' | 'key_cancelled' | 'not_comparable' | 'too_late'} code
   * @param {string} finding
   */
  constructor(record, code, finding) {
    super(`the idempotency key ${JSON.stringify(record.idempotencyKey)} ${finding}`);
    /** The same in all clients. */
    this.code = code;
    this.#record = record;
  }

  get record() {
    return this.#record;
  }
}

/** The key was used for another request. */
export class IdempotencyKeyUsed extends IdempotencyError {
  name = 'IdempotencyKeyUsed';

  /** @param {Dgt.WriteStatus} record */
  constructor(record) {
    super(record, 'key_used', 'was used for another request');
  }
}

/** No write with the key has taken effect, and none ever will. */
export class IdempotencyKeyCancelled extends IdempotencyError {
  name = 'IdempotencyKeyCancelled';

  /** @param {Dgt.WriteStatus} record */
  constructor(record) {
    super(record, 'key_cancelled', 'was cancelled');
  }
}

/** A write with the key has taken effect, but the client cannot tell whether it was this request. */
export class NotComparable extends IdempotencyError {
  name = 'NotComparable';

  /**
   * @param {Dgt.WriteStatus} record
   * @param {string} reason
   */
  constructor(record, reason) {
    super(record, 'not_comparable', `was used, and that request cannot be compared with this one: ${reason}`);
  }
}

/** The key cannot be cancelled, because its write has taken effect. */
export class TooLate extends IdempotencyError {
  name = 'TooLate';

  /** @param {Dgt.WriteStatus} record */
  constructor(record) {
    super(record, 'too_late', 'can no longer be cancelled: its write is done');
  }
}

/** This call paid nothing: its transfer id was rejected or cancelled, or used for another order. */
export class TransferIdUsed extends DgtError {
  name = 'TransferIdUsed';
  #transfer;

  /**
   * @param {string} [message]
   * @param {{ cause?: unknown, transfer?: Dgt.TransferState }} [options]
   */
  constructor(message, options) {
    super(message, options);
    this.#transfer = options?.transfer ?? null;
  }

  get transfer() {
    return this.#transfer;
  }
}

/**
 * This call paid nothing: its transfer id executed the same order without `once`, and those 7 days are over. Only the
 * caller knows whether this is a late retry or a new payment. `transfer.execution` has the first one.
 */
export class TransferIdLapsed extends DgtError {
  name = 'TransferIdLapsed';
  #transfer;

  /** @param {Dgt.TransferState} transfer */
  constructor(transfer) {
    super(
      `the transfer id ${JSON.stringify(transfer.id)} executed the same order at ` +
        `${transfer.execution?.time.toISOString()}, and has lapsed since; this call paid nothing. ` +
        'For a new payment, use a new id, or pass once: false to use this one again',
    );
    this.#transfer = transfer;
  }

  get transfer() {
    return this.#transfer;
  }
}

/** It is too late to reject, cancel or withdraw. `transfer.execution`, or `transfer.run`, shows what the id has paid. */
export class AlreadyPaid extends DgtError {
  name = 'AlreadyPaid';
  #transfer;

  /** @param {Dgt.TransferState} transfer */
  constructor(transfer) {
    super(`too late to cancel: the transfer id ${JSON.stringify(transfer.id)} has already paid`);
    this.#transfer = transfer;
  }

  get transfer() {
    return this.#transfer;
  }
}

/** A rejection came too late for some parts of a run, and has voided the others. `parts` has the status of each. */
export class PartlyPaid extends DgtError {
  name = 'PartlyPaid';
  #parts;

  /** @param {Dgt.TransferState[]} parts */
  constructor(parts) {
    const paid = parts.filter(part => part.status === 'done').length;
    super(`too late: ${paid} of the run's ${parts.length} parts have already paid, and the others are void`);
    this.#parts = parts;
  }

  get parts() {
    return this.#parts;
  }
}

/** The node's `plan` has bad lines or problems, so this call has signed nothing. An earlier call may have paid. */
export class RunRefused extends DgtError {
  name = 'RunRefused';
  #plan;

  /** @param {Dgt.RunPlan} plan */
  constructor(plan) {
    const faults = plan.notes.filter(note => note.effect === 'fault');
    const shown = faults.slice(0, SHOWN_FAULTS).map(({ index, message }) => `lines[${index}]: ${message}`);
    const reasons = [...plan.problems.map(problem => problem.message), ...shown];
    if (faults.length > SHOWN_FAULTS) {
      reasons.push(`${faults.length - SHOWN_FAULTS} more bad lines are in the plan's notes`);
    }
    const paid = plan.parts.filter(part => part.state === 'paid').length;
    if (paid) reasons.push(`${paid} of its ${plan.parts.length} parts are already paid`);
    super([`this call has signed nothing of the run ${JSON.stringify(plan.id)}:`, ...reasons].join('\n'));
    this.#plan = plan;
  }

  get plan() {
    return this.#plan;
  }
}

/** Some parts of a payment run are paid, and the next one has failed. Fix the `cause`, and repeat the call. */
export class RunIncomplete extends DgtError {
  name = 'RunIncomplete';

  /**
   * @param {number} paidParts
   * @param {number} parts
   * @param {Error} cause
   */
  constructor(paidParts, parts, cause) {
    super(`${paidParts} of ${parts} parts of the run are paid, but the next part failed: ${cause.message}`, { cause });
    this.paidParts = paidParts;
    this.parts = parts;
  }
}

/**
 * A hold for a call was made, but the contract has not taken it. That happens if two owners approve at the same time,
 * or the last one's program is too old. Anybody can make the call, and the account can refund the hold after its end.
 */
export class HeldWithoutCall extends DgtError {
  name = 'HeldWithoutCall';

  /** @param {string} reason */
  constructor(reason) {
    super(`the coins are held, but not paid: ${reason}`);
  }
}

/** A user's record or request does not allow an enrolment or removal, so nothing was changed. */
export class UserError extends DgtError {
  name = 'UserError';
}

/** A put is committed, but its private values may have fewer copies than required. */
export class TooFewCopies extends DgtError {
  name = 'TooFewCopies';

  /**
   * @param {string} reason
   * @param {{ cause?: unknown }} [options]
   */
  constructor(reason, options) {
    super(
      `the rows are committed, but ${reason}. A retry with the same idempotency key only repeats this check. ` +
        'If one copy is enough, pass copies: 1',
      options,
    );
  }
}

/** A history may lack its oldest changes, because the node no longer has the blocks up to `height`. */
export class Pruned extends DgtError {
  name = 'Pruned';

  /** @param {bigint} height */
  constructor(height) {
    super(`the node no longer has the blocks up to ${height}; query another node`);
    this.height = height;
  }
}

/** A failure that another node, or the same one after `pauseMs`, may not have. It never reaches the caller. */
export class Passing extends Error {
  /**
   * @param {string} reason
   * @param {NodeError} [refusal] The answer, if there was one.
   */
  constructor(reason, pauseMs = 0, refusal = undefined) {
    super(reason);
    this.refusal = refusal;
    this.pauseMs = pauseMs;
  }
}

/** @type {(error: unknown) => string} */
export const messageOf = error => (error instanceof Error ? error.message : String(error));

/** @type {(error: unknown, ...codes: number[]) => boolean} */
export const hasCode = (error, ...codes) => error instanceof NodeError && codes.includes(error.code ?? NaN);

/** Each node has its own tokens and roles, so these statuses say nothing about the others. */
export const DENIALS = [401, 403];

/**
 * For a call that reads a record and then changes it. The batch of a run that crashed may have come in between.
 * @type {<T>(attempt: () => Promise<T>) => Promise<T>}
 */
export const againIfRejected = attempt =>
  attempt().catch(error => {
    if (error instanceof Rejected) return attempt();
    throw error;
  });

/**
 * Turns the failures of code that takes an answer apart into `BadAnswer`.
 * @type {<T>(read: () => T) => T}
 */
export function reading(read) {
  try {
    return read();
  } catch (cause) {
    throw new BadAnswer(`the node's response is malformed: ${messageOf(cause).slice(0, 200)}`, { cause });
  }
}
