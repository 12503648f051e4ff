// The forms of texts, for arguments and answers alike.

/** @typedef {[pattern: RegExp, description: string]} Form */

/** @type {Form} */
export const ID = [/^[0-9a-f]{128}$/, 'an id of 128 lower-case hex characters'];
/** @type {Form} */
export const ADDRESS = [/^[0-9a-f]{70}$/, 'an address of 70 lower-case hex characters'];
/** @type {Form} */
export const PREFIX = [/^([0-9a-f]{2}){0,35}$/, 'an address or its beginning, in pairs of lower-case hex characters'];
/** @type {Form} */
export const PUBLIC_KEY = [/^(0[23])?[0-9a-f]{64}$/, 'a public key of 64 or 66 lower-case hex characters'];
/** @type {Form} */
export const NETWORK = [/^[0-9a-f]{64}$/, "a network's id of 64 lower-case hex characters"];
/** @type {Form} */
export const POSITION = [/^\d{1,20}:[0-9a-f]{128}(:[0-9a-f]{64})?$/, 'the `position` of a block of events'];
/** @type {Form} */
export const DECIMAL = [/^[+-]?\d{1,100}(\.\d{1,100})?$/, "a decimal as a string, such as '10.25'"];
/** @type {Form} */
export const INTEGER = [/^-?\d{1,20}$/, 'an integer'];
/**
 * An encoder would replace half of a surrogate pair without a word.
 * @type {Form}
 */
export const TEXT = [/^(?![^]*?\p{Surrogate})/u, 'a string of whole Unicode characters'];

/**
 * Returns `text` if it has the form. The error does not quote it, since it may be a misplaced secret.
 * @type {(text: unknown, form: Form) => string}
 */
export function checked(text, [pattern, description]) {
  if (typeof text !== 'string' || !pattern.test(text)) throw new TypeError(`expected ${description}`);
  return text;
}

/** @type {(value: unknown) => Uint8Array} */
export function checkedBytes(value) {
  if (!(value instanceof Uint8Array)) throw new TypeError('expected a Uint8Array');
  return value;
}

/** @type {(value: unknown, isRight: boolean, description: string) => void} */
function expect(value, isRight, description) {
  if (value instanceof Promise) throw new TypeError(`expected ${description}, but got a Promise; add await`);
  if (!isRight) throw new TypeError(`expected ${description}`);
}

/** @type {(signer: Dgt.Signer) => void} */
export const checkSigner = signer =>
  expect(signer, typeof signer?.sign === 'function', 'a Key, or an object with publicKey and sign');

/** @type {(signer: unknown) => signer is Dgt.Actor} */
export const isActor = signer => 'roleKey' in Object(signer);

/** @type {(batch: Dgt.Batch) => void} */
export const checkBatch = batch =>
  expect(batch, Array.isArray(batch?.transactions), 'a batch from prepare, signBatch or decodeBatch');

/** A write is less safe without one of these, so a value that got lost on its way must not count as left out. */
const SAFEGUARDS = ['idempotencyKey', 'ifAbsent', 'ifVersions', 'networkId', 'network'];

/**
 * Every object of options or of an order passes here. An ignored `token` would pay coins, and a misspelt `private`
 * would publish a column.
 * @type {<T extends object>(options: T, ...names: (keyof T & string)[]) => T}
 */
export function checkedOptions(options, ...names) {
  expect(options, isRecord(options), `an object with the options ${names.join(', ')}`);
  for (const [key, value] of Object.entries(options)) {
    if (!names.some(name => name === key)) throw new TypeError(`unknown option ${key}; expected ${names.join(', ')}`);
    if (value == null && SAFEGUARDS.includes(key)) {
      throw new TypeError(`${key} is ${value}; give it a value, or leave the field out to write without it`);
    }
  }
  return options;
}

/**
 * Checks the argument after a call's last one. Other calls take their options there, and JavaScript would drop them.
 * @type {(surplus: unknown) => void}
 */
export function checkNoOptions(surplus) {
  const [key] = isRecord(surplus) ? Object.keys(surplus) : [];
  if (key !== undefined) throw new TypeError(`unknown option ${key}; this call takes no separate object of options`);
}

/** @type {(call: Dgt.Call) => Dgt.Call} */
export function checkedCall(call) {
  const { family, version, payload } = checkedOptions(call, 'family', 'version', 'payload');
  return { family, version, payload: checkedBytes(payload) };
}

/**
 * A number beyond 2^53 may have been rounded already.
 * @type {(value: unknown, bits?: number) => bigint}
 */
export function checkedInteger(value, bits = 64) {
  if (typeof value !== 'bigint' && !Number.isSafeInteger(value)) {
    throw new TypeError('expected a bigint, or a whole number below 2^53');
  }
  const integer = BigInt(/** @type {bigint | number} */ (value));
  if (BigInt.asIntN(bits, integer) !== integer) throw new RangeError(`the number does not fit ${bits} bits`);
  return integer;
}

/**
 * Whether it is an object that has nothing but its fields, unlike a Map or a Date.
 * @param {unknown} value
 * @returns {value is Record<string, unknown>}
 */
export const isRecord = value => Object.prototype.toString.call(value) === '[object Object]';

/** No contract has such a name, whatever a node says. */
export const BUILT_IN = /^(bgt|container|dec|intkey|sabre|xcert|xo)$|^(dgt|sawtooth)_/;
