// Reads the names that state values do not carry: those of contracts, and of a row's columns.

import { decodeCbor, fromBase64 } from '../client.js';
import { attempt, notation } from '../codec/guess.js';
import { describeState, stateOf } from '../families/all.js';
import { definitionAddress } from '../families/container.js';
import { valueAt } from './ledger.js';

/** Each takes a request. The rows of further containers are shown without names. */
const CONTAINERS = 16;

/** @type {(families: Rest.Family[], address: string) => string | undefined} */
export function titleOf(families, address) {
  const owners = families.filter(it => it.namespaces.some(own => address.startsWith(own) || own.startsWith(address)));
  return stateOf(address)?.title ?? (owners.flatMap(it => it.contract?.name ?? []).join(', ') || undefined);
}

/**
 * Like `describeState`, with the names that the containers of these values have at the block `head`.
 * @type {Loader<[StateValue[], string], Describer>}
 */
export async function readDescriber(visit, values, head) {
  const wanted = [...new Set(values.flatMap(it => definitionAddress(it.address) ?? []))].slice(0, CONTAINERS);
  // A receipt outlasts the state of its block.
  const found = await Promise.all(wanted.map(it => valueAt(visit, it, head).catch(() => undefined)));
  const definitions = new Map(found.map(it => [it?.address, attempt(() => decodeCbor(fromBase64(it?.data ?? '')))]));
  return it => attempt(() => named(it, definitions.get(definitionAddress(it.address)))) ?? describeState(it);
}

/** @type {(row: StateValue, definition: any) => Described | undefined} */
function named({ data }, { Name: name, Drops, Columns }) {
  if (data === null) return { name, value: null };
  /** @type {unknown[]} */
  const [drops, ...cells] = decodeCbor(fromBase64(data));
  if (drops !== Drops) return undefined;
  return { name, value: cells.map((cell, at) => `${Columns[at][0]}: ${notation(cell)}`).join(', ') };
}
