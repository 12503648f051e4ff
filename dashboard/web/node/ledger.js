// Look-ups that several pages need.

import { frame as words } from '../words/en.js';
import { fill, parseHeight, parseTime } from '../words/format.js';
import { RestError } from './rest.js';

/** @type {(height: bigint | string) => string} */
export const position = height => `0x${BigInt(height).toString(16)}`;

/** @type {(message: string) => Error} */
export const notFound = message => new RestError({ title: words.notFound, message });

/** @type {(visit: Visit, height?: bigint) => Promise<Rest.Vertex>} */
export const blockAt = async ({ get }, height) =>
  (await get('dag', { limit: 1, start: height === undefined ? null : position(height) })).data[0];

/**
 * Finds a block by id or height, or the newest block as of a date and time. Defaults to the head.
 * @type {(visit: Visit, wanted?: string) => Promise<Rest.Vertex>}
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

/** @type {(visit: Visit, time: number, high: bigint) => Promise<Rest.Vertex>} */
async function searchByTime(visit, time, high) {
  if (Number.isNaN(time)) throw notFound(words.badMoment);
  /** @type {Rest.VertexList} */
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
 * @type {(visit: Visit, address: string, head?: string) => Promise<StateValue>}
 */
export const valueAt = async ({ get }, address, head) => ({
  address,
  data: (await get('state', { address, head })).data[0]?.data ?? null,
});

export const byPlace = new Intl.Collator('en', { numeric: true }).compare;

/** @type {(visit: Visit) => Promise<Validator[]>} */
export async function readValidators({ get }) {
  /** @type {Rest.TopologyAnswer} */
  const { data } = await get('topology');
  return Object.values(data.children)
    .flatMap(({ name, children }) => Object.values(children).map(validator => ({ ...validator, cluster: name })))
    .sort((a, b) => byPlace(a.validator, b.validator));
}
