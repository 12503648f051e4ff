// Amounts whose decimal points line up in a column, whatever their decimals and units.

import { amount } from '../words/format.js';
import { el } from './dom.js';
import { text } from './inline.js';

/** @type {Part<[string, (string | null)?]>} */
export function amountText(value, unit = null) {
  const whole = amount(value.split('.')[0]);
  return [
    whole,
    el('span.fraction', {}, amount(value).slice(whole.length)),
    el('small.unit', {}, unit && [' ', text(unit)]),
  ];
}

/**
 * Pads each fraction and unit with the invisible rest of the longest. Zeros would suggest decimals that a token lacks.
 * @param {Element[]} cells
 */
export function lineUp(cells) {
  for (const part of ['.fraction', '.unit']) {
    const found = cells.flatMap(cell => cell.querySelector(part) ?? []);
    const texts = found.map(it => `${it.textContent}`);
    const longest = texts.reduce((a, b) => (b.length > a.length ? b : a), '');
    found.forEach((it, at) => it.setAttribute('data-pad', longest.slice(texts[at].length)));
  }
}
