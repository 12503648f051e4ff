// The one check that every write passes before the library signs it.
//
// Already signed batches, votes, `Wallet.withdraw` and `removeUser` do not pass it: a network that has yet to upgrade
// must be able to vote, to stop a payment and to lock a user out.

import { shortHash } from './core/addresses.js';
import { fromText } from './core/codec/bytes.js';
import { Message } from './core/codec/protobuf.js';
import { FRESH_UNSUPPORTED } from './endpoint.js';
import { Unsupported, hasCode, reading } from './errors.js';
import { concernsAll } from './shared-reads.js';

/** @typedef {import('./client.js').Client} Client */
/** @typedef {{ needed: number, feature: string }} Requirement The protocol that a feature needs. */

export const VOTING_FAMILY = 'sawtooth_settings';
const SHORT_KEY_BYTES = 64;
/** @type {Requirement} */
const WRITES = { needed: 7, feature: 'writes' };
/** @type {Requirement} */
const LONG_KEYS = { needed: 8, feature: `idempotency keys of more than ${SHORT_KEY_BYTES} bytes` };

/** @type {(idempotencyKey: string) => Requirement} */
export const requirementOfKey = idempotencyKey =>
  fromText(idempotencyKey).length > SHORT_KEY_BYTES ? LONG_KEYS : WRITES;

/** A client and its views share it. Only a success is remembered, and concurrent calls share the read. */
export class ProtocolCheck {
  /** @type {Map<Requirement, Promise<void>>} */
  #checks = new Map();
  #rollbacks = 0;

  /**
   * Throws `Unsupported` below the protocol that is needed.
   * @param {Client} client
   * @param {number} rollbacks how many the client has noticed; each may have undone the vote
   * @param {Requirement} [requirement]
   * @returns {Promise<void>}
   */
  require(client, rollbacks, requirement = WRITES) {
    if (rollbacks !== this.#rollbacks) {
      this.#rollbacks = rollbacks;
      this.#checks.clear();
    }
    const joined = this.#checks.get(requirement);
    const check =
      joined ??
      checkProtocol(client, requirement).catch(error => {
        this.#checks.delete(requirement);
        throw error;
      });
    this.#checks.set(requirement, check);
    // All calls take the same steps, so they are resumed together and share their next read.
    return check.catch(error => {
      if (joined && !concernsAll(error)) return checkProtocol(client, requirement);
      throw error;
    });
  }
}

/** @type {(client: Client, requirement: Requirement) => Promise<void>} */
async function checkProtocol(client, { needed, feature }) {
  let protocol = await readProtocol(client);
  if (protocol >= needed) return;
  // A node that is behind the vote would refuse the retry of a write that is done.
  try {
    protocol = await readProtocol(client.fresh());
  } catch (error) {
    if (!hasCode(error, FRESH_UNSUPPORTED)) throw error;
  }
  if (protocol < needed) throw new Unsupported(protocol, needed, feature);
}

/** @type {(client: Client) => Promise<number>} */
export async function readProtocol(client) {
  const address = `000000${['dgt', 'protocol', '', ''].map(part => shortHash(part, 16)).join('')}`;
  const setting = (await client.state(address)) ?? new Uint8Array();
  return reading(() => {
    const values = new Map(new Message(setting).messages(1).map(entry => [entry.text(1), entry.text(2)]));
    const [number, before] = [values.get('dgt.protocol'), Number(values.get('dgt.protocol.before'))];
    // Protocol 1 stores any value without effect. Only a checked vote stores the previous number beside it.
    if (before >= 2 && number === `${before + 1}`) return before + 1;
    return number === '2' ? 2 : 1;
  });
}
