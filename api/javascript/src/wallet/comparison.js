// Has a node compare an order with whatever has its transfer id. The rules are in
// docs/reference/transfer-ids.md, "What counts as a repeat".

import { nodeCount, postRead } from '../client.js';
import { toBase64 } from '../core/codec/bytes.js';
import { BadAnswer, NodeError, Undecided, reading } from '../errors.js';
import { checkedInteger } from '../forms.js';
import { seenAs } from '../members.js';
import { accountOf } from './accounts.js';
import { draftOf } from './commands.js';
import { checkedTransfer } from './transfers.js';

/** @typedef {import('../client.js').Client} Client */
/** @typedef {import('./commands.js').Signing} Signing */
/**
 * @typedef {object} Comparison
 * @property {string} word The node's verdict, such as `already_done`.
 * @property {Dgt.TransferState} transfer As of the same block.
 * @property {boolean} [isApproved] This very order is pending, and the signer's approval counts.
 * @property {boolean} [isSameOrder] This very order is pending, whoever has approved it.
 * @property {string | null} [reason] Why the node cannot compare.
 */

const NO_SUCH_ROUTE = [404, 405];

/**
 * Throws `Undecided` if no node has the route.
 * @param {Client} client
 * @param {Signing} signing
 * @param {import('./terms.js').Terms} terms
 * @param {string | null} [rejectionCode]
 * @returns {Promise<Comparison>}
 */
export async function compare(client, signing, terms, rejectionCode) {
  const { account, transferId, signer } = signing;
  const { version, payload } = draftOf(signing, terms);
  const { lastsMs, paidCall: call } = terms;
  const question = {
    version,
    payload: toBase64(payload),
    signer: accountOf(await seenAs(client, signer)),
    ...(lastsMs !== undefined && { lasts_ms: `${checkedInteger(lastsMs)}` }),
    ...(call && { call: { contract: call.family, version: call.version, payload: toBase64(call.payload) } }),
    ...(rejectionCode && { rejection_code: rejectionCode }),
  };
  const { data } = await askAnyNode(client, `/dec/accounts/${account}/verdict`, question);
  const transfer = checkedTransfer(reading(() => data.transfer), account, transferId);
  const { verdict: word, approved, same_order, reason } = data;
  if (typeof word !== 'string') throw new BadAnswer("the node's response has no verdict");
  return { word, transfer, isApproved: approved === true, isSameOrder: same_order === true, reason };
}

/**
 * The client leaves a node that lacks a route, so each attempt goes to the next one.
 * @type {(client: Client, path: string, question: object) => Promise<any>}
 */
async function askAnyNode(client, path, question) {
  for (let others = nodeCount(client) - 1; ; others--) {
    try {
      return await postRead(client, path, question);
    } catch (error) {
      const lacksRoute = error instanceof NodeError && error.code === null && NO_SUCH_ROUTE.includes(error.status);
      if (!lacksRoute) throw error;
      if (others) continue;
      const advice = 'upgrade that node to 0.7.0, or ask another';
      throw new Undecided('', `${error.url} cannot say what this retry means; ${advice}`);
    }
  }
}
