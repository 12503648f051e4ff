// Runs the tests that need a network, in Node.js or in a browser. tests/it/clients/javascript prepares the `site`:
//
// nodes      four of { url, token }. They have a login, and the first three hold the private values of `member`
// genesis    the output of `dgt genesis show`
// bank       { secret, publicKey } of a key that has coins
// shared     a public key whose account has coins, and needs the approvals of `bank` and `partner`
// trio       the same, but its account needs two approvals and has a third owner
// officer    the key of a user of `member`, which is called alpha, with the role treasurer
// leaver     the key of a removed user, and in `request` what `dgt member request` prints for it
// later      the present admin key of `member`, whose account has coins
// vectors    tests/vectors/ed25519.json
// slips      tests/vectors/slips.json
// kill       a function that has the first node killed soon

import * as contracts from './contracts.js';
import * as defaults from './defaults.js';
import * as encodings from './encodings.js';
import * as events from './events.js';
import * as faults from './faults.js';
import * as idempotency from './idempotency.js';
import * as killed from './killed.js';
import * as lists from './lists.js';
import * as members from './members.js';
import * as money from './money.js';
import * as payments from './outcomes.js';
import * as parameters from './parameters.js';
import * as privacy from './private.js';
import * as protocol from './protocol.js';
import * as rejections from './rejections.js';
import * as rows from './rows.js';
import * as runs from './runs.js';
import * as signers from './signers.js';
import * as writes from './writes.js';

/** Each export of a module is a test. The result has a line for each, which begins with `ok` or `FAILED`. */
export async function run(site) {
  const outcomeOf = ([name, test]) =>
    test(site).then(
      () => `ok ${name}`,
      error => `FAILED ${name}: ${error.stack}`,
    );
  const outcomes = [];
  const wallets = [money, payments, rejections, runs, lists, signers, defaults];
  const changes = [contracts, rows, parameters, writes, privacy, idempotency];
  const modules = [encodings, ...changes, ...wallets, members, protocol, events, faults, killed];
  for (const module of modules) {
    outcomes.push(...(await Promise.all(Object.entries(module).map(outcomeOf))));
  }
  return outcomes;
}
