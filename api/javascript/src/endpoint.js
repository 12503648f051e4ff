// HTTP with one node: its login, its turns, and what its answers mean.

import { randomBytes } from './batch.js';
import { toHex } from './core/codec/bytes.js';
import { RestError, readJson } from './core/rest.js';
import { BadAnswer, DENIALS, NodeError, Passing } from './errors.js';
import { Unsent, failureOf, whyLost } from './failures.js';
import { checked, checkedOptions } from './forms.js';
import { Lanes } from './lane.js';
import { unlessAborted } from './limit.js';
import { FOREIGN, NETWORK_PARAMETER, POSITION_HEADER } from './session.js';
import { Transport, warnOfSilence } from './transport.js';

/** @typedef {import('./limit.js').Limit} Limit */
/** @typedef {import('./transport.js').Answer} Answer */
/** @typedef {{ type: string, bytes: Dgt.Bytes }} Body */

const READY_HEADER = 'dgt-ready';
export const FRESH_UNSUPPORTED = 154;
const OWN_MACHINE = /^(localhost|127(\.\d+){3}|\[::1\])$/;
/** @type {import('./forms.js').Form} */
const TOKEN = [/^\s*[\w.~+/=-]+\s*$/, 'a token: the word that `dgt client add` printed, or a JWT'];

/** @type {(token: unknown) => string} */
const bearer = token => `Bearer ${checked(token, TOKEN).trim()}`;

/**
 * A page may name its node relative to itself. The errors of `URL` quote their input, which may have a secret.
 * @type {(text: string) => URL}
 */
function parseUrl(text) {
  try {
    const url = new URL(text, text.startsWith('/') ? globalThis.location?.href : undefined);
    if (/^https?:$/.test(url.protocol) && url.href === url.origin + url.pathname) return url;
  } catch {
    // The error below says what to do.
  }
  throw new TypeError("a node's URL must look like http://HOST:PORT, without a user, a password or a query");
}

export class Endpoint {
  #token;
  #transport;
  #session;
  #isUnready = false;
  /** @type {import('./gathering.js').Gathering | undefined} */
  gathering;

  /**
   * @param {Dgt.NodeAddress} address
   * @param {NonNullable<Dgt.ClientOptions['fetch']>} send
   * @param {import('./session.js').Session} session
   * @param {number} connections
   */
  constructor(address, send, session, connections) {
    const { url, token } = checkedOptions(typeof address === 'string' ? { url: address } : address, 'url', 'token');
    const { protocol, hostname, href } = parseUrl(url);
    this.url = href.replace(/\/+$/, '');
    this.isLoopback = OWN_MACHINE.test(hostname);
    if (token !== undefined && protocol !== 'https:' && !this.isLoopback) {
      throw new TypeError(`${this.url}: https is required to send a token to another machine`);
    }
    if (token !== undefined && typeof token !== 'function') bearer(token);
    this.lanes = new Lanes(connections);
    this.#token = token;
    this.#session = session;
    session.nodes.add(this.url);
    this.#transport = new Transport(this.url, send);
  }

  /**
   * Gets JSON when it is this request's turn, as of the session's position or later. With a `body`, it posts.
   * @type {(limit: Limit, path: string, query?: Dgt.Query, body?: Body) => Promise<any>}
   */
  ask(limit, path, query = {}, body = undefined) {
    const { reads, posts, waits } = this.lanes;
    const lane = hasBatches(path, body) ? posts : `${query.wait ?? 0}` === '0' ? reads : waits;
    return this.lanes.inTurn(lane, limit, () => this.#askInSession(limit, path, query, body));
  }

  /** @type {(limit: Limit, path: string, query: Dgt.Query, body?: Body) => Promise<any>} */
  async #askInSession(limit, path, query, body) {
    // A cache may be set up to ignore `Cache-Control`.
    const nonce = !body && (query.fresh || path === '/batch_statuses') ? toHex(randomBytes(8)) : null;
    // The URL may lead to a fork since the last check, and a post cannot be taken back. The pin is no header, because
    // the CORS rules of nodes forbid that.
    const pin = { [NETWORK_PARAMETER]: hasBatches(path, body) ? this.#session.pinnedNetwork : null };
    // A node of 0.6.0 refuses this parameter from a limited token, so a ready node never gets it.
    const stale = this.#session.acceptsStale && this.#isUnready ? true : null;
    const answer = await this.#send(limit, path, { seen: this.#session.position, nonce, stale, ...query, ...pin }, body);
    const { ok, headers } = answer.response;
    const position = headers.get(POSITION_HEADER);
    const ignoresFresh = query.fresh && !position;
    if (ignoresFresh && ok) throw this.#freshUnsupported();
    try {
      const json = await this.#read(answer);
      this.#session.learn(this.url, position);
      return json;
    } catch (error) {
      if (!(error instanceof NodeError)) throw error;
      // A proxy's 404 has no position either, and says nothing about the node.
      if (ignoresFresh && error.status === 404 && error.code !== null) throw this.#freshUnsupported();
      this.#session.learn(this.url, position, error.code);
      throw error.code === FOREIGN && this.#session.position ? new Passing(error.message, 0, error) : error;
    }
  }

  #freshUnsupported() {
    const reason =
      `Fresh reads and conditional writes need the header ${POSITION_HEADER}, but the response from ${this.url} ` +
      'has none; check that no proxy drops it';
    return new NodeError(409, FRESH_UNSUPPORTED, reason);
  }

