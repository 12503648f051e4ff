// Recognizes an id that stands for a missing value, or is a template that nothing has filled in.
//
// All writes would share such an id, so only the first would be made. `txfamilies/src/dec/placeholder.rs` explains the
// rule, and `tests/vectors/placeholder-ids.json` fixes it for all clients.

const WHOLE = /^(?:#na|#n\/a|#nv|n\/a|n\.a\.|k\.a\.|null|\(null\)|<null>|\\n|none|nil|nan|nat|<na>|undefined|tbd)$/;
const LONG_WORD = /(?<![\p{L}\p{N}])(?:undefined|0{8}(?:-0{4}){3}-0{12})(?![\p{L}\p{N}])/u;
const SHORT_WORD = /(?<![\p{L}\p{N}])(?:#N\/A|#NV|None|NULL|null|NaN|nan|NaT|<NA>|\[object|%[sdv])(?![\p{L}\p{N}])/u;
const SHELL_VARIABLE = /(?<![\p{L}\p{N}])\$[A-Za-z_]+(?![\p{L}\p{N}_])/u;
const TEMPLATE = /\$[{(]|\{\{|\{0?\}|\{[A-Za-z_][A-Za-z_. ]*\}|<[A-Za-z_][A-Za-z_. ]*>/;
const SPREADSHEET_ERROR = /^#(?![0-9]).*[!?]$|^Err:/;
const BASE64_RUN = /[A-Za-z0-9+/_-]+/g;
const WORD_OR_CODE = /^(?:[a-z0-9]*|[A-Z0-9]*|Na[NT]|(?:[A-Z]?[a-z])+(?:ID)?[0-9]*)$/;

/**
 * Only for requests that use an id. One that is already on the ledger can still be read, approved and cancelled.
 * @type {(text: string) => void}
 */
export function refusePlaceholderId(text) {
  if (isPlaceholderId(text)) {
    throw new RangeError(
      `${JSON.stringify(text)} looks like a missing value or an unfilled template, which different requests would ` +
        'share. Take the key or id from your own records. For a retry, first look up whether this one is in use',
    );
  }
}

/** @type {(text: string) => boolean} */
export function isPlaceholderId(text) {
  if (WHOLE.test(text.toLowerCase()) || LONG_WORD.test(text)) return true;
  const written = text.replace(BASE64_RUN, digitIfRandom);
  return [SHORT_WORD, SHELL_VARIABLE, TEMPLATE, SPREADSHEET_ERROR].some(form => form.test(written));
}

/**
 * A random text may have a short word by chance.
 * @type {(run: string) => string}
 */
function digitIfRandom(run) {
  return run.split(/[+/_-]/).every(part => WORD_OR_CODE.test(part)) ? run : '1';
}
