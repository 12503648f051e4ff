// Indents JSON. It copies the tokens, because parsing would round numbers and hide repeated keys.

const TOKEN = /"(?:[^"\\]|\\.)*"|[[{]\s*[\]}]|[[\]{},:]|[^\s"[\]{},:]+/gs;
/** Deeper levels stay in one line, which bounds the result. */
const LEVELS = 8;
const LONGEST = 65_536;

/**
 * Throws unless the text is JSON of a size that somebody might read.
 * @type {(text: string) => string}
 */
export function indented(text) {
  if (text.length > LONGEST) throw new RangeError('json');
  JSON.parse(text);
  let depth = 0;
  const line = (level = depth) => (depth > LEVELS ? '' : `\n${'  '.repeat(level)}`);
  const spaced = (/** @type {string} */ token) => {
    if (token === '[' || token === '{') return token + line(++depth);
    if (token === ']' || token === '}') {
      const before = line(depth - 1);
      depth--;
      return before + token;
    }
    if (token === ',') return token + (line() || ' ');
    if (token === ':') return ': ';
    return token[0] === '"' ? token : token.replace(/\s/g, '');
  };
  return (text.match(TOKEN) ?? []).map(spaced).join('');
}
