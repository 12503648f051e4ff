// Plays a view in slow motion, then moves on to the newest view. The player is idle while there is no newer view.

import { rings as words } from '../words/en.js';
import { duration, fill } from '../words/format.js';
import { el, patch } from './dom.js';
import { button } from './inline.js';
import { note } from './layout.js';
import { dot, hasHappened, rings } from './rings.js';
import { momentsOf, namesIn, stepsOf } from './story.js';

/** The user's choices for how long one view takes to play. */
const PLAY_MS = [3000, 10_000, 1000];
const ANNOUNCE_EVERY_MS = 10_000;

/** @type {(a: Rest.View, b: Rest.View) => number} */
export const compareViews = (a, b) => Number(BigInt(a.epoch) - BigInt(b.epoch) || BigInt(a.view) - BigInt(b.view));

export class Player {
  /** @type {Rest.View | undefined} */
  shown;
  /** @type {Committee} */
  committee = { validators: [] };
  /** @type {Rest.View | undefined} */
  #newest;
  /** @type {number[]} */
  #moments = [];
  #timer = 0;
  #isPaused = false;
  #playMs = PLAY_MS[0];
  #announcedAt = -Infinity;
  #picture = el('svg.rings', { viewBox: '-196 -192 392 384', role: 'img', 'aria-label': words.picture });
  #story = el('div.story');
  #announcement = el('p.unseen', { 'aria-live': 'polite' });

  /**
   * @param {AbortSignal} signal
   * @param {(direction: number) => void} step Requests an earlier (-1) or a later (1) view.
   */
  constructor(signal, step) {
    signal.addEventListener('abort', () => this.setPaused(true));
    const speed = el(
      'select',
      { 'aria-label': words.speed, change: event => (this.#playMs = Number(event.target.value)) },
      PLAY_MS.map(ms => el('option', { value: ms }, duration(ms))),
    );
    const controls = el(
      'div.tools',
      {},
      button(words.earlier, () => step(-1)),
      button(words.replay, () => this.play(this.shown)),
      button(words.later, () => step(1)),
      speed,
    );
    const legend = words.legend.map((label, kind) =>
      el(
        'li',
        {},
        el(
          'svg',
          { viewBox: '-8 -8 16 16', 'aria-hidden': true },
          dot(
            [0, 1, 2].map(at => at === kind),
            7,
          ),
        ),
        label,
      ),
    );
    this.element = el(
      'div.player',
      {},
      this.#picture,
      this.#story,
      el('ul.legend', {}, legend),
      controls,
      this.#announcement,
    );
  }

  /** @param {Rest.View | undefined} view */
  offer(view) {
    this.#newest = view;
    if (!view || this.#timer || this.#isPaused) return;
    // The node resends a view when more votes arrive for it.
    if (this.shown && compareViews(view, this.shown) === 0) this.#draw((this.shown = view), Infinity);
    else this.play(view);
  }

  /** @param {boolean} isPaused */
  setPaused(isPaused) {
    this.#isPaused = isPaused;
    clearTimeout(this.#timer);
    if (!isPaused) this.#advance();
  }

  /** @param {Rest.View | undefined} view */
  play(view) {
    if (!view) return;
    clearTimeout(this.#timer);
    const isCalm = matchMedia('(prefers-reduced-motion)').matches;
    [this.shown, this.#moments] = [view, momentsOf(view).map(moment => (isCalm ? Infinity : moment))];
    this.#advance();
    if (performance.now() - this.#announcedAt < ANNOUNCE_EVERY_MS) return;
    this.#announcedAt = performance.now();
    patch(
      this.#announcement,
      stepsOf(view, namesIn(view, this.committee))
        .map(step => step.sentence)
        .join(' '),
    );
  }

  #advance() {
    const now = this.#moments.shift();
    this.#timer = 0;
    if (!this.shown || now === undefined) return this.offer(this.#newest);
    this.#draw(this.shown, now);
    // Show the last frame for longer, so that the user can read it.
    this.#timer = setTimeout(() => this.#advance(), this.#playMs / (this.#moments.length ? 12 : 3));
  }

  /** @type {(view: Rest.View, now: number) => void} */
  #draw(view, now) {
    const nameOf = namesIn(view, this.committee);
    const steps = stepsOf(view, nameOf);
    const done = steps.filter(step => hasHappened(step.ms, now));
    patch(this.#picture, rings(view, now, done[done.length - 1].stage, nameOf));
    patch(
      this.#story,
      note(fill(words.caption, BigInt(view.view))),
      el(
        'ol',
        {},
        steps.map(step =>
          el(
            done.includes(step) ? 'li.done' : 'li',
            {},
            el('b', {}, step.stage),
            ' ',
            el('small', {}, duration(step.ms)),
            el('p', {}, step.sentence),
          ),
        ),
      ),
    );
  }
}
