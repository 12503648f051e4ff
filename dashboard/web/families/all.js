// Decodes payloads and state with their family's decoder. If the decoder is missing or fails, the format is guessed.

import { fromBase64 } from '../client.js';
import { attempt, flatten, guess } from '../codec/guess.js';
import { bgt } from './bgt.js';
import { container } from './container.js';
import { code, sabre } from './contracts.js';
import { dec } from './dec.js';
import { sideRecords, transfers } from './dec-records.js';
import { identity } from './identity.js';
import { intkey } from './intkey.js';
import { member } from './member.js';
import { paymentsOf } from './outcome.js';
import { request } from './request.js';
import { run } from './run.js';
import { settings } from './settings.js';
import { topology } from './topology.js';
import { claim, trade } from './trade.js';
import { user } from './user.js';
import { xcert } from './xcert.js';
import { xo } from './xo.js';

const FAMILIES = [
  ...[settings, dec, trade, run, claim, container, bgt, intkey, xo],
  ...[identity, xcert, topology, member, user, request, code, sabre],
];
const STATES = [...FAMILIES.flatMap(it => it.state ?? []), transfers, sideRecords];

/** @param {string} name */
export const familyOf = name => FAMILIES.find(it => it.names.includes(name));

/** @param {string} address */
export const stateOf = address => STATES.find(it => it.namespace === address.slice(0, 6));

/** @param {string} name */
export const addressesOf = name => STATES.flatMap(it => it.addresses(name));

/** @type {(family: string, base64: string) => string} */
export function describePayload(family, base64) {
  const bytes = fromBase64(base64);
  const decoder = familyOf(family);
  return attempt(() => decoder?.payload(decoder.fields(bytes), bytes)) ?? guess(bytes);
}

/** @type {(family: string, base64: string) => Field[] | undefined} */
export function payloadFields(family, base64) {
  const fields = attempt(() => familyOf(family)?.fields(fromBase64(base64)));
  return fields && flatten(fields);
}

/** @type {(transaction: Sent, events: ReceiptEvent[]) => Movement} */
export const movementOf = ({ family, signer, payload }, events) =>
  attempt(() => familyOf(family)?.movement?.(fromBase64(payload), signer, events)) ??
  paymentsOf(events).pop() ?? { from: { key: signer } };

/** @type {Describer} */
export function describeState({ address, data }) {
  if (data === null) return { name: '', value: null };
  const bytes = fromBase64(data);
  const [first, ...more] = attempt(() => stateOf(address)?.entries(bytes, address)) ?? [];
  const [name, value] = first ?? ['', guess(bytes)];
  return { name, value: [value, ...more.map(entry => entry.join(': '))].join('\n') };
}
