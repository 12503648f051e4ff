// The tab's single `/live` stream. A hidden tab closes its stream, because browsers limit connections per host.

import { get, urlOf } from './rest.js';

/** A stream that is silent for this long counts as dead. The node sends its status at least every 5 s. */
const SILENCE_MS = 12_000;
const LONGEST_RETRY_SECONDS = 30;

/** @type {Partial<LiveEvents>} */
const newest = {};
const listeners = new EventTarget();
/** @type {Set<string>} */
const undrawn = new Set();
let connection = new AbortController();
let [failures, timer, clockOffset] = [0, 0, 0];
/** @type {number | undefined} */
let heardAt;

/** The time on the node's clock. Block ages use it, because the browser's clock may be wrong. */
export const nodeTime = () => Date.now() + clockOffset;

/**
 * Calls `draw` now with the newest event of this kind, if any. Calls it again on updates, at most once per frame.
 * @type {Watch}
 */
export function watch(kind, draw, signal = undefined) {
  const notify = () => kind in newest && draw(/** @type {LiveEvents} */ (newest)[kind]);
  listeners.addEventListener(kind, notify, { signal });
  notify();
}

/** @type {(kind: keyof LiveEvents, data: any) => void} */
function publish(kind, data) {
  if (kind === 'status') [heardAt, clockOffset] = [Date.now(), data.node.time_ms - Date.now()];
  newest[kind] = data;
  if (!undrawn.size)
    requestAnimationFrame(() => {
      undrawn.forEach(name => listeners.dispatchEvent(new Event(name)));
      undrawn.clear();
    });
  undrawn.add(kind);
}

/** @type {(ms: number, action: () => void) => void} */
function schedule(ms, action) {
  clearTimeout(timer);
  timer = setTimeout(action, ms);
}

function disconnect() {
  clearTimeout(timer);
  connection.abort();
  connection = new AbortController();
}

export function connect() {
  disconnect();
  if (document.hidden) return;
  const source = new EventSource(urlOf('live'));
  connection.signal.onabort = () => source.close();
  source.onerror = retryLater;
  schedule(SILENCE_MS, retryLater);
  for (const kind of /** @type {const} */ (['status', 'blocks', 'view'])) {
    source.addEventListener(kind, event => {
      if (failures) publish('outage', null);
      failures = 0;
      schedule(SILENCE_MS, retryLater);
      publish(kind, JSON.parse(event.data));
    });
  }
}

async function retryLater() {
  disconnect();
  const { signal } = connection;
  // Check whether the node is reachable. The stream can fail while the node is up: the node may have too many streams,
  // or a proxy may buffer the events.
  /** @type {Failure | undefined} */
  let error;
  const status = await get(signal, 'status').catch(it => void (error = it));
  // While the browser asks for a token, only requests without credentials pass.
  if (error && !error.isRefusal) await get(signal, 'status', {}, 'omit').catch(it => it.code && (error = it));
  if (signal.aborted) return;
  if (status) publish('status', status.data);
  const retrySeconds = Math.min(2 ** failures++, LONGEST_RETRY_SECONDS);
  publish('outage', { error, heardAt, retrySeconds });
  schedule(1000 * retrySeconds, connect);
}
