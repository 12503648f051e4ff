// Writes objects as CSV (RFC 4180).

/** @param {unknown} value */
function cell(value) {
  const text = value && typeof value === 'object' ? JSON.stringify(value) : `${value ?? ''}`;
  // Spreadsheets treat text that starts with =, +, @ or - as a formula.
  const isFormula = typeof value !== 'number' && /^\s*[=+@-]/.test(text) && !/^[+-][\d.]+$/.test(text);
  return `"${isFormula ? "'" : ''}${text.replaceAll('"', '""')}"`;
}

/** @param {any[]} rows */
export function toCsv(rows) {
  const names = [...new Set(rows.flatMap(Object.keys))];
  return [names, ...rows.map(row => names.map(name => row[name]))]
    .map(line => `${line.map(cell).join(',')}\r\n`)
    .join('');
}