  /**
   * Gets JSON from a node that may belong to any network.
   * @type {(limit: Limit, path: string) => Promise<any>}
   */
  askApart(limit, path) {
    return this.lanes.inTurn(this.lanes.reads, limit, async () => this.#read(await this.#send(limit, path, {})));
  }

  /**
   * Sends a request without waiting for a turn, and gives the response if it is a success.
   * @type {(limit: Limit, path: string, query: Dgt.Query) => Promise<Response>}
   */
  async open(limit, path, query) {
    const answer = await this.#send(limit, path, query);
    try {
      if (!answer.response.ok) await this.#read(answer);
    } finally {
      // Also after a refusal, which says nothing about the pinned network if another one has sent it.
      this.#session.checkPosition(this.url, answer.response.headers.get(POSITION_HEADER));
    }
    return answer.response;
  }

  /** @type {(limit: Limit, path: string, query: Dgt.Query, body?: Body) => Promise<Answer>} */
  async #send(limit, path, query, body = undefined) {
    const pairs = Object.entries(query).flatMap(([name, value]) => (value == null ? [] : [[name, `${value}`]]));
    const answer = await this.#transport.exchange(limit, {
      target: `${path}${pairs.length ? `?${new URLSearchParams(pairs)}` : ''}`,
      headers: { ...(await this.#login(limit)), ...(body && { 'Content-Type': body.type }) },
      body: body?.bytes,
      hasBatches: hasBatches(path, body),
      isHeld: (query.wait ?? query.verdict) != null,
    });
    limit.isUnready = answer.response.headers.get(READY_HEADER) === 'false';
    this.#isUnready = limit.isUnready;
    return answer;
  }

  /** @param {Limit} limit */
  async #login(limit) {
    if (this.#token === undefined) return undefined;
    try {
      limit.signal.throwIfAborted();
      const token = typeof this.#token === 'function' ? this.#token() : this.#token;
      return { Authorization: bearer(await unlessAborted(token, limit.signal)) };
    } catch (error) {
      // A function that fails may do so after a batch was posted, so it counts as any other failure of a request.
      throw new Unsent(whyLost(error, limit));
    }
  }

  /** @type {(answer: Answer) => Promise<any>} */
  async #read({ response, transfer }) {
    try {
      transfer.received(0);
      return await readJson(response, transfer);
    } catch (error) {
      if (transfer.hasStalled) warnOfSilence(this.url);
      if (!(error instanceof RestError)) throw new Passing(whyLost(error, transfer));
      if (response.ok) {
        throw new BadAnswer(`the response from ${this.url} is too large or not JSON; is this a REST port?`);
      }
      const code = error.code ?? null;
      const source = DENIALS.includes(response.status) ? `${this.url}: ` : '';
      const reason = source + error.message.slice(0, code ? 65_536 : 200);
      const refusal = new NodeError(response.status, code, reason, error.causeCode, error.overBudget);
      refusal.url = this.url;
      throw failureOf(refusal, response);
    } finally {
      transfer.end();
    }
  }
}

/** @type {(path: string, body?: Body) => boolean} */
const hasBatches = (path, body) => !!body && path.endsWith('/batches');
