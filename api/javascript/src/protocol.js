// The one check that every write passes before the library signs it.
//
// Already signed batches, votes, `Wallet.withdraw` and `removeUser` do not pass it: a network that has yet to upgrade
// must be able to vote, to stop a payment and to lock a user out.

import { shortHash } from './core/addresses.js';
import { Message } from './core/codec/protobuf.js';
import { FRESH_UNSUPPORTED } from './endpoint.js';
import { Unsupported, hasCode, reading } from './errors.js';
import { concernsAll } from './shared-reads.js';

/** @typedef {import('./client.js').Client} Client */

export const VOTING_FAMILY = 'sawtooth_settings';
const NEEDED = 7;

/** A client and its views share it. Only a success is remembered, and concurrent calls share the read. */
export class ProtocolCheck {
  /** @type {Promise<void> | undefined} */
  #check;
  #rollbacks = 0;

  /**
   * Throws `Unsupported` below protocol 7.
   * @param {Client} client
   * @param {number} rollbacks how many the client has noticed; each may have undone the vote
   * @returns {Promise<void>}
   */
  require(client, rollbacks) {
    if (rollbacks !== this.#rollbacks) {
      this.#rollbacks = rollbacks;
      this.#check = undefined;
    }
    const isJoining = this.#check !== undefined;
    this.#check ??= checkProtocol(client).catch(error => {
      this.#check = undefined;
      throw error;
    });
    return this.#check.catch(error => {
      if (isJoining && !concernsAll(error)) return checkProtocol(client);
      throw error;
    });
  }
}

/** @type {(client: Client) => Promise<void>} */
async function checkProtocol(client) {
  let protocol = await readProtocol(client);
  if (protocol >= NEEDED) return;
  // A node that is behind the vote would refuse the retry of a write that is done.
  try {
    protocol = await readProtocol(client.fresh());
  } catch (error) {
    if (!hasCode(error, FRESH_UNSUPPORTED)) throw error;
  }
  if (protocol < NEEDED) throw new Unsupported(protocol, NEEDED);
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
