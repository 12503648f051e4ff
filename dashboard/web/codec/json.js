// Indents JSON. It copies the tokens, because parsing would round numbers and hide repeated keys.

const TOKEN = /"(?:[^"\\]|\\.)*"|[[{]\s*[\]}]|[[\]{},:]|[^\s"[\]{},:]+/gs;
/** Deeper levels stay in one line, which bounds the result. */
const LEVELS = 8;
const LONGEST = 65_536;

/**
 * Throws unless the text is JSON of a size that somebody might read.
 * @param {string} text
 */
export function indented(text) {
  if (text.length > LONGEST) throw new RangeError('json');
  JSON.parse(text);
  let depth = 0;
  const line = (inner = depth, level = inner) => (inner > LEVELS ? '' : `\n${'  '.repeat(level)}`);
  /** @type {(token: string) => string} */
  const spaced = token => {
    if (token === '[' || token === '{') return token + line(++depth);
    if (token === ']' || token === '}') return line(depth, --depth) + token;
    if (token === ',') return token + (line() || ' ');
    if (token === ':') return ': ';
    return token[0] === '"' ? token : token.replace(/\s/g, '');
  };
  return (text.match(TOKEN) ?? []).map(spaced).join('');
}
