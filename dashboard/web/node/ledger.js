// Look-ups that several pages need.

import { fromBase64 } from '../client.js';
import { dottedAddress } from '../families/common.js';
import { SETTINGS, VOTE, decodeProposals, decodeSettings } from '../families/settings.js';
import { frame as words } from '../words/en.js';
import { fill, parseHeight, parseTime } from '../words/format.js';
import { RestError } from './rest.js';

/** @param {bigint | string} height */
export const position = height => `0x${BigInt(height).toString(16)}`;

/** @param {string} message */
export const notFound = message => new RestError({ title: words.notFound, message });

/** @type {Loader<[bigint?], Rest.Vertex>} */
export const blockAt = async ({ get }, height) =>
  (await get('dag', { limit: 1, start: height === undefined ? null : position(height) })).data[0];

/**
 * Finds a block by id or height, or the newest block as of a date and time. Defaults to the head.
 * @type {Loader<[string?], Rest.Vertex>}
 */
export async function findBlock(visit, wanted = '') {
  if (/^[0-9a-f]{128}$/.test(wanted)) return (await visit.get(`dag/${wanted}`)).data;
  const head = await blockAt(visit);
  const [newest, height, time] = [BigInt(head.block_num), parseHeight(wanted), parseTime(wanted)];
  if (!wanted || time >= Number(head.time_ms)) return head;
  if (height === undefined) return searchByTime(visit, time, newest);
  if (height > newest) throw notFound(fill(words.aboveHead, newest));
  return blockAt(visit, height);
}

/** @type {Loader<[number, bigint], Rest.Vertex>} */
async function searchByTime(visit, time, high) {
  if (Number.isNaN(time)) throw notFound(words.badMoment);
  const { paging } = await visit.get('dag', { limit: 1 });
  let found;
  for (let low = BigInt(paging.base ?? 0); low < high; ) {
    const middle = (low + high) / 2n;
    const block = await blockAt(visit, middle);
    if (Number(block.time_ms) <= time) [found, low] = [block, middle + 1n];
    else high = middle;
  }
  if (!found) throw notFound(paging.base ? fill(words.belowBase, BigInt(paging.base)) : words.beforeGenesis);
  return found;
}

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
