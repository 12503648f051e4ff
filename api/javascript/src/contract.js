// A contract whose calls and answers are JSON, as the SDK makes them.

import { call } from './call.js';
import { reading } from './errors.js';
import { checkNoOptions, checkSigner, checkedOptions, isActor } from './forms.js';
import { decodeJson, encodeJson, encodeSortedJson } from './json.js';

/** A query needs a signer, but no signature. This is the base point of ed25519. */
const ANYBODY = `58${'66'.repeat(31)}`;

/** A contract by its name. `signer` signs the calls; queries need none. */
export class Contract {
  #client;
  #signer;

  /**
   * @param {import('./client.js').Client} client
   * @param {string} name
   * @param {Dgt.Signer} [signer]
   * @param {{ version?: string }} options
   */
  constructor(client, name, signer, options = {}) {
    if (signer) checkSigner(signer);
    const { version = '1.0' } = checkedOptions(options, 'version');
    this.#client = client;
    this.#signer = signer;
    /** @readonly */
    this.name = name;
    /** @readonly */
    this.version = version;
  }

  /**
   * Executes a command without sending it, and returns the contract's answer, in which each integer is a bigint.
   * @param {unknown} command
   * @param {never} [surplus]
   * @returns {Promise<any>} Undefined if the contract gave no answer.
   */
  async query(command, surplus) {
    checkNoOptions(surplus);
    const caller = isActor(this.#signer) ? this.#signer : (this.#signer?.publicKey ?? ANYBODY);
    const [answer] = (await this.#client.simulate(caller, this.callOf(command))).data;
    return answer && reading(() => decodeJson(answer));
  }

  /**
   * Signs a command without sending it, for `Client.commit`. Throws `WouldBeRejected` if it would fail now.
   * @param {unknown} command
   * @param {Dgt.CallOptions} [options]
   */
  async prepare(command, options) {
    return this.#client.prepare(this.#requiredSigner(), this.callOf(command), options);
  }

  #requiredSigner() {
    if (!this.#signer) throw new TypeError('a call needs a key: new Contract(client, name, key)');
    return this.#signer;
  }

  /**
   * Prepares a command, and returns when it is committed. With an `idempotencyKey`, it takes effect at most once.
   * @template {string | undefined} [Key=undefined]
   * @param {unknown} command
   * @param {Dgt.CallOptions & Dgt.KeyOption<Key>} [options]
   * @returns {Promise<Dgt.WriteResult<Key, Dgt.Receipt>>}
   */
  async call(command, options = {}) {
    // A retry must send the same bytes, in whichever order the command's fields were set.
    const payload = options?.idempotencyKey === undefined ? encodeJson(command) : encodeSortedJson(command);
    return call(this.#client, this.#requiredSigner(), { family: this.name, version: this.version, payload }, options);
  }

  /**
   * A command as `Wallet.hold` takes it.
   * @param {unknown} command
   * @returns {Dgt.Call}
   */
  callOf(command) {
    return { family: this.name, version: this.version, payload: encodeJson(command) };
  }
}
