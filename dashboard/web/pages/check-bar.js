// A bar that lets the user verify the proof for the displayed item, and shows the verdict.

import { verify } from '../client.js';
import { attempt } from '../codec/guess.js';
import { describePayload, familyOf, movementOf } from '../families/all.js';
import { UNPROVEN, outcomeOf } from '../families/outcome.js';
import { deedFacts } from '../parts/deeds.js';
import { el, replace } from '../parts/dom.js';
import { button, href, id, link, longText, text, time } from '../parts/inline.js';
import { valueList } from '../parts/items.js';
import { command, curl, facts, loading, note, notice } from '../parts/layout.js';
import { download } from '../parts/table.js';
import { checks as words, labels, reasons } from '../words/en.js';
import { fill, number } from '../words/format.js';

/** The storage key includes the path, because a proxy may serve several networks from one origin. */
export const TRUST_KEY = `trust ${location.pathname}`;

/** @type {() => Trust | undefined} */
export const storedTrust = () => attempt(() => JSON.parse(localStorage[TRUST_KEY]));

/** @type {Loader<[unknown], Verdict>} */
export const verdictOn = async ({ get }, proof) => verify(proof, (await get('network')).data, storedTrust());

/** @type {Part<[any]>} */
export const verifyCommand = proof =>
  command(
    'dgt',
    proof?.data?.certificate ? 'verify-certificate' : 'verify-proof',
    'proof.json',
    '--network',
    'network.toml',
  );

/**
 * Each check also compares the `proven` values with the `shown` values, because a valid proof may be for another item.
 * @type {Part<[Visit, string, ...Check[]]>}
 */
export function checkBar(visit, question, ...checks) {
  const result = el('div.result', { tabindex: -1 });
  const buttons = checks.map(({ label, path, receipt, shown, proven }) => {
    const run = async () => {
      const proof = await visit.get(path);
      if (receipt) proof.receipt = (await visit.get(receipt)).data;
      const verdict = await verdictOn(visit, proof);
      const differs = 'claim' in verdict && proven(verdict.claim).some((value, at) => `${value}` !== `${shown[at]}`);
      return [
        showVerdict(differs ? { result: 'invalid', reason: reasons.other } : verdict),
        el(
          'details',
          {},
          el('summary', {}, words.elsewhere),
          note(words.caveat),
          curl(path),
          verifyCommand(proof),
          el(
            'div.footer',
            {},
            button(words.save, () => download('proof.json', JSON.stringify(proof))),
          ),
        ),
      ];
    };
    const click = () => {
      replace(result, loading(visit, run));
      result.focus();
    };
    return el(label ? 'button' : 'button.primary', { click }, label ?? labels.check);
  });
  return el(
    'section.card.check',
    {},
    el('div.heading', {}, el('p', {}, question), el('div.tools', {}, buttons)),
    result,
  );
}

/** @type {(claim: Claim) => Effect} */
function provenDeed({ transaction, events }) {
  const movement = transaction ? movementOf(transaction, events ?? []) : {};
  const isOpen = !events && familyOf(transaction?.family ?? '')?.collectsVotes;
  return { ...movement, outcome: isOpen ? UNPROVEN : outcomeOf(events ?? [], movement.done) };
}

/** @type {Part<[Verdict]>} */
export function showVerdict(verdict) {
  if (verdict.result === 'invalid')
    return notice('bad', verdict.reason === reasons.epoch ? words.incomplete : words.invalid, verdict.reason);
  const { header, signers, unvoted, transactionId, transaction, values } = verdict.claim;
  return [
    notice(
      verdict.result === 'proven' && !unvoted.length ? 'good' : 'warn',
      words[verdict.result],
      verdict.result === 'consistent' && link(href('check'), words.addTrust),
    ),
    unvoted.map(it =>
      notice('warn', fill(words.unvoted, it.height), text(it.validators.join(', '), Infinity), note(words.unvotedHelp)),
    ),
    facts(
      ...(transactionId ? deedFacts(provenDeed(verdict.claim)) : []),
      [labels.block, [number(header.height), ' · ', time(header.time)]],
      [words.signedBy, signers.length > 0 && text(signers.join(', '), Infinity)],
      [labels.transaction, transactionId && id(transactionId)],
      [labels.action, transaction && longText(describePayload(transaction.family, transaction.payload))],
      [labels.signer, transaction && id(transaction.signer)],
    ),
    values?.[0] && valueList(values, `${header.height}`),
  ];
}
