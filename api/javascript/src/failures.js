// Why an attempt has failed, and whether the node may have acted on its request all the same.

import { NodeError, Passing, messageOf } from './errors.js';

/** The codes of Node.js for a connection that took too long to make, and for a failed TLS handshake. */
const NEVER_CONNECTED = /^UND_ERR_CONNECT_TIMEOUT$|CERT|^UNABLE_TO_|^ERR_SSL_WRONG_VERSION_NUMBER$/;

/** No byte of the request has left. */
export class Unsent extends Passing {}

/** The connection ended without an answer. */
export class Reset extends Passing {}

/** A post was given up, because its connection seems dead. The next request gets a new one. */
export class Silent extends Passing {}

/** A shared request may have failed for its size. The next one will be smaller. */
export class TooLarge extends Passing {}

/** @type {(failure: unknown) => NodeError | undefined} */
export const refusalIn = failure =>
  failure instanceof NodeError ? failure : failure instanceof Passing ? failure.refusal : undefined;

/**
 * Whether a node may have taken the batches of a post. A proxy can answer anything after passing it on.
 * @type {(failure: unknown) => boolean}
 */
export function mayHaveArrived(failure) {
  const refusal = refusalIn(failure);
  if (!refusal || refusal.code === null) return !(failure instanceof Unsent);
  // A replica's source may have taken the batches without answering.
  return refusal.causeCode === 'not_forwarded' || (refusal.status >= 500 && refusal.status !== 503);
}

/**
 * Whether the `cause` of a failed `fetch` shows that it got no connection. Each address of a name has its own.
 * @type {(cause: any) => boolean}
 */
export const neverConnected = cause =>
  cause instanceof AggregateError
    ? cause.errors.every(neverConnected)
    : ['connect', 'getaddrinfo'].includes(cause?.syscall) || NEVER_CONNECTED.test(cause?.code);

/**
 * Node.js has the reason in `cause`. A browser tells none, also if the node's `api.cors` lacks the page's origin.
 * @type {(error: any, limit: AbortController) => string}
 */
export const whyLost = (error, { signal }) =>
  signal.aborted ? 'timed out' : (messageOf(error?.cause ?? '') || messageOf(error)).slice(0, 200);

/** @type {(status: number) => boolean} */
export const invitesRepeat = status => status === 408 || status === 429 || status >= 500;

/**
 * A refusal lasts, unless its status invites a repeat. Only a vote ends a suspension.
 * @type {(refusal: NodeError, response: Response) => NodeError | Passing}
 */
export function failureOf(refusal, { status, headers }) {
  const isSuspended = refusal.causeCode === 'over_budget' && refusal.waitMs === null;
  if (!invitesRepeat(status) || isSuspended) return refusal;
  // It is a number of seconds, or a date.
  const text = headers.get('Retry-After') ?? '';
  const pauseMs = (/^\d+$/.test(text) ? 1000 * Number(text) : Date.parse(text) - Date.now()) || 0;
  return new Passing(refusal.message, pauseMs, refusal);
}
