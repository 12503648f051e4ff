// Reads from the node's REST interface, within limits of time and size.

export const LARGEST_ANSWER = 256 << 20;
/** A transfer that keeps to this rate never runs out of time. */
export const BYTES_PER_MS = 32;

/** An error response from the node. Its `title` becomes the error's `name`. */
export class RestError extends Error {
  /** @param {{ title: string, message: string, code?: number, cause?: string, over_budget?: any }} error */
  constructor({ title, message, code, cause, over_budget }, status = 0) {
    super(message);
    this.name = title;
    // Some gateways' errors have the same fields, with the status or a longer number as code.
    const fits = Number.isInteger(code) && Number(code) >= 10 && Number(code) < 400 && code !== status;
    const isOwn = fits && [title, message].every(it => typeof it === 'string');
    this.code = isOwn ? code : undefined;
    this.causeCode = isOwn ? cause : undefined;
    this.overBudget = isOwn ? over_budget : undefined;
    this.status = status;
    // A proxy answers 5xx for a node that it cannot reach.
    this.isRefusal = !!this.code || (status >= 400 && status < 500);
  }
}

/** A new one for each request would record a stack, which takes longer than encoding a batch. */
export const ENDED = new DOMException('This operation was aborted', 'AbortError');

/** Aborts a request when its time is over, or when `outer` does. */
export class TimeLimit extends AbortController {
  #timer = 0;
  #end = 0;
  #outer;
  #follow = () => this.abort();

  /**
   * @param {number} ms
   * @param {AbortSignal} [outer]
   */
  constructor(ms, outer) {
    super();
    this.ms = ms;
    this.#outer = outer;
    outer?.addEventListener('abort', this.#follow);
    this.set(outer?.aborted ? 0 : ms);
  }

  left() {
    return this.#end - performance.now();
  }

  /** @param {number} ms */
  set(ms) {
    clearTimeout(this.#timer);
    this.#end = performance.now() + ms;
    if (ms < Infinity) this.#timer = setTimeout(this.#follow, ms);
  }

  /**
   * Adds time, but a fast beginning does not pay for a long silence.
   * @param {number} bytes
   */
  received(bytes) {
    if (this.left() < this.ms) this.set(Math.min(this.left() + bytes / BYTES_PER_MS, this.ms));
  }

  /** Also closes the connection of a response that was not read to its end. */
  end() {
    this.set(Infinity);
    this.#outer?.removeEventListener('abort', this.#follow);
    this.abort(ENDED);
  }
}

/** @type {(response: Response, limit: TimeLimit) => AsyncGenerator<string, void>} */
export async function* piecesOf({ body }, limit) {
  const [reader, decoder] = [body?.getReader(), new TextDecoder()];
  for (let bytes; (bytes = (await reader?.read())?.value); ) {
    limit.received(bytes.length);
    yield decoder.decode(bytes, { stream: true });
  }
}

/**
 * Throws a `RestError` unless the response is a success with JSON.
 * @type {(response: Response, limit: TimeLimit) => Promise<any>}
 */
export async function readJson(response, limit) {
  const { ok, status } = response;
  const title = `HTTP ${status}`;
  let body = '';
  let answer;
  for await (const piece of piecesOf(response, limit)) {
    if ((body += piece).length > LARGEST_ANSWER) throw new RestError({ title, message: 'Too large.' }, status);
  }
  try {
    answer = JSON.parse(body);
  } catch {
    // The text becomes the message.
  }
  if (ok && answer) return answer;
  throw new RestError(answer?.error ?? { title, message: body }, status);
}
