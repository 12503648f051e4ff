// The types of columns by the names that other databases have for them. The node has the table of those names.

import { reading } from './errors.js';
import { TEXT, checked } from './forms.js';

const OF_THE_LEDGER =
  /^(BOOL|BYTE|SHORT|INTEGER|LONG|FLOAT|DOUBLE|STRING|BLOB|TIMESTAMP|DECIMAL *\( *\d+ *, *\d+ *\))$/i;

/**
 * The columns with the ledger's names of their types, such as STRING for JSON. The ledger's own names need no request.
 * @type {(client: import('./client.js').Client, columns: Dgt.NewColumn[]) => Promise<Dgt.NewColumn[]>}
 */
export async function withLedgerTypes(client, columns) {
  /** @type {Map<string, string>} */
  const translated = new Map();
  for (const { type } of columns) {
    if (OF_THE_LEDGER.test(checked(type, TEXT)) || translated.has(type)) continue;
    const { data } = await client.get('/column_type', { sql_type: type });
    const ledgerType = reading(() => checked(data, TEXT));
    translated.set(type, ledgerType);
  }
  return columns.map(column => ({ ...column, type: translated.get(column.type) ?? column.type }));
}
