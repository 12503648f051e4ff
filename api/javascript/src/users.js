// A member enrols and removes its users. Each call reads the user's record first, and sends only what that lacks.
// These are the rules of the Rust client, in api/client/src/users.

import { integerOf, listOf, timeOf } from './answers.js';
import { randomBytes, signBatch, signTransaction } from './batch.js';
import { isStrict, requirePin, requireProtocol, signingNetwork } from './client.js';
import { fromBase64, toHex } from './core/codec/bytes.js';
import { encodeCbor } from './encode.js';
import { UserError, againIfRejected, reading } from './errors.js';
import { ID, PUBLIC_KEY, TEXT, checkSigner, checked, checkedInteger, checkedOptions } from './forms.js';
import { decodeJson } from './json.js';
import { LABEL, ROLE, USERS, idOf, memberId, userAddress } from './members.js';

/** @typedef {import('./client.js').Client} Client */
/** @typedef {ReturnType<typeof requestIn>} Request */
/** @typedef {(member: string, old: Dgt.User | null) => Promise<Dgt.User>} Decide Gives `old` for no change. */

/** Otherwise a member with millions of users could hold up another's enrolment. */
const SEARCHED_USERS = 100_000;
const VALID_MS = 300_000;
const ASK_AGAIN = 'its owner must run `dgt member request` again';

/**
 * The record of a key that a member has enrolled, also if it is removed.
 * @type {(client: Client, publicKey: string) => Promise<Dgt.User | null>}
 */
export async function user(client, publicKey) {
  const record = await client.state(userAddress(checked(publicKey, PUBLIC_KEY)));
  return record && reading(() => userOf(record));
}

/**
 * The users of a member, given by its name or id, also the removed ones. It reads those of all members.
 * @type {(client: Client, member: string) => AsyncGenerator<Dgt.User, void>}
 */
export async function* users(client, member) {
  const wanted = await memberId(client, member);
  for await (const found of allUsers(client)) if (found.member === wanted) yield found;
}

/**
 * Enrols the key that has signed an `enrolmentRequest`, with its member's admin key.
 * Make sure that the request is the applicant's: anybody can write one under any label. A repeat changes nothing, and
 * throws `UserError` if the user has other terms by now.
 * @type {(client: Client, admin: Dgt.Signer, request: string, enrolment?: Dgt.Enrolment) => Promise<Dgt.UserChange>}
 */
export async function enrol(client, admin, request, enrolment = {}) {
  checkedOptions(enrolment, 'roles', 'expires', 'lastsMs', 'label', 'force');
  const { expires = null, lastsMs, force = false } = enrolment;
  if (expires && lastsMs !== undefined) throw new RangeError('give either expires or lastsMs');
  const asked = requestIn(request);
  const label = checkedLabel(enrolment.label ?? asked.label);
  const roles = [...new Set(listOf(enrolment.roles ?? [], it => checked(it, ROLE)))].sort();
  /** @type {Decide} */
  const decide = async (member, old) => {
    const nowMs = await client.now();
    const end = lastsMs === undefined ? expires : new Date(nowMs + Number(checkedInteger(lastsMs)));
    if (old?.member === member && !old.removed) return checkedSame(old, { ...enrolment, roles }, nowMs);
    checkRequest(asked, { member, network: await signingNetwork(client), force }, old);
    const wanted = { key: asked.key, member, label, roles, expires: end, removed: false, sequence: asked.sequence };
    await checkLabel(client, wanted);
    return wanted;
  };
  checkSigner(admin);
  requirePin(client);
  await requireProtocol(client);
  return change(client, admin, asked.key, decide, asked.consent);
}

/**
 * Removes a user, who loses the member's rights from the next block on. The network needs protocol 5. It is safe to
 * repeat. It takes no label, since that may be somebody else's by then.
 * @type {(client: Client, admin: Dgt.Signer, publicKey: string) => Promise<Dgt.UserChange>}
 */
export const removeUser = (client, admin, publicKey) =>
  change(client, admin, publicKey, async (member, old) => {
    if (old?.member !== member) throw new UserError(`${publicKey} is not a user of this member`);
    return old.removed ? old : { ...old, removed: true, sequence: old.sequence + 1n };
  });

/**
 * @param {Client} client
 * @param {Dgt.Signer} admin
 * @param {string} key
 * @param {Decide} decide
 * @param {string} [consent]
 * @returns {Promise<Dgt.UserChange>}
 */
async function change(client, admin, key, decide, consent) {
  checkSigner(admin);
  requirePin(client);
  return againIfRejected(async () => {
    // A node that is behind could call a user removed who is not.
    const old = await user(client.fresh(), key);
    const wanted = await decide(await idOf(client, admin.publicKey), old);
    if (wanted !== old) await client.submit(await sign(client, admin, wanted, consent));
    return { user: wanted, isRepeat: wanted === old };
  });
}

