// Makes a call, a put or a delete take effect at most once, under an idempotency key.
//
// The batch begins with a transaction that records the key and the request's digest, and that is rejected if the key
// has a record. No failure of one attempt shows what an earlier attempt did, so each failure is followed by a fresh
// read of the record, which decides the outcome.

import { randomBytes, signBatch, signTransaction } from '../batch.js';
import { nodeCount, requirePin, requireProtocol, signingNetwork, signingTime } from '../client.js';
import { toHex } from '../core/codec/bytes.js';
import { NOT_HOLDER } from '../decision.js';
import { encodeCbor } from '../encode.js';
import {
  DENIALS,
  IdempotencyKeyCancelled,
  IdempotencyKeyUsed,
  NodeError,
  NotComparable,
  Rejected,
  TooLate,
  Undecided,
  Unsupported,
  hasCode,
  messageOf,
  reading,
} from '../errors.js';
import { checkSigner } from '../forms.js';
import { seenAs } from '../members.js';
import { refusePlaceholderId } from '../placeholder-ids.js';
import { requirementOfKey } from '../protocol.js';
import { privateDigest } from './digest.js';
import { matchPrivateRows } from './private-rows.js';
import { checkedIdempotencyKey, recordAddress, writeStatus } from './status.js';

/** @typedef {import('../client.js').Client} Client */
/** @typedef {import('./private-rows.js').PrivateRows} PrivateRows */
/** @typedef {{ transactions: Dgt.Transaction[], timeMs: number }} Signed With the chain's time. */
/**
 * What is to be written.
 * @typedef {object} Request
 * @property {string} digest
 * @property {() => Promise<Signed>} sign
 * @property {boolean} [isCall]
 * @property {PrivateRows} [secrets]
 * @property {() => Promise<number>} [createdMs] Reads when the rows' container was created.
 * @property {(rejection: Rejected, transactions: Dgt.Transaction[]) => void} [explain] May add to a rejection.
 */

const [CONTAINER_NOT_FOUND, HISTORY_NOT_KEPT] = [121, 138];
/** An attempt that is held up for longer is rejected. A retry signs a new one. */
const VALID_MS = 300_000;

/** One attempt to use or to cancel an idempotency key. */
export class KeyedWrite {
  #client;
  #signer;
  #key;
  /** @type {Dgt.Batch | undefined} */
  #batch;

  /**
   * @param {Client} client
   * @param {Dgt.Signer} signer
   * @param {string} idempotencyKey
   */
  constructor(client, signer, idempotencyKey) {
    checkSigner(signer);
    requirePin(client);
    this.#client = client;
    this.#signer = signer;
    this.#key = checkedIdempotencyKey(idempotencyKey);
  }

