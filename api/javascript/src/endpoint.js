// HTTP with one node. `fetch` keeps the connections open.

import { RestError, TimeLimit, readJson } from './core/rest.js';
import { BadAnswer, DENIALS, NodeError, Passing, messageOf } from './errors.js';
import { checked, checkedOptions } from './forms.js';
import { FOREIGN, POSITION_HEADER } from './session.js';

/** @typedef {{ type: string, bytes: Dgt.Bytes }} Body */

const PASSING_STATUSES = [408, 429, 500, 502, 503, 504];
const FRESH_UNSUPPORTED = 154;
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
  #fetch;
  #session;
  /** @type {import('./gathering.js').Gathering | undefined} */
  gathering;

  /**
   * @param {Dgt.NodeAddress} address
   * @param {NonNullable<Dgt.ClientOptions['fetch']>} send
   * @param {import('./session.js').Session} session
   */
  constructor(address, send, session) {
    const { url, token } = checkedOptions(typeof address === 'string' ? { url: address } : address, 'url', 'token');
    const { protocol, hostname, href } = parseUrl(url);
    this.url = href.replace(/\/+$/, '');
    if (token !== undefined && protocol !== 'https:' && !OWN_MACHINE.test(hostname)) {
      throw new TypeError(`${this.url}: https is required to send a token to another machine`);
    }
    if (token !== undefined && typeof token !== 'function') bearer(token);
    this.#token = token;
    this.#session = session;
    session.nodes.add(this.url);
    // A browser's `fetch` refuses to be called as a method.
    this.#fetch = send.bind(undefined);
  }

  /**
   * Gets JSON, as of the session's position or later. With a `body`, it posts.
   * @type {(limit: TimeLimit, path: string, query?: Dgt.Query, body?: Body) => Promise<any>}
   */
  async ask(limit, path, query = {}, body = undefined) {
    const response = await this.#send(limit, path, { seen: this.#session.position, ...query }, body);
    const position = response.headers.get(POSITION_HEADER);
    if (query.fresh && query.fresh !== 'false' && !position && (response.ok || response.status === 404)) {
      const reason =
        `Fresh reads and conditional writes need dgt.protocol 5: ${this.url} has version 0.3.0 or older, or a proxy ` +
        `drops the header ${POSITION_HEADER}. Once all nodes are upgraded, the members vote: ` +
        '`dgt proposal create dgt.protocol=5`';
      throw new NodeError(409, FRESH_UNSUPPORTED, reason);
    }
    try {
      const answer = await this.#read(response, limit);
      this.#session.learn(this.url, position);
      return answer;
    } catch (error) {
      if (!(error instanceof NodeError)) throw error;
      this.#session.learn(this.url, position, error.code);
      throw error.code === FOREIGN && this.#session.position ? new Passing(error.message) : error;
    }
  }

  /**
   * Gets JSON from a node that may belong to any network.
   * @type {(limit: TimeLimit, path: string) => Promise<any>}
   */
  async askApart(limit, path) {
    return this.#read(await this.#send(limit, path, {}), limit);
  }

  /**
   * Whether the node answers at all.
   * @type {(ms: number, signal: AbortSignal) => Promise<boolean>}
   */
  async isAlive(ms, signal) {
    const limit = new TimeLimit(ms, signal);
    const error = await this.askApart(limit, '/healthz').catch(error => error);
    limit.end();
    return !(error instanceof Passing);
  }

  /**
   * Sends a request, and gives the response if it is a success.
   * @type {(limit: TimeLimit, path: string, query: Dgt.Query) => Promise<Response>}
   */
  async open(limit, path, query) {
    const response = await this.#send(limit, path, query);
    if (!response.ok) await this.#read(response, limit);
    return response;
  }

  /** @type {(limit: TimeLimit, path: string, query: Dgt.Query, body?: Body) => Promise<Response>} */
  async #send(limit, path, query, body = undefined) {
    const pairs = Object.entries(query).flatMap(([name, value]) => (value == null ? [] : [[name, `${value}`]]));
    try {
      // A function that fails may do so after a batch was posted, so it counts as any other failure of a request.
      const login = await this.#login(limit);
      return await this.#fetch(`${this.url}${path}${pairs.length ? `?${new URLSearchParams(pairs)}` : ''}`, {
        method: body ? 'POST' : 'GET',
        headers: { ...login, ...(body && { 'Content-Type': body.type }) },
        body: body?.bytes,
        signal: limit.signal,
        cache: 'no-store',
        // A redirect would take tokens and private values elsewhere.
        redirect: 'manual',
        // Otherwise a browser asks for a password when the token is refused.
        credentials: login ? 'omit' : 'same-origin',
      });
    } catch (error) {
      throw lost(error, limit);
    }
  }

  /** @param {TimeLimit} limit */
  async #login({ signal }) {
    if (this.#token === undefined) return undefined;
    signal.throwIfAborted();
    const token = typeof this.#token === 'function' ? this.#token() : this.#token;
    const timedOut = new Promise((_, reject) => signal.addEventListener('abort', reject));
    return { Authorization: bearer(await Promise.race([token, timedOut])) };
  }

  /** @type {(response: Response, limit: TimeLimit) => Promise<any>} */
  async #read(response, limit) {
    try {
      return await readJson(response, limit);
    } catch (error) {
      if (!(error instanceof RestError)) throw lost(error, limit);
      if (response.ok) throw new BadAnswer(`the answer of ${this.url} is too large or not JSON; is this a REST port?`);
      const code = typeof error.code === 'number' ? error.code : null;
      const source = DENIALS.includes(response.status) ? `${this.url}: ` : '';
      const refusal = new NodeError(response.status, code, source + error.message.slice(0, code ? 65_536 : 200));
      if (!PASSING_STATUSES.includes(response.status)) throw refusal;
      throw new Passing(refusal.message, pauseOf(response), response.status);
    }
  }
}

/**
 * Node.js has the reason in `cause`. A browser tells none, also if the node's `api.cors` lacks the page's origin.
 * @type {(error: any, limit: TimeLimit) => Passing}
 */
export const lost = (error, { signal }) =>
  new Passing(signal.aborted ? 'timed out' : (messageOf(error?.cause ?? '') || messageOf(error)).slice(0, 200));

/**
 * `Retry-After` is a number of seconds, or a date.
 * @type {(response: Response) => number}
 */
function pauseOf({ headers }) {
  const text = headers.get('Retry-After') ?? '';
  return (/^\d+$/.test(text) ? 1000 * Number(text) : Date.parse(text) - Date.now()) || 0;
}
