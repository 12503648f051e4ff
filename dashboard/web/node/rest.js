// Reads from the node that serves the page.

import { RestError, TimeLimit, readJson } from '../client.js';
import { frame as words } from '../words/en.js';

export { RestError };

const TIMEOUT_MS = 10_000;
/** The code of the error for an item at or below the node's base. */
export const HISTORY_NOT_KEPT = 138;

/** @type {(query?: Query) => string} */
export function queryString(query = {}) {
  const pairs = Object.entries(query).flatMap(([name, value]) => ((value ?? '') === '' ? [] : [[name, `${value}`]]));
  return pairs.length ? `?${new URLSearchParams(pairs)}` : '';
}

/**
 * The URL of a route. It is resolved relative to the page, so that it works behind any proxy path.
 * @type {(path: string, query?: Query) => string}
 */
export const urlOf = (path, query) => new URL(`../${path}${queryString(query)}`, location.href).href;

/** @type {Get} */
export async function get(signal, path, query = {}, credentials = undefined) {
  const limit = new TimeLimit(TIMEOUT_MS, signal);
  try {
    return await readJson(await fetch(urlOf(path, query), { signal: limit.signal, credentials }), limit);
  } catch (error) {
    throw error instanceof RestError ? error : new RestError({ title: words.noAnswer, message: words.noAnswerWhy });
  } finally {
    limit.end();
  }
}
