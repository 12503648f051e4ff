// Block-level elements: headings, cards, fact lists, notices and loading placeholders.

import { HISTORY_NOT_KEPT, urlOf } from '../node/rest.js';
import { frame as words } from '../words/en.js';
import { TIME_ZONE, fill } from '../words/format.js';
import { el, replace } from './dom.js';
import { button, copyButton, link, text, visible } from './inline.js';
import { showNames } from './names.js';

const STATE_NOT_KEPT = 113;
const NO_HISTORY_OF_TOKENS = 159;

/** @type {Part<[string, ...Content[]]>} */
export const heading = (title, ...tools) => el('div.heading', {}, el('h1', { tabindex: -1 }, title), tools);

/** @type {Part<[string, ...Content[]]>} */
export const card = (title, ...content) => el('section.card', {}, title && el('h2', {}, title), content);

/** @type {Part<[...Content[]]>} */
export const note = (...content) => el('p.note', {}, content);

/**
 * Says on the last page of a list that it ends at the node's base.
 * @type {Part<[Rest.Paging]>}
 */
export const baseNote = ({ base, next_position }) =>
  !next_position && base && note(fill(words.belowBase, BigInt(base)));

/** @type {Part<[Tone, string, ...Content[]]>} */
export const notice = (tone, title, ...content) => el(`div.notice.${tone}`, {}, el('strong', {}, title), ' ', content);

/**
 * Renders [label, value] pairs, omitting those without a value.
 * @type {Part<[...Fact[]]>}
 */
export const facts = (...pairs) =>
  el(
    'dl.facts',
    {},
    pairs.map(([name, value]) => value && [el('dt', {}, name), el('dd', {}, value)]),
  );

/** @type {Part<[...Content[][]]>} */
export const strip = (...figures) =>
  el(
    'dl.strip',
    {},
    figures.map(([name, value, detail, picture]) =>
      el('div', {}, el('dt', {}, name), el('dd', {}, value, ' ', el('small', {}, detail), picture)),
    ),
  );

/**
 * Shows grey placeholder rows, then replaces them with the content or the error.
 * @type {Loading}
 */
export function loading(visit, load, ...given) {
  const box = el('div.stack');
  const run = async () => {
    box.ariaBusy = 'true';
    replace(box);
    replace(box, await load(visit, ...given).catch(error => failure(visit, error, run)));
    // Names may have arrived while the content was not on the page yet.
    showNames(box);
    box.ariaBusy = null;
  };
  run();
  return box;
}

/**
 * A page with one part. With `asOf`, which is its label, the heading has a field for a height or date.
 * @type {(title: string, load: Loader, asOf?: string) => Page}
 */
export const page = (title, load, asOf) => visit => [
  heading(title, asOf && momentForm(visit, asOf)),
  loading(visit, load),
];

/**
 * Navigates to another page. The promise never resolves, so the placeholder stays until the new page appears.
 * @type {(href: string) => Promise<Content>}
 */
export const redirect = href => new Promise(() => location.replace(href));

/** @type {Part<[Visit, Failure, () => void]>} */
export function failure(visit, { name, message, code }, retry) {
  // Nothing has gone wrong, and another try would not help.
  if (code === HISTORY_NOT_KEPT || code === NO_HISTORY_OF_TOKENS) return notice('plain', name, text(message, 500));
  const oldest = code === STATE_NOT_KEPT && /\d+$/.exec(message)?.[0];
  return notice(
    'bad',
    name,
    text(message, 500),
    !!code && fill(words.code, code),
    ' ',
    oldest ? link(visit.with({ at: oldest }), fill(words.oldest, BigInt(oldest))) : button(words.retry, retry),
  );
}

/** @type {(input: Attributes, go: (value: string) => string, label?: string) => HTMLFormElement} */
export function form(input, go, label = undefined) {
  const field = el('input', { autocomplete: 'off', spellcheck: 'false', ...input });
  /** @type {(event: Event) => void} */
  const submit = event => {
    event.preventDefault();
    const before = location.href;
    location.hash = go(field.value.trim());
    // Reload the page even if the URL is unchanged, because the same query may have a new result.
    if (location.href === before) dispatchEvent(new Event('hashchange'));
  };
  if (!label) return el('form.search', { submit }, field);
  return el('form.tools', { submit }, el('label', {}, label, field), el('button', {}, words.go));
}

/** @type {Part<[Visit, string]>} */
export const momentForm = (visit, label) =>
  form(
    { name: 'at', value: visit.query.at, placeholder: words.moment },
    at => visit.with({ at, start: null }),
    `${label} (${TIME_ZONE})`,
  );

/** @type {Part<[...string[]]>} */
export function command(...parts) {
  const line = parts
    .map(part => (/^[\w./:=-]+$/.test(part) ? part : `'${visible(part).replaceAll("'", "'\\''")}'`))
    .join(' ');
  return el('p.command', {}, el('code', {}, line), copyButton(line));
}

/** @type {Part<[string, ...string[]]>} */
export const dgt = (subcommand, ...parts) =>
  command('dgt', ...subcommand.split(' '), ...parts, '--url', urlOf('').slice(0, -1));

/** @type {Part<[string, Query?]>} */
export const curl = (path, query) => command('curl', urlOf(path, query));

/** @type {Part<[...Content[]]>} */
export const commands = (...lines) => el('details', {}, el('summary', {}, words.commands), lines);
