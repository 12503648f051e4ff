// Follows the events of receipts, across the ends of streams and across nodes.

import { eventBlockOf } from './answers.js';
import { LARGEST_ANSWER, piecesOf } from './core/rest.js';
import { BadAnswer, Passing, hasCode, messageOf, reading } from './errors.js';
import { whyLost } from './failures.js';
import { TEXT, checked, checkedOptions } from './forms.js';
import { Limit, pause } from './limit.js';
import { POSITION_HEADER, heightOf } from './session.js';
import { warnOfSilence } from './transport.js';

/** @typedef {import('./endpoint.js').Endpoint} Endpoint */
/** @typedef {{ kind: string, data: string }} Message A comment, which shows that an idle node lives, has no kind. */
/** @typedef {{ node: Endpoint, limit: Limit, first: Message | void, rest: AsyncIterator<Message, void> }} Stream */

/** An idle node sends a comment within 10 s. */
const SILENCE_MS = 45_000;
const RECONNECT_MS = 100;
/** Another node may keep more history, or have the latest rollback. */
const ABOUT_THE_NODE = [138, 150];

/**
 * The parameter `select`.
 * @type {(selectors: (string | Dgt.Selector)[]) => string}
 */
export function selectionOf(selectors) {
  /** @type {(filter_type: string, pairs?: Record<string, string>) => object[]} */
  const filters = (filter_type, pairs = {}) =>
    Object.entries(pairs).map(([key, text]) => ({ filter_type, key, match_string: checked(text, TEXT) }));
  return JSON.stringify(
    selectors
      .map(it => (typeof it === 'string' ? { type: it } : checkedOptions(it, 'type', 'where', 'matching')))
      .map(it => ({
        event_type: checked(it.type, TEXT),
        filters: [...filters('SIMPLE_ANY', it.where), ...filters('REGEX_ANY', it.matching)],
      })),
  );
}

/**
 * Each block replaces the position in `query`.
 * @param {import('./failover.js').Failover} nodes
 * @param {{ select: string, position?: string, from?: bigint }} query
 * @param {AbortSignal} [signal]
 * @returns {AsyncGenerator<Dgt.EventBlock, void>}
 */
export async function* follow(nodes, query, signal) {
  const refusing = new Set();
  let isConfirmed = false;

  /** @type {(node: Endpoint, limit: Limit) => Promise<Stream>} */
  async function connect(node, limit) {
    refusing.delete(node);
    // The stream outlives the attempt.
    const own = new Limit(limit.left(), signal);
    own.silenceMs = limit.silenceMs;
    try {
      return await open(node, own, query);
    } catch (error) {
      const mayDiffer = hasCode(error, ...ABOUT_THE_NODE);
      // Such a refusal is final only if it comes from every node.
      throw mayDiffer && refusing.add(node).size < nodes.nodes.length ? new Passing(messageOf(error)) : error;
    }
  }

  for (; ; await pause(RECONNECT_MS, signal)) {
    // After a rollback the nodes have another network id, and must get to say what it means for the position.
    const namesNetwork = query.position?.split(':').length === 3;
    const { node, limit, first, rest } = await nodes.run(connect, { isRead: false, namesNetwork, signal });
    refusing.clear();
    try {
      if (await nodes.moveIfUnready(node, limit)) continue;
      for (let message = first; message; message = (await rest.next()).value) {
        signal?.throwIfAborted();
        // An idle node cannot be told from one that is cut off, except by asking another.
        if (!message.kind && nodes.nodes.length > 1) break;
        if (message.kind !== 'events') continue;
        const { data } = message;
        const block = reading(() => eventBlockOf(JSON.parse(data)));
        const [height, id] = query.position?.split(':') ?? ['-1'];
        if (block.height <= BigInt(height)) {
          // Each stream begins by confirming the position.
          if (block.id !== id || block.events.length) {
            throw new BadAnswer(`${node.url} sent block ${block.height} after block ${height}`);
          }
          if (isConfirmed) continue;
        }
        [isConfirmed, query] = [true, { select: query.select, position: block.position }];
        nodes.session.see(block.position);
        yield block;
      }
    } catch (error) {
      if (!(error instanceof Passing)) throw error;
      if (limit.signal.aborted && !signal?.aborted) warnOfSilence(node.url);
    } finally {
      limit.end();
    }
    signal?.throwIfAborted();
    nodes.leave(node);
  }
}

/**
 * A stream counts as open when its first message has come.
 * @type {(node: Endpoint, limit: Limit, query: Dgt.Query) => Promise<Stream>}
 */
async function open(node, limit, query) {
  try {
    const response = await node.open(limit, '/events', query);
    if (!response.headers.get('Content-Type')?.startsWith('text/event-stream')) {
      throw new BadAnswer(`the response from ${node.url} is not a stream of events`);
    }
    const rest = messagesOf(response, limit);
    const first = (await rest.next()).value;
    if (!first) throw new Passing('the stream ended without a message');
    const [newest, last] = [response.headers.get(POSITION_HEADER), `${query.position}`].map(heightOf);
    // A node that was restored sends nothing until it has other blocks at that height.
    if (!first.kind && newest >= 0 && newest < last) {
      console.warn(`dgt: ${node.url} is at block ${newest}, but the subscription resumes after block ${last}`);
    }
    return { node, limit, first, rest };
  } catch (error) {
    limit.end();
    throw error;
  }
}

/** @type {(response: Response, limit: Limit) => AsyncGenerator<Message, void>} */
async function* messagesOf(response, limit) {
  let [kind, data] = ['', ''];
  for await (const line of linesOf(response, limit)) {
    if (line.startsWith('event:')) kind = line.slice(6).trim();
    else if (line.startsWith('data:')) data = line.slice(5);
    else if (kind ? !line.trim() : line.startsWith(':')) {
      // The time that the subscriber takes is not the node's.
      limit.set(Infinity);
      yield { kind, data };
      limit.set(SILENCE_MS);
      [kind, data] = ['', ''];
    }
  }
}

/** @type {(response: Response, limit: Limit) => AsyncGenerator<string, void>} */
async function* linesOf(response, limit) {
  let begun = '';
  try {
    for await (const piece of piecesOf(response, limit)) {
      const lines = piece.split('\n');
      lines[0] = begun + lines[0];
      begun = lines.pop() ?? '';
      if (begun.length > LARGEST_ANSWER) throw new BadAnswer('a block of events is too large');
      yield* lines;
    }
  } catch (error) {
    throw error instanceof BadAnswer ? error : new Passing(whyLost(error, limit));
  }
}
