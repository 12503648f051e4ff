// The Check page, where the user sets the trusted network and verifies proofs from files.

import { parseTrust } from '../client.js';
import { attempt } from '../codec/guess.js';
import { el, replace } from '../parts/dom.js';
import { button, id, text } from '../parts/inline.js';
import { card, command, facts, heading, loading, note, notice } from '../parts/layout.js';
import { checks as words, labels, reasons } from '../words/en.js';
import { TRUST_KEY, showVerdict, storedTrust, verdictOn, verifyCommand } from './check-bar.js';

const FILE_BYTES = 64 << 20;

/** @type {Page} */
export function check(visit) {
  const [trust, result] = [el('div'), el('div.result', { tabindex: -1 })];
  const showTrust = () => {
    replace(trust, trustForm(showTrust));
    replace(result);
  };
  /** @type {(event: any) => void} */
  const change = ({ target }) => {
    const [file] = target.files;
    if (!file) return;
    // Clear the input, so that the same file can be chosen again.
    target.value = '';
    replace(result, loading(visit, checkFile, file));
    result.focus();
  };
  showTrust();
  return [
    heading(labels.check),
    card(words.trust, trust),
    card(
      words.file,
      note(words.caveat),
      note(words.fileHelp),
      el('input', { type: 'file', 'aria-label': words.file, change }),
      result,
    ),
  ];
}

/** @type {(changed: () => void) => Content} */
function trustForm(changed) {
  const trust = storedTrust();
  const [field, problem] = [
    el('textarea', { rows: 6, 'aria-label': words.trust, spellcheck: 'false' }),
    el('div', { tabindex: -1 }),
  ];
  const accepted = el('input', { name: 'unvoted', 'aria-label': words.acceptUnvoted, spellcheck: 'false' });
  const save = () => {
    const parsed = parseTrust(field.value);
    const text = JSON.stringify({ ...parsed, acceptUnvoted: accepted.value.trim() });
    if (parsed && attempt(() => (localStorage[TRUST_KEY] = text))) return changed();
    replace(problem, notice('bad', parsed ? words.noStorage : words.badTrust));
    problem.focus();
  };
  const forget = () => {
    localStorage.removeItem(TRUST_KEY);
    changed();
  };
  const content = trust
    ? [
        notice('good', words.trusted),
        facts([labels.network, id(trust.network)], [labels.committee, id(trust.committee)]),
      ]
    : [
        note(words.trustHelp),
        command('dgt', 'genesis', 'show', 'network.toml'),
        field,
        note(words.acceptUnvoted),
        accepted,
        problem,
      ];
  return [
    content,
    el('div.footer', {}, trust ? button(words.forget, forget) : el('button.primary', { click: save }, words.useTrust)),
  ];
}

/** @type {Loader<[File]>} */
async function checkFile(visit, file) {
  const bytes = new Uint8Array(await file.slice(0, FILE_BYTES).arrayBuffer());
  // Windows PowerShell saves files as UTF-16 with a byte order mark.
  const encoding = { 0xff: 'utf-16le', 0xfe: 'utf-16be' }[bytes[0]];
  const proof = attempt(() => JSON.parse(new TextDecoder(encoding).decode(bytes)));
  if (proof?.data?.container) return [notice('warn', words.unchecked, words.rowProof), verifyCommand(proof)];
  const verdict = showVerdict(proof ? await verdictOn(visit, proof) : { result: 'invalid', reason: reasons.json });
  return [note(text(file.name)), verdict, verifyCommand(proof)];
}
