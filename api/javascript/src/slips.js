// Recognizes private values that have slipped into a public column. The command line has the same rules.

/** What separates the cells of a line, or a name from its value. */
const SEPARATOR = /[,;\t|=]/;
/** What precedes a name that is whole, unlike the end of `max_price` or a link's `?price`. */
const BOUNDARY = `(?<![^\\s,;|"'])`;
/** The form of a value of each type. Every text would be a valid STRING, and short hex is often a word or a number. */
const FORMS = [
  { types: /^BOOL/, form: 'true|false' },
  { types: /^(BYTE|SHORT|INTEGER|LONG)/, form: '[+-]?[0-9]+' },
  { types: /^(FLOAT|DOUBLE|DECIMAL)/, form: '[+-]?[0-9]+([.][0-9]+)?' },
  { types: /^BLOB/, form: '[0-9a-f]{16,}' },
  { types: /^TIMESTAMP/, form: '[0-9]{4}-[0-9]{2}-[0-9]{2}[0-9TZ:.+ -]{0,25}' },
].map(({ types, form }) => ({ types, ending: new RegExp(`[,;|=\\t](${form})[ \\t]*$`, 'i') }));

/**
 * Why a public text of the row seems to contain the private values that it lacks. The slip `isCertain` if the text
 * names a private column. The reason quotes no value.
 * @param {Map<Dgt.Column, import('./values.js').Cell>} row
 * @param {string[]} key
 * @returns {{ isCertain: boolean, reason: string } | undefined}
 */
export function slipIn(row, key) {
  const isEmpty = (/** @type {unknown} */ it) => it === null || it === '' || (it instanceof Uint8Array && !it.length);
  const lacking = [...row].filter(([column, cell]) => column.private && isEmpty(cell)).map(([{ name }]) => name);
  const hasOnlyKey = [...row].every(([{ name }, cell]) => key.includes(name) || isEmpty(cell));
  for (const isCertain of [true, false]) {
    for (const [column, text] of row) {
      if (column.private || typeof text !== 'string') continue;
      const risk = `column ${column.name}: this text ${isCertain ? 'would' : 'will'} be public for ever, but`;
      const named = text.includes('=') && lacking.find(name => assignmentTo(name, isCertain).test(text));
      if (named) return { isCertain, reason: `${risk} it contains "${named}=", and that private column is empty` };
      if (isCertain || !hasOnlyKey || !key.includes(column.name)) continue;
      if (text.split(SEPARATOR).filter(it => it.trim()).length > 1) {
        return { isCertain, reason: `${risk} it looks like several values, and the other columns are empty` };
      }
    }
  }
  const omitted = [...row.keys()].filter(({ name }) => lacking.includes(name));
  for (const [column, text] of row) {
    if (column.private || column.type !== 'STRING' || typeof text !== 'string') continue;
    const forms = FORMS.filter(({ ending }) => ending.test(text));
    const fitting = omitted.find(({ type }) => forms.some(({ types }) => types.test(type)));
    if (!fitting) continue;
    const risk = `column ${column.name}: this text will be public for ever, but`;
    const reason = `${risk} its end looks like a value of ${fitting.name}, and that private column is empty`;
    return { isCertain: false, reason };
  }
  return undefined;
}

/**
 * A very short name does not count as the end of a word.
 * @type {(name: string, isWhole: boolean) => RegExp}
 */
function assignmentTo(name, isWhole) {
  const start = isWhole ? BOUNDARY : name.length > 2 ? '' : '(?<![a-z])';
  return new RegExp(`${start}${name.replace(/\W/g, '\\$&')}[ "']*=`, 'i');
}
