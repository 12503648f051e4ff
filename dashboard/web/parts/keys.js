// The keyboard shortcuts, and the dialog that lists them.

import { frame as words } from '../words/en.js';
import { el } from './dom.js';
import { button } from './inline.js';
import { facts } from './layout.js';

/** @param {number} by */
function moveRow(by) {
  const rows = [...document.querySelectorAll('tbody tr')].filter(row => row.querySelector('a'));
  rows[rows.findIndex(row => row.contains(document.activeElement)) + by]?.querySelector('a')?.focus();
}

/** Installs the key listener. Returns the help dialog and the button that opens it. */
export function shortcuts() {
  // Single-key shortcuts interfere with speech input, so they can be turned off.
  const enabled = el('input', { type: 'checkbox', checked: true });
  /** @type {HTMLDialogElement} */
  const dialog = el(
    'dialog',
    { 'aria-label': words.shortcuts },
    el('h2', {}, words.shortcuts),
    facts(...Object.entries(words.keys)),
    el(
      'div.tools',
      {},
      el('label', {}, enabled, words.useShortcuts),
      button(words.close, () => dialog.close()),
    ),
  );
  /** @type {Record<string, () => unknown>} */
  const actions = {
    '/': () => document.querySelector('input')?.select(),
    '?': () => dialog.showModal(),
    j: () => moveRow(1),
    k: () => moveRow(-1),
    gn: () => (location.hash = '#/'),
    gb: () => (location.hash = '#/blocks'),
    gs: () => (location.hash = '#/state'),
  };
  let previous = '';
  addEventListener('keydown', event => {
    const isTyping = document.activeElement?.matches('input, textarea, select');
    if (!enabled.checked || dialog.open || isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
    const action = actions[previous + event.key] ?? actions[event.key];
    previous = event.key;
    if (!action) return;
    event.preventDefault();
    action();
  });
  return [button(words.shortcuts, actions['?']), dialog];
}
