// Looks up the names of keys. All keys that are drawn together share their requests.

/** They all go into one URL, whose length proxies limit. */
const KEYS = 50;
/** A live page asks again after this time, because a user may have been removed. */
const FRESH_MS = 10_000;

export class KeyNames {
  /** @type {Map<string, { at: number, found?: Rest.KeyName }>} */
  asked = new Map();
  /** @type {string[]} */
  waiting = [];

  /**
   * @param {Visit['get']} get
   * @param {() => void} answered
   */
  constructor(get, answered) {
    this.get = get;
    this.answered = answered;
  }

  /** @param {string} key */
  of = key => this.asked.get(key)?.found;

  /** @param {string} key */
  ask(key) {
    const old = this.asked.get(key);
    if (old && performance.now() - old.at < FRESH_MS) return;
    this.asked.set(key, { ...old, at: Infinity });
    if (this.waiting.push(key) === 1) setTimeout(() => this.read());
  }

  async read() {
    const keys = this.waiting.slice(0, KEYS);
    const names = (await this.get('names', { key: keys.join() }).catch(() => {}))?.data ?? [];
    const at = performance.now();
    // A live page meets ever new signers.
    for (const [key, it] of this.asked) if (at - it.at > 6 * FRESH_MS) this.asked.delete(key);
    for (const key of keys) this.asked.set(key, { at, found: names.find(it => it.key === key) });
    this.waiting.splice(0, keys.length);
    if (this.waiting.length) this.read();
    this.answered();
  }
}
