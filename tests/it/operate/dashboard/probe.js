// Helpers that the tests inject into the dashboard's browser tab to observe the page.

globalThis.probe = {
  /** The visible text, or an empty string while any part of the page is loading. */
  text: () => (document.querySelector('[aria-busy]') ? '' : (document.body?.innerText.replace(/\s+/g, ' ') ?? '')),

  until: (condition, patience) =>
    new Promise((resolve, reject) => {
      const timer = setTimeout(
        () => reject(`never true: ${condition}\n${document.body.innerText.slice(0, 4000)}`),
        patience,
      );
      const look = () => {
        if (!condition()) return;
        clearTimeout(timer);
        observer.disconnect();
        resolve();
      };
      const observer = new MutationObserver(look);
      observer.observe(document, { subtree: true, childList: true, characterData: true, attributes: true });
      look();
    }),

  /** Waits until the page has reacted to a URL change or to input. */
  settled: () => new Promise(resolve => setTimeout(() => requestAnimationFrame(() => resolve()))),

  control: label =>
    [...document.querySelectorAll('main :is(a, button, summary)'), ...document.querySelectorAll('a, button')].find(
      element => element.textContent.startsWith(label),
    ),

  module: path => import(new URL(path, document.querySelector('script').src)),

  /** Lists any text with less contrast than WCAG AA requires, plus 'too wide' if the page overflows the window. */
  flaws() {
    const canvas = new OffscreenCanvas(1, 1).getContext('2d', { willReadFrequently: true });
    const luminance = color => {
      canvas.fillStyle = color;
      canvas.fillRect(0, 0, 1, 1);
      const [r, g, b] = [...canvas.getImageData(0, 0, 1, 1).data].map(it => ((it / 255 + 0.055) / 1.055) ** 2.4);
      return 0.2126 * r + 0.7152 * g + 0.0722 * b + 0.05;
    };
    const background = element => {
      const color = getComputedStyle(element).backgroundColor;
      return color === 'rgba(0, 0, 0, 0)' ? background(element.parentElement) : color;
    };
    const isFaint = element => {
      const ratio = luminance(getComputedStyle(element).color) / luminance(background(element));
      return Math.max(ratio, 1 / ratio) < 4.5;
    };
    const faint = [...document.body.querySelectorAll('*')].filter(it => it.firstChild instanceof Text && isFaint(it));
    return [
      ...faint.map(it => `faint: ${it.textContent}`),
      ...(document.body.scrollWidth > innerWidth ? ['too wide'] : []),
    ];
  },
};
