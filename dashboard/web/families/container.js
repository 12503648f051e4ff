// The container family. Rows are shown in their stored form, because the column types are only in the definition.

import { CONTAINER_NAMESPACE as namespace, containerAddress, decodeCbor } from '../client.js';
import { notation } from '../codec/guess.js';
import { labels, containers as words } from '../words/en.js';
import { fill } from '../words/format.js';
import { sentence } from './common.js';

/**
 * The address of the definition of a row's container. Undefined for anything but a row.
 * @param {string} address
 */
export const definitionAddress = address =>
  address.startsWith(namespace) && address.slice(22, 24) !== '00' ? address.slice(0, 22).padEnd(70, '0') : undefined;

/** @type {Family} */
export const container = {
  names: ['container'],
  payload({ Verb, Name, Of, Until, ...fields }) {
    const rows = fields.Rows ?? fields.Keys;
    const count = fill(rows?.length === 1 ? words.oneRow : words.manyRows, rows?.length ?? 0);
    return fill(words.verbs[Verb], sentence('{0}', Name), count, notation(rows ?? fields));
  },
  fields: decodeCbor,
  state: {
    namespace,
    title: labels.containers,
    hasKeys: true,
    entries(bytes) {
      const stored = decodeCbor(bytes);
      if (Array.isArray(stored)) return [[words.storedRow, notation(stored.slice(1))]];
      const { Name, Id, Columns, ...fields } = stored;
      return [[sentence('{0}', Name), Id ? notation({ Columns, ...fields }) : words.dropped]];
    },
    addresses: name => [containerAddress(name)],
  },
};
