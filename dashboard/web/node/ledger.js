// Look-ups that several pages need.

import { fromBase64 } from '../client.js';
import { dottedAddress } from '../families/common.js';
import { SETTINGS, VOTE, decodeProposals, decodeSettings } from '../families/settings.js';
import { frame as words } from '../words/en.js';
import { fill, parseHeight, parseTime } from '../words/format.js';
import { HISTORY_NOT_KEPT, RestError } from './rest.js';

const [INSTANT_OPEN, INSTANT_TOO_EARLY] = [161, 162];
const DAY_MS = 86_400_000;

/** @param {bigint | string} height */
export const position = height => `0x${BigInt(height).toString(16)}`;

/** @param {string} message */
export const notFound = message => new RestError({ title: words.notFound, message });

/** @type {Loader<[bigint?], Rest.Vertex>} */
export const blockAt = async ({ get }, height) =>
  (await get('dag', { limit: 1, start: height === undefined ? null : position(height) })).data[0];

/**
 * Finds a block by id or height, or the newest block as of a date and time. Defaults to the head.
 * @type {Loader<[string?], Rest.Vertex & { isOpen?: boolean }>}
 */
export async function findBlock(visit, wanted = '') {
  if (/^[0-9a-f]{128}$/.test(wanted)) return (await visit.get(`dag/${wanted}`)).data;
  const head = await blockAt(visit);
  const [newest, height, time] = [BigInt(head.block_num), parseHeight(wanted), parseTime(wanted)];
  if (!wanted) return head;
  if (height === undefined) return (await blockAsOf(visit, time, head)) ?? { ...head, isOpen: true };
  if (height > newest) throw notFound(fill(words.aboveHead, newest));
  return blockAt(visit, height);
}

/**
 * Nothing if the chain may still get blocks up to that time.
 * @type {Loader<[number, Rest.Vertex], Rest.Vertex | undefined>}
 */
async function blockAsOf(visit, time, head) {
  if (Number.isNaN(time)) throw notFound(words.badMoment);
  if (time > Math.max(Date.now(), Number(head.time_ms)) + DAY_MS) return undefined;
  try {
    return (await visit.get('dag', { limit: 1, head: new Date(time).toISOString() })).data[0];
  } catch (error) {
    const code = error instanceof RestError && error.code;
    if (code === INSTANT_OPEN) return undefined;
    if (code === INSTANT_TOO_EARLY) throw notFound(words.beforeGenesis);
    if (code !== HISTORY_NOT_KEPT) throw error;
    const { paging } = await visit.get('dag', { limit: 1 });
    throw notFound(fill(words.belowBase, BigInt(paging.base ?? 0)));
  }
}

/**
 * What makes a suggested command read the block that the page shows, if the user has chosen one.
 * @type {(chosen: string | undefined, block: Rest.Vertex) => string[]}
 */
export const atFlag = (chosen, block) => (chosen ? ['--at', block.block_num] : []);

/**
 * Reads the value at an address. Uses `/state?address=`, which does not treat a missing value as an error.
 * @type {Loader<[string, string?], StateValue>}
 */
export const valueAt = async ({ get }, address, head) => ({
  address,
  data: (await get('state', { address, head })).data[0]?.data ?? null,
});

/** @type {Loader<[string, string?], string>} */
export async function readSetting(visit, name, head = undefined) {
  const { data } = await valueAt(visit, dottedAddress(SETTINGS, name), head);
  return decodeSettings(fromBase64(data ?? '')).find(([key]) => key === name)?.[1] ?? '';
}

/** @type {Loader<[string?], Voting>} */
export async function readVoting(visit, head = undefined) {
  const [keys, threshold, open] = await Promise.all(
    ['authorized_keys', 'approval_threshold', 'proposals'].map(it => readSetting(visit, VOTE + it, head)),
  );
  return { keys, needed: threshold || 1, proposals: decodeProposals(open) };
}

export const byPlace = new Intl.Collator('en', { numeric: true }).compare;

/** @type {Loader<[], Validator[]>} */
export async function readValidators({ get }) {
  const { data } = await get('topology');
  return Object.values(data.children)
    .flatMap(({ name, children }) => Object.values(children).map(validator => ({ ...validator, cluster: name })))
    .sort((a, b) => byPlace(a.validator, b.validator));
}
