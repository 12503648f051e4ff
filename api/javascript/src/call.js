// Calls a contract or a built-in family with any payload.

import { signCall } from './client.js';
import { concat } from './core/codec/bytes.js';
import { BUILT_IN, TEXT, checked, checkedCall, checkedOptions } from './forms.js';
import { callOperation, requestDigest } from './keyed/digest.js';
import { KeyedWrite } from './keyed/write.js';

/**
 * `Client.prepare` and `Client.commit` in one step. With an `idempotencyKey`, the call takes effect at most once.
 * @template {string | undefined} [Key=undefined]
 * @param {import('./client.js').Client} client
 * @param {Dgt.Signer} signer
 * @param {Dgt.Call} target
 * @param {Dgt.CallOptions & Dgt.KeyOption<Key>} [options]
 * @returns {Promise<Dgt.WriteResult<Key, Dgt.Receipt>>}
 */
export async function call(client, signer, target, options = {}) {
  checkedCall(target);
  checkedOptions(options, 'exact', 'final', 'simulate', 'idempotencyKey');
  const { exact, final = true, simulate, idempotencyKey } = options;
  if (idempotencyKey === undefined) {
    return /** @type {any} */ (client.commit(await client.prepare(signer, target, { exact, final, simulate })));
  }
  if (!final) throw new RangeError('the rejection of a call with an idempotency key is always final');
  if (BUILT_IN.test(target.family)) {
    throw new RangeError(`a call with an idempotency key must go to a contract, but ${target.family} is built in`);
  }
  // The caller may use its buffer again, but the digest must be that of the signed bytes.
  const payload = concat(target.payload);
  const digest = requestDigest([callOperation(checked(target.family, TEXT), payload)]);
  const sign = async () => {
    const { transaction, timeMs } = await signCall(client, signer, { ...target, payload }, { exact, simulate });
    return { transactions: [transaction], timeMs };
  };
  const keyed = new KeyedWrite(client, signer, idempotencyKey);
  return /** @type {any} */ (keyed.run(async () => ({ digest, sign, isCall: true })));
}