  /**
   * @param {() => Promise<Request>} describe
   * @returns {Promise<Dgt.Written>}
   */
  async run(describe) {
    refusePlaceholderId(this.#key);
    await this.#checkNetwork();
    /** @type {Request | undefined} */
    let request;
    try {
      request = await describe();
      return await this.#commit(request);
    } catch (failure) {
      const record = await this.#readRecord(failure);
      if (record.status === 'cancelled') throw new IdempotencyKeyCancelled(record);
      // If `describe` has failed, it gets a second chance after the fresh read: the node may have been behind.
      if (record.status === 'done') return this.#compare(record, async () => request ?? describe());
      const isContradicted = failure instanceof Rejected && failure.code === 'idempotency_key_used';
      throw isContradicted || failure instanceof Undecided ? this.#unknown('it has no record yet', failure) : failure;
    }
  }

  async cancel() {
    await this.#checkNetwork();
    try {
      const timeMs = await signingTime(this.#client);
      await this.#client.submit(await this.#sign({ Verb: 'cancel' }, { transactions: [], timeMs }));
    } catch (failure) {
      const record = await this.#readRecord(failure);
      if (record.status === 'done') throw new TooLate(record);
      if (record.status === 'unused') throw this.#unknown('it is not cancelled yet', failure);
    }
  }

  /** A failed read says nothing about an earlier attempt. */
  async #checkNetwork() {
    try {
      await requireProtocol(this.#client, requirementOfKey(this.#key));
      // The record of another network must not decide the outcome.
      await signingNetwork(this.#client);
    } catch (error) {
      if (error instanceof Unsupported) throw error;
      throw this.#unknown('nothing was sent, because checking the network and dgt.protocol failed', error);
    }
  }

  /** @type {(request: Request) => Promise<Dgt.Written>} */
  async #commit({ digest, sign, isCall, secrets, explain }) {
    const Private = secrets && privateDigest(secrets.rows.map(row => row.commitment));
    const signed = await sign();
    const batch = await this.#sign({ Verb: 'record', Digest: digest, Private }, signed, secrets);
    try {
      const receipt = (await (isCall ? this.#client.commit(batch) : this.#client.submit(batch))) ?? null;
      const transactionId = batch.transactions[0].id;
      return { idempotencyKey: this.#key, isRepeat: false, firstTimeMs: null, transactionId, batchId: batch.id, receipt };
    } catch (error) {
      if (error instanceof Rejected) explain?.(error, signed.transactions);
      throw error;
    }
  }

  /**
   * @param {object} fields
   * @param {Signed} signed
   * @param {PrivateRows} [secrets]
   */
  async #sign(fields, { transactions, timeMs }, secrets) {
    const addresses = [recordAddress(await seenAs(this.#client, this.#signer), this.#key)];
    const record = await signTransaction(this.#signer, {
      family: 'dgt_request',
      version: '1.0',
      payload: encodeCbor({ ...fields, Key: this.#key }),
      inputs: addresses,
      outputs: addresses,
      network: await signingNetwork(this.#client),
      nonce: `until=${timeMs + VALID_MS}:${toHex(randomBytes(16))}`,
    });
    const batch = await signBatch(this.#signer, [record, ...transactions], { final: true });
    if (secrets) batch.private = { bodies: secrets.rows.map(row => row.body), holders: secrets.definition.holders };
    this.#batch = batch;
    return batch;
  }

  /** @param {unknown} failure */
  async #readRecord(failure) {
    try {
      return await writeStatus(this.#client, this.#signer, this.#key);
    } catch (error) {
      throw this.#unknown(`reading its record failed (${messageOf(error)}) after this failure`, failure);
    }
  }

  /**
   * The outcome for a key that some attempt has used.
   * @type {(record: Dgt.WriteStatus, describe: () => Promise<Request>) => Promise<Dgt.Written>}
   */
  async #compare(record, describe) {
    const isRepeat = this.#batch?.transactions[0].id !== record.transactionId;
    let request, isSame;
    try {
      const described = (request = await describe());
      isSame = !isRepeat || (await this.#atAHolder(() => this.#isRecorded(described, record)));
    } catch (error) {
      if (isLasting(error)) throw new NotComparable(record, messageOf(error));
      throw this.#unknown('it is used, but comparing the requests failed', error);
    }
    if (!isSame) throw new IdempotencyKeyUsed(record);
    const receipt = request.isCall ? await this.#lastReceipt(record) : null;
    const transactionId = /** @type {string} */ (record.transactionId);
    const firstTimeMs = isRepeat && record.time ? record.time.getTime() : null;
    return { idempotencyKey: this.#key, isRepeat, firstTimeMs, transactionId, batchId: record.batchId, receipt };
  }

  /**
   * The client leaves a node that is no holder, so each repeat goes to the next one.
   * @type {(read: () => Promise<boolean>) => Promise<boolean>}
   */
  async #atAHolder(read) {
    for (let others = nodeCount(this.#client) - 1; ; others--) {
      try {
        return await read();
      } catch (error) {
        if (!others || !hasCode(error, NOT_HOLDER)) throw error;
      }
    }
  }

  /** @type {(record: Dgt.WriteStatus) => Promise<Dgt.Receipt | null>} */
  async #lastReceipt({ receipts, batchId }) {
    if (receipts || !batchId) return receipts?.at(-1) ?? null;
    // The node has the batch, but all its receipts are too large for one response.
    try {
      const { data } = await this.#client.get(`/batches/${batchId}`);
      return await this.#client.receipt(reading(() => data.transactions.at(-1).header_signature));
    } catch (error) {
      if (hasCode(error, HISTORY_NOT_KEPT)) return null;
      throw this.#unknown('the call is done, but reading its receipt failed', error);
    }
  }

  /**
   * Throws a `RangeError` if the requests cannot be compared.
   * @type {(request: Request, record: Dgt.WriteStatus) => Promise<boolean>}
   */
  async #isRecorded({ digest, secrets, createdMs }, record) {
    if (digest !== record.digest) {
      // The same rows have another digest in a container with other columns.
      const isNewer = createdMs && (await createdMs()) > Number(record.time);
      if (isNewer) throw new RangeError('the container was created after that request');
      return false;
    }
    if (secrets && record.privateDigest) return matchPrivateRows(this.#client, secrets, record);
    return !secrets && !record.privateDigest;
  }

  /** @type {(doubt: string, cause: unknown) => Undecided} */
  #unknown(doubt, cause) {
    return new Undecided(this.#batch ?? '', cause, `${doubt}: `, this.#key);
  }
}

/**
 * Returns only if no write with this idempotency key has taken effect, and none ever will. It is safe to repeat.
 * Throws `TooLate` if the write is done, and otherwise `Undecided`.
 * @type {(client: Client, signer: Dgt.Signer, idempotencyKey: string) => Promise<void>}
 */
export const cancelWrite = async (client, signer, idempotencyKey) =>
  new KeyedWrite(client, signer, idempotencyKey).cancel();

/**
 * Whether a retry would fail alike: the rows no longer fit their container, or this client may not read them.
 * @type {(error: unknown) => boolean}
 */
function isLasting(error) {
  if (!(error instanceof NodeError)) return error instanceof TypeError || error instanceof RangeError;
  return error.code === CONTAINER_NOT_FOUND || (error.code !== null && DENIALS.includes(error.status));
}
