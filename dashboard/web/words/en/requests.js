// The texts for idempotency keys.

/** @type {Record<string, string>} */
export const requestWords = {
  title: 'Idempotency keys',
  record: 'use the idempotency key {0}',
  cancel: 'cancel the idempotency key {0}',
  used: 'used by {0}',
  cancelled: 'cancelled by {0}',
};
