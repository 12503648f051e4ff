// Recognizes private values that have slipped into a public column. The command line has the same rules.

/** What separates the cells of a line, or a name from its value. */
const SEPARATOR = /[,;\t|=]/;

/**
 * Why a public text of the row seems to contain the private values that it lacks. The reason quotes no value.
 * @type {(row: Map<Dgt.Column, import('./values.js').Cell>, key: string[]) => string | undefined}
 */
export function slipIn(row, key) {
  const isEmpty = (/** @type {unknown} */ it) => it === null || it === '' || (it instanceof Uint8Array && !it.length);
  const lacking = [...row].filter(([column, cell]) => column.private && isEmpty(cell)).map(([{ name }]) => name);
  const hasOnlyKey = [...row].every(([{ name }, cell]) => key.includes(name) || isEmpty(cell));
  for (const [column, text] of row) {
    if (column.private || typeof text !== 'string') continue;
    const refusal = `column ${column.name}: this text would be public for ever, but`;
    const named = text.includes('=') && lacking.find(name => assignmentTo(name).test(text));
    if (named) return `${refusal} it contains "${named}=", and that private column is empty`;
    if (hasOnlyKey && key.includes(column.name) && text.split(SEPARATOR).filter(it => it.trim()).length > 1) {
      return `${refusal} it looks like several values, and the other columns are empty`;
    }
  }
  return undefined;
}

/**
 * A very short name does not count as the end of a word.
 * @type {(name: string) => RegExp}
 */
const assignmentTo = name =>
  new RegExp(`${name.length > 2 ? '' : '(?<![a-z])'}${name.replace(/\W/g, '\\$&')}[ "']*=`, 'i');
