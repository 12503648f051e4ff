// Keeps a put from erasing the columns that its rows omit. The ledger replaces whole rows.

import { VERSION, omittedColumns } from './rows.js';

/** Few enough that a refusal comes early, and that other calls get their turn. */
const READS_AT_ONCE = 100;
/** The ledger counts each transaction of conditions as a row of the batch. */
const ROWS_WITH_CONDITIONS = 9990;

/**
 * Reads the stored row of each row that omits a column, and throws a `RangeError` if the put would erase a value.
 * Returns the versions that it has read, by the rows' indexes. Null means that there is no such row.
 * @param {Dgt.Definition} definition
 * @param {Dgt.Row[]} rows
 * @param {(index: number) => Promise<Dgt.FoundRow | null>} readStored
 * @returns {Promise<Map<number, string | null>>}
 */
export async function checkOmissions(definition, rows, readStored) {
  // The ledger lets no put change a row of an insert-only container, nor one that must be absent.
  const mayErase = (/** @type {Dgt.Row} */ row) =>
    !definition.insertOnly && !(VERSION in row && row[VERSION] == null) && omittedColumns(definition, row).length > 0;
  const unread = [...rows.keys()].filter(index => mayErase(rows[index]));
  if (unread.length && rows.length > ROWS_WITH_CONDITIONS) {
    throw new RangeError(`a put that omits columns has at most ${ROWS_WITH_CONDITIONS} rows, unless replace is set`);
  }
  /** @type {Map<number, string | null>} */
  const versions = new Map();
  while (unread.length) {
    const indexes = unread.splice(0, READS_AT_ONCE);
    const found = await Promise.all(indexes.map(readStored));
    for (const [at, stored] of found.entries()) {
      const index = indexes[at];
      const lost = stored ? omittedColumns(definition, rows[index]).filter(name => stored[name] !== null) : [];
      if (lost.length) {
        throw new RangeError(
          `rows[${index}]: it would erase the stored value of ${lost.join(', ')}; ` +
            'give each column a value or null, or set replace',
        );
      }
      versions.set(index, stored && `${stored[VERSION]}`);
    }
  }
  return versions;
}