/** @type {(client: Client, admin: Dgt.Signer, wanted: Dgt.User, consent?: string) => Promise<Dgt.Batch>} */
async function sign(client, admin, { key, sequence, removed, label, roles, expires }, consent) {
  const Expires = expires ? checkedInteger(expires.getTime()) : undefined;
  const own = removed ? { Verb: 'remove' } : { Verb: 'enrol', Label: label, Roles: roles, Expires, Consent: consent };
  const transaction = await signTransaction(admin, {
    family: 'dgt_user',
    // No policy blocks version 1.1, which only removes.
    version: removed ? '1.1' : '1.0',
    payload: encodeCbor({ Key: key, Sequence: sequence, ...own }),
    inputs: [userAddress(key)],
    outputs: [userAddress(key)],
    network: await signingNetwork(client),
    nonce: `until=${(await client.now()) + VALID_MS}:${toHex(randomBytes(16))}`,
  });
  return signBatch(admin, [transaction], { final: true });
}

/**
 * Throws unless a repeat of this enrolment would have left the record as it is.
 * @type {(old: Dgt.User, enrolment: Dgt.Enrolment & { roles: string[] }, nowMs: number) => Dgt.User}
 */
function checkedSame(old, { label = old.label, roles, expires, lastsMs }, nowMs) {
  const [text, endMs] = [`${old.label} is enrolled already`, old.expires?.getTime() ?? Infinity];
  if (endMs < nowMs) throw new UserError(`${text}, but has expired; renew it with \`dgt member change --expires\``);
  // The record does not tell whether a duration is the one that it was enrolled with.
  const hasExpiry = expires ? expires.getTime() === endMs : lastsMs === undefined || old.expires !== null;
  if (hasExpiry && label === old.label && (!roles.length || `${roles}` === `${old.roles}`)) return old;
  throw new UserError(`${text}; change its roles or expiry with \`dgt member change\``);
}

/**
 * The ledger checks the signature.
 * @type {(request: Request, admin: { member: string, network: string, force: boolean }, old: Dgt.User | null) => void}
 */
function checkRequest(request, { member, network, force }, old) {
  if (old?.member === member && !force) {
    throw new UserError('you have removed this key; have its owner create a new one, or set force');
  }
  if (old && !force) throw new UserError(`this key belongs to ${old.member}; if that is a former member, set force`);
  if (request.member !== member) throw new UserError(`the request is for another member, ${request.member}`);
  if (request.network !== network) {
    throw new UserError(`the request is for another network, or from before a rollback; ${ASK_AGAIN}`);
  }
  if (old && request.sequence <= old.sequence) throw new UserError(`the request is outdated; ${ASK_AGAIN}`);
}

/** @type {(client: Client, wanted: Dgt.User) => Promise<void>} */
async function checkLabel(client, { key, member, label }) {
  let searched = 0;
  for await (const other of allUsers(client)) {
    if (searched++ === SEARCHED_USERS) {
      const doubt = `only the first ${SEARCHED_USERS} users were searched for the label ${label}`;
      if (isStrict(client)) throw new UserError(doubt);
      console.warn(`dgt: ${doubt}`);
      return;
    }
    const isColleague = other.member === member && !other.removed && other.key !== key;
    if (isColleague && other.label.toLowerCase() === label.toLowerCase()) {
      throw new UserError(`two keys would have the label ${label}: remove the old one first, or choose another`);
    }
  }
}

/**
 * No error quotes the text, which may be a private key. Mail programs break long lines.
 * @param {string} text
 */
function requestIn(text) {
  const words = checked(text, TEXT).trim().split(/\s+/);
  const [mark, label, key, member, network, sequence, consent] = words;
  if (words.length !== 7 || mark !== 'dgt-request') {
    throw new RangeError('expected one request: the 7 words that `dgt member request` prints');
  }
  for (const it of [key, member]) checked(it, PUBLIC_KEY);
  return { label, key, member, network, sequence: integerOf(sequence), consent: checked(consent, ID) };
}

/** @type {(text: string) => string} */
function checkedLabel(text) {
  // `dgt member remove` would take it for another user's key or file.
  if (PUBLIC_KEY[0].test(checked(text, LABEL).toLowerCase()) || /^-|\.pub$/.test(text)) {
    throw new RangeError("a label must not look like a key, a key file's name or a command-line option");
  }
  return text;
}

/** @type {(client: Client) => AsyncGenerator<Dgt.User, void>} */
async function* allUsers(client) {
  for await (const { data } of client.pages('/state', { address: USERS, limit: 1000 })) {
    yield* reading(() => data.map(it => userOf(fromBase64(it.data))));
  }
}

/** @type {(record: Uint8Array) => Dgt.User} */
function userOf(record) {
  const found = decodeJson(record);
  return {
    key: checked(found.key, PUBLIC_KEY),
    member: checked(found.member, PUBLIC_KEY),
    label: checked(found.label, LABEL),
    roles: listOf(found.roles, it => checked(it, ROLE)),
    expires: found.expires_ms === null ? null : timeOf(found.expires_ms),
    removed: found.removed === true,
    sequence: integerOf(found.sequence),
  };
}
