// The verdict on a wallet's batch, and the errors that follow from it.

import { integerOf, listOf } from '../answers.js';
import { BadAnswer, Rejected, Undecided, reading } from '../errors.js';
import { mayCommit } from './attempts.js';

/** A batch is decided. Without a `rejection`, it is committed. */
export class Verdict {
  /**
   * @param {import('../client.js').Client} client
   * @param {import('./commands.js').Signing} signing
   * @param {Dgt.Batch} batch
   * @param {Rejected} [rejection]
   */
  constructor(client, signing, batch, rejection) {
    this.client = client;
    this.signing = signing;
    this.batch = batch;
    this.rejection = rejection;
  }

  get saysIdIsUsed() {
    return this.rejection?.code === 'transfer_id_used';
  }

  /**
   * The height of the block that decided the batch, if the node has told it.
   * @returns {Promise<bigint | null>}
   */
  async height() {
    if (this.rejection) return this.rejection.height;
    const { data } = await this.client.get('/find', { id: this.batch.id });
    return reading(() => integerOf(listOf(data, match => match).find(match => match.kind === 'batch').block_num));
  }

  /** @param {unknown} cause */
  undecided(cause, context = '') {
    const verdict = this.rejection ? `it was rejected (${this.rejection.message})` : 'it is committed';
    return new Undecided(this.batch, cause, `${verdict}, but ${context}`);
  }

  /**
   * Turns a failed request into `Undecided`.
   * @template T
   * @param {Promise<T>} answer
   * @returns {Promise<T>}
   */
  asking(answer) {
    return answer.catch(error => {
      const cause = error instanceof Undecided ? error.cause : error;
      throw this.undecided(cause, 'an earlier call may have paid: ');
    });
  }

  /**
   * The rejection as the caller gets it, where `isFinal` is said of the payment. Only a rejected batch has one.
   * @param {{ mayBeFinal: boolean }} options
   */
  rejected({ mayBeFinal }) {
    const { message, batchId, transactionId, blockId, height, isFinal, code } = /** @type {Rejected} */ (this.rejection);
    const ids = { batchId, transactionId, blockId, height };
    return new Rejected(message, { ...ids, isFinal: isFinal && mayBeFinal, code });
  }

  /**
   * Throws `Undecided` if one of these attempts can commit after the block of this time.
   * @param {import('./attempts.js').Attempt[]} earlier
   * @param {Date} after
   */
  async ruleOut(earlier, after) {
    for (const attempt of earlier) {
      if (await mayCommit(this.client, attempt, after)) {
        throw this.undecided('an earlier call may still pay; to be certain, reject the transfer id');
      }
    }
  }
}

/**
 * An older block may lack the payment. The client's position rules that out, unless a proxy drops it.
 * @type {(answered: bigint, decided: bigint | null) => void}
 */
export function checkHeight(answered, decided) {
  if (decided !== null && answered < decided) {
    throw new BadAnswer('the node does not have the block that decided the batch');
  }
}
