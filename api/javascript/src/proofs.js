// Reads that need no trust in the node. A valid proof may be for another item, so each also checks what it is about.

import { fromBase64 } from './core/codec/bytes.js';
import { verify } from './core/proof/verify.js';
import { InvalidProof } from './errors.js';
import { ADDRESS, ID, checked, checkedOptions } from './forms.js';

/** @typedef {import('./client.js').Client} Client */

/** @type {(client: Client, trust: Dgt.Trust, document: unknown) => Promise<Dgt.Claim>} */
async function claimOf(client, trust, document) {
  // Without it, the node would supply the keys that vouch for it.
  if (!trust?.genesis) throw new TypeError('expected the result of parseTrust on the output of `dgt genesis show`');
  const verdict = await verify(document, (await client.get('/network')).data, trust);
  if (verdict.result === 'invalid') throw new InvalidProof(verdict.reason);
  if (verdict.result === 'recorded') throw new InvalidProof('The proof does not show that the order was executed.');
  return verdict.claim;
}

/**
 * The value at an address, or null, as of `block`. Without `head` the node chooses that block, so check its time.
 * @param {Client} client
 * @param {Dgt.Trust} trust
 * @param {string} address
 * @param {{ head?: string }} options
 * @returns {Promise<{ value: Dgt.Bytes | null, block: Dgt.Header, unvoted: Dgt.Unvoted[] }>}
 */
export async function proveState(client, trust, address, options = {}) {
  const { head } = checkedOptions(options, 'head');
  const { data } = await client.get(`/state/${checked(address, ADDRESS)}`, { proof: true, head });
  const { header, values, transactionId, unvoted } = await claimOf(client, trust, { data });
  const [found] = values ?? [];
  // A receipt has values, too, but a later transaction of its block may have replaced them.
  if (transactionId || found?.address !== address || header.id !== (head ?? header.id)) {
    throw new InvalidProof('The proof belongs to another address or block.');
  }
  return { value: found.data === null ? null : fromBase64(found.data), block: header, unvoted };
}

/**
 * That a transaction is final, with its signer, payload, events and changes. It fails for an approval that has
 * executed nothing.
 * @param {Client} client
 * @param {Dgt.Trust} trust
 * @param {string} transactionId
 * @returns {Promise<Dgt.Claim>}
 */
export async function proveTransaction(client, trust, transactionId) {
  const { data } = await client.get(`/transactions/${checked(transactionId, ID)}/proof`);
  const receipt = (await client.get(`/receipts/${transactionId}/proof`)).data;
  const claim = await claimOf(client, trust, { data, receipt });
  if (claim.transactionId !== transactionId || !claim.transaction || !claim.events) {
    throw new InvalidProof('The proof belongs to another transaction.');
  }
  return claim;
}
