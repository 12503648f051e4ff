// Block-level elements: headings, cards, fact lists, notices and loading placeholders.

import { HISTORY_NOT_KEPT, urlOf } from '../node/rest.js';
import { frame as words } from '../words/en.js';
import { TIME_ZONE, fill } from '../words/format.js';
import { el, replace } from './dom.js';
import { button, copyButton, link, text, visible } from './inline.js';
import { showNames } from './names.js';

const STATE_NOT_KEPT = 113;

/** @type {(title: string, ...tools: Content[]) => HTMLElement} */
export const heading = (title, ...tools) => el('div.heading', {}, el('h1', { tabindex: -1 }, title), tools);

/** @type {(title: string, ...content: Content[]) => HTMLElement} */
export const card = (title, ...content) => el('section.card', {}, title && el('h2', {}, title), content);

/** @type {(...content: Content[]) => HTMLElement} */
export const note = (...content) => el('p.note', {}, content);

/**
 * Says on the last page of a list that it ends at the node's base.
 * @type {(paging: Rest.Paging) => Content}
 */
export const baseNote = ({ base, next_position }) =>
  !next_position && base && note(fill(words.belowBase, BigInt(base)));

/** @type {(tone: Tone, title: string, ...content: Content[]) => HTMLElement} */
export const notice = (tone, title, ...content) => el(`div.notice.${tone}`, {}, el('strong', {}, title), ' ', content);

/**
 * Renders [label, value] pairs, omitting those without a value.
 * @type {(...pairs: Fact[]) => HTMLElement}
 */
export const facts = (...pairs) =>
  el(
    'dl.facts',
    {},
    pairs.map(([name, value]) => value && [el('dt', {}, name), el('dd', {}, value)]),
  );

/** @type {(...figures: Content[][]) => HTMLElement} */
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
 * @type {(visit: Visit, load: (visit: Visit) => Promise<Content>) => HTMLElement}
 */
export function loading(visit, load) {
  const box = el('div.stack');
  const run = async () => {
    box.ariaBusy = 'true';
    replace(box);
    replace(box, await load(visit).catch(error => failure(visit, error, run)));
    // Names may have arrived while the content was not on the page yet.
    showNames(box);
    box.ariaBusy = null;
  };
  run();
  return box;
}

/**
 * Navigates to another page. The promise never resolves, so the placeholder stays until the new page appears.
 * @type {(href: string) => Promise<Content>}
 */
export const redirect = href => new Promise(() => location.replace(href));

/** @type {(visit: Visit, error: Error & { code?: number }, retry: () => void) => HTMLElement} */
export function failure(visit, { name, message, code }, retry) {
  // Nothing has gone wrong, and another try would not help.
  if (code === HISTORY_NOT_KEPT) return notice('plain', name, text(message, 500));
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

/** @type {(selector: string, input: Attributes, go: (value: string) => string, label?: string) => HTMLElement} */
export function form(selector, input, go, label = undefined) {
  const field = /** @type {HTMLInputElement} */ (el('input', { autocomplete: 'off', spellcheck: 'false', ...input }));
  const submit = (/** @type {Event} */ event) => {
    event.preventDefault();
    const before = location.href;
    location.hash = go(field.value.trim());
    // Reload the page even if the URL is unchanged, because the same query may have a new result.
    if (location.href === before) dispatchEvent(new Event('hashchange'));
  };
  return el(selector, { submit }, label ? [el('label', {}, label, field), el('button', {}, words.go)] : field);
}

/** @type {(visit: Visit, label: string) => HTMLElement} */
export const momentForm = (visit, label) =>
  form(
    'form.tools',
    { name: 'at', value: visit.query.at, placeholder: words.moment },
    at => visit.with({ at, start: null }),
    `${label} (${TIME_ZONE})`,
  );

/** @type {(...parts: string[]) => HTMLElement} */
export function command(...parts) {
  const line = parts
    .map(part => (/^[\w./:=-]+$/.test(part) ? part : `'${visible(part).replaceAll("'", "'\\''")}'`))
    .join(' ');
  return el('p.command', {}, el('code', {}, line), copyButton(line));
}

/** @type {(subcommand: string, ...parts: string[]) => HTMLElement} */
export const dgt = (subcommand, ...parts) =>
  command('dgt', ...subcommand.split(' '), ...parts, '--url', urlOf('').slice(0, -1));

/** @type {(path: string, query?: Query) => HTMLElement} */
export const curl = (path, query) => command('curl', urlOf(path, query));

/** @type {(...lines: Content[]) => HTMLElement} */
export const commands = (...lines) => el('details', {}, el('summary', {}, words.commands), lines);
