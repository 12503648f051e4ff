// Writes objects as CSV (RFC 4180).

// Spreadsheets treat text that starts with =, +, @ or - as a formula. One that splits lines at semicolons or tabs
// misreads our quotes, so a cell can also start after those, and after a line break.
const FORMULA = /(^|[;\t\r\n])(?=(?:"|[^\S\t\r\n])*[=+@-])/g;

/** @param {unknown} value */
function cell(value) {
  const text = value && typeof value === 'object' ? JSON.stringify(value) : `${value ?? ''}`;
  const isNumber = typeof value === 'number' || /^[+-][\d.]+$/.test(text);
  return `"${(isNumber ? text : text.replace(FORMULA, "$1'")).replaceAll('"', '""')}"`;
}

/** @param {any[]} rows */
export function toCsv(rows) {
  const names = [...new Set(rows.flatMap(Object.keys))];
  return [names, ...rows.map(row => names.map(name => row[name]))]
    .map(line => `${line.map(cell).join(',')}\r\n`)
    .join('');
}
