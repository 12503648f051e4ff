// Signs the commands that a wallet gives to the family `dec`.

import { randomBytes, signBatch, signTransaction } from '../batch.js';
import { COIN_ADDRESS, SCOPE, accountAddress, decAddress } from '../core/addresses.js';
import { toHex } from '../core/codec/bytes.js';
import { encodeCbor } from '../encode.js';

/** @typedef {import('./terms.js').Terms} Terms */
/**
 * Who signs a command, for which transfer id, and at what time of the chain.
 * @typedef {{ signer: Dgt.Signer, network: string, account: string, transferId: string, timeMs: number }} Signing
 */

/** Before protocol 5, anyone can post a rejected payment again until it expires. */
const VALID_SECONDS = 300;

/** @type {(signing: Signing) => number} */
export const expiryOf = ({ timeMs }) => timeMs + 1000 * VALID_SECONDS;

/** @type {(signing: Signing, terms: Terms) => Promise<Dgt.Batch>} */
export async function signSend(signing, terms) {
  const send = await signOrder(signing, terms, [signing.account, 'accounts'], {}, accountAddress(terms.to));
  return signBatch(signing.signer, [send], { final: true });
}

/** @type {(signing: Signing, terms: Terms, lastsMs: number, call: Dgt.Call) => Promise<Dgt.Batch>} */
export async function signHold(signing, terms, lastsMs, call) {
  const { signer, network, account, transferId, timeMs } = signing;
  const fields = { arbiter: terms.to, until: secondsOf(timeMs + lastsMs) };
  const hold = await signOrder(signing, terms, [transferId, 'holds'], fields, decAddress('holds', transferId, account));
  const nonce = `until=${expiryOf(signing)}:${toHex(randomBytes(16))}`;
  // No simulation sees the hold, so none can tell the addresses.
  const called = await signTransaction(signer, { ...call, inputs: [''], outputs: [''], network, nonce });
  return signBatch(signer, [hold, called], { final: true });
}

/** @type {(signing: Signing) => Promise<Dgt.Batch>} */
export async function signCancel(signing) {
  const command = { Name: [signing.account, 'accounts', SCOPE], Value: valueOf(signing, 'cancel', {}), Verb: 'cancel' };
  return signBatch(signing.signer, [await signCommand(signing, '1.0', command, [])], { final: true });
}

/**
 * @param {Signing} signing
 * @param {Terms} terms
 * @param {[name: string, group: string]} subject
 * @param {object} fields
 * @param {string} written The address that changes besides the account's.
 */
function signOrder(signing, { verb, to, amount, now, once }, subject, fields, written) {
  const command = {
    Name: [...subject, SCOPE],
    To: [[to, 'accounts', SCOPE]],
    Value: valueOf(signing, verb, { ...fields, now, val: amount }),
    Verb: verb,
  };
  // It is no field of the payload, because protocols before 6 would ignore that, and pay.
  const version = once ? '1.1' : '1.0';
  return signCommand(signing, version, command, [written]);
}

/** @type {(signing: Signing, verb: string, fields: object) => object} */
const valueOf = ({ network, account, transferId, timeMs }, verb, fields) => ({
  [verb]: { by: account, tid: transferId, ...fields },
  network,
  // From protocol 6 on, this keeps the id out of the account's list, which takes only 1,000 a week.
  record_only: true,
  timestamp: secondsOf(timeMs),
  valid: BigInt(VALID_SECONDS),
});

/** @type {(signing: Signing, version: string, command: object, written: string[]) => Promise<Dgt.Transaction>} */
function signCommand({ signer, network, account }, version, command, written) {
  const outputs = [accountAddress(account), ...written];
  const inputs = [...outputs, COIN_ADDRESS];
  const payload = encodeCbor({ val: encodeCbor(command) });
  return signTransaction(signer, { family: 'dec', version, payload, inputs, outputs, network });
}

/**
 * With milliseconds, since an approval counts only if it is later than its signer's last `cancel`.
 * @type {(ms: number) => string}
 */
const secondsOf = ms => `${ms}`.replace(/\d{3}$/, '.$&');
