// Draws the page. Anybody can write to a ledger, so what comes from it is only ever inserted as text.

const MOST_EVENTS = 10;

/** @type {(selector: string) => HTMLElement} */
const find = selector => /** @type {HTMLElement} */ (document.querySelector(selector));

/** @type {(tag: string, ...content: (Node | string)[]) => HTMLElement} */
function element(tag, ...content) {
  const made = document.createElement(tag);
  made.append(...content);
  return made;
}

/** @type {(form: string) => HTMLInputElement[]} */
const inputsOf = form => Array.from(find(`[name=${form}]`).querySelectorAll('input'));

/** @type {(publicKey: string, pay: (to: string, amount: bigint) => Promise<void>) => void} */
export function start(publicKey, pay) {
  const [to, amount] = inputsOf('pay');
  const button = find('[name=pay] button');
  find('#key').textContent = publicKey;
  find('[name=pay]').onsubmit = async event => {
    event.preventDefault();
    button.toggleAttribute('disabled', true);
    showOutcome('Paying…');
    await pay(to.value.trim(), BigInt(amount.value));
    button.toggleAttribute('disabled', false);
  };
  button.toggleAttribute('disabled', false);
}

/** @type {(write: (member: string, label: string) => Promise<string>) => void} */
export function offerRequest(write) {
  const link = /** @type {HTMLAnchorElement} */ (find('#saving a'));
  find('[name=ask]').onsubmit = async event => {
    event.preventDefault();
    const [member, label] = inputsOf('ask').map(it => it.value.trim());
    find('#saving').hidden = true;
    try {
      const request = await write(member, label);
      [link.href, link.download] = [`data:text/plain,${encodeURIComponent(`${request}\n`)}`, `${label}.request`];
      find('#request').textContent = request;
      find('#saving').hidden = false;
    } catch (error) {
      find('#request').textContent = `${error}`;
    }
  };
}

/** @param {boolean} isNeeded */
export function showEnrolment(isNeeded) {
  find('#enrolment').hidden = !isNeeded;
}

/** @type {(text: string, options?: { isUndecided?: boolean }) => void} */
export function showOutcome(text, { isUndecided = false } = {}) {
  find('#outcome').textContent = text;
  find('[name=pay] button').textContent = isUndecided ? 'Send it again' : 'Sign and pay';
  inputsOf('pay').forEach(it => (it.readOnly = isUndecided));
}

/** @param {string} text */
export function showConnection(text) {
  find('#connection').textContent = text;
}

/** @type {(publicKey: string, balance: bigint, wallets: import('dgt-client').QueryResult) => void} */
export function showLedger(publicKey, balance, { columns, rows }) {
  find('#balance').textContent = `${balance}`;
  find('thead').replaceChildren(element('tr', ...columns.map(name => element('th', name))));
  find('tbody').replaceChildren(
    ...rows.map(cells => {
      const row = element('tr', ...cells.map(cell => element('td', `${cell ?? ''}`)));
      row.classList.toggle('own', cells[columns.indexOf('owner')] === publicKey);
      return row;
    }),
  );
}

/** @param {import('dgt-client').LedgerEvent} event */
export function showEvent({ type, attributes }) {
  const list = find('ul');
  list.prepend(element('li', [type, ...attributes.map(pair => pair.join('='))].join(' ')));
  list.children[MOST_EVENTS]?.remove();
  find('section:last-of-type').hidden = false;
}
