// Aborts proof verification with a reason if a condition fails.

import { reasons } from './reasons.js';

export class Invalid extends Error {}

/**
 * @param {unknown} condition
 * @param {keyof typeof reasons} reason
 * @returns {asserts condition}
 */
export function ensure(condition, reason) {
  if (!condition) throw new Invalid(reasons[reason]);
}
