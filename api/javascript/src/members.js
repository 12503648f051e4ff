// Members, their roles, and requests to become a user. A member is given by its name, its id or a later admin key.

import { integerOf, listOf } from './answers.js';
import { isStrict, signingNetwork } from './client.js';
import { shortHash } from './core/addresses.js';
import { fromText } from './core/codec/bytes.js';
import { NodeError, reading } from './errors.js';
import { PUBLIC_KEY, TEXT, checkSigner, checked, isActor } from './forms.js';
import { decodeJson } from './json.js';
import { signatureOf } from './signatures.js';
import { accountOf } from './wallet/accounts.js';

/** @typedef {import('./client.js').Client} Client */

/** @type {import('./forms.js').Form} */
export const ROLE = [/^[a-z0-9_.-]{1,32}$/, 'a role of 1 to 32 characters from a-z 0-9 _ . -'];
/** @type {import('./forms.js').Form} */
export const LABEL = [/^[\w.-]{1,64}$/, 'a label of 1 to 64 characters from A-Z a-z 0-9 _ . -'];
export const USERS = '00d002';
/** A key may become an admin key at any time. */
const REMEMBERED_MS = 60_000;
/** @type {WeakMap<Client, { since: number, ids: Map<string, string> }>} */
const remembered = new WeakMap();

/**
 * A signer that signs everything for a role of its user. Before protocol 5, it throws `NodeError` with code 154.
 * @type {(client: Client, signer: Dgt.Signer, member: string, role: string) => Promise<Dgt.Actor>}
 */
export async function actAs(client, signer, member, role) {
  checkSigner(signer);
  return { ...(await roleOf(client, member, role)), publicKey: signer.publicKey, sign: it => signer.sign(it) };
}

/**
 * The public key that owns what a role owns. Pay its `accountOf`. Nothing checks that a user has the role.
 * @type {(client: Client, member: string, role: string) => Promise<string>}
 */
export const roleKey = async (client, member, role) => (await roleOf(client, member, role)).roleKey;

/**
 * The account of a role, which all its users can spend from unless it was opened with other owners.
 * @type {(client: Client, member: string, role: string) => Promise<string>}
 */
export const roleAccount = async (client, member, role) => accountOf(await roleKey(client, member, role));

/**
 * The public key that families see when this signer signs.
 * @type {(client: Client, signer: Dgt.Signer) => Promise<string>}
 */
export const seenAs = async (client, signer) => (isActor(signer) ? signer.roleKey : idOf(client, signer.publicKey));

/** @type {(publicKey: string) => string} */
export const userAddress = publicKey => USERS + shortHash(publicKey, 64);

/**
 * What families see as this signer: the member's id for a later admin key, and otherwise the key itself.
 * @type {(client: Client, publicKey: string) => Promise<string>}
 */
export async function idOf(client, publicKey) {
  const [last, now] = [remembered.get(client), performance.now()];
  const known = last && now - last.since < REMEMBERED_MS ? last : { since: now, ids: new Map() };
  remembered.set(client, known);
  const id = known.ids.get(publicKey) ?? (await readId(client, publicKey));
  // A refusal may pass, so only the node's answer is remembered.
  if (id) known.ids.set(publicKey, id);
  return id ?? publicKey;
}

/**
 * The text of `dgt member request`, for the member's administrator. The label stays on the ledger for ever.
 * @type {(client: Client, signer: Dgt.Signer, member: string, label: string) => Promise<string>}
 */
export async function enrolmentRequest(client, signer, member, label) {
  checkSigner(signer);
  checked(label, LABEL);
  const key = checked(signer.publicKey, PUBLIC_KEY);
  const [network, id] = [await signingNetwork(client), await memberId(client, member)];
  const record = await client.state(userAddress(key));
  const sequence = record ? reading(() => integerOf(`${decodeJson(record).sequence}`)) + 1n : 1n;
  const signature = await signatureOf(signer, fromText(`dgt-enrol:${network}:${id}:${key}:${sequence}`));
  return ['dgt-request', label, key, id, network, sequence, signature].join(' ');
}

/** @type {(client: Client, member: string, role: string) => Promise<Omit<Dgt.Actor, keyof Dgt.Signer>>} */
async function roleOf(client, member, role) {
  checked(role, ROLE);
  // Nobody could spend for the role before protocol 5, or if a node that is behind took a later admin key for the id.
  await client.fresh().get('/dag', { limit: 1 });
  const id = await memberId(client, member);
  return { member: id, role, roleKey: shortHash(`dgt.role.${id}.${role}`, 64) };
}

/** @type {(client: Client, member: string) => Promise<string>} */
export async function memberId(client, member) {
  if (PUBLIC_KEY[0].test(member)) return (await readId(client, member)) ?? member;
  const { data } = await client.get('/status');
  const keys = reading(() => listOf(data.node.members ?? [], it => checked(it.key, PUBLIC_KEY)));
  if (data.node.is_limited) throw new RangeError('the token is limited to containers, and cannot look up members');
  // Unlike the status, these leave out a name that resembles another's.
  const named = [...(await client.names(keys))].filter(([, it]) => it.kind === 'member');
  const [id] = named.find(([, it]) => it.name === member) ?? [];
  if (id) return id;
  throw new RangeError(`expected a member's id, or one of the names [${named.map(([, it]) => it.name).join(', ')}]`);
}

/**
 * A member as a container lists it. A key stays as it is, so that whatever is listed can be removed.
 * @type {(client: Client, member: string) => Promise<string>}
 */
export const holderKey = async (client, member) => (PUBLIC_KEY[0].test(member) ? member : memberId(client, member));

/**
 * A writer as a container lists it, with keys in place of the names in member:NAME[:ROLE] and contract:NAME.
 * @type {(client: Client, writer: string) => Promise<string>}
 */
export async function writerText(client, writer) {
  const [kind, name, ...role] = checked(writer, TEXT).split(':');
  if (kind === 'member' && name && name !== '*') return [kind, await holderKey(client, name), ...role].join(':');
  if (kind !== 'contract' || !name || role.length) return writer;
  const { data } = await client.get('/signer', { contract: name });
  return reading(() => checked(data.signer, PUBLIC_KEY));
}

/** @type {(client: Client, publicKey: string) => Promise<string | undefined>} */
async function readId(client, publicKey) {
  try {
    const { kind = '', member } = (await client.names([publicKey])).get(publicKey) ?? {};
    return member && ['member', 'retired'].includes(kind) ? reading(() => checked(member, PUBLIC_KEY)) : publicKey;
  } catch (error) {
    // A proxy may pass only some routes.
    const isBarred = error instanceof NodeError && error.code === null && [403, 404].includes(error.status);
    // A later admin key would then be taken for itself, and have another account.
    if (isBarred && !isStrict(client)) return undefined;
    throw error;
  }
}
