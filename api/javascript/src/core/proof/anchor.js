// Verifies that a block is final. The chain of trust starts at the network file and follows each rollback and epoch.

import { fromHex, fromInteger, toHex } from '../codec/bytes.js';
import { checkCertificate } from './certificate.js';
import { committeeOf } from './committee.js';
import { ensure } from './ensure.js';
import { decodeHeader } from './header.js';
import { sha512_256 } from './sha2.js';

/**
 * Reads the output of `dgt genesis show`.
 * @type {(text: string) => Dgt.Trust | undefined}
 */
export function parseTrust(text) {
  const lines = [
    /^\s*network\s+([0-9a-f]{64})\b/m,
    /^\s*committee\s+([0-9a-f]{64})\b/m,
    /^\s*block 0\s+([0-9a-f]{128})\b/m,
  ];
  const [network, committee, genesis] = lines.map(line => line.exec(text)?.[1]);
  return network && committee && genesis ? { network, committee, genesis } : undefined;
}

/**
 * Derives the network id and committee hash from a `/network` response, and checks them against `trust`.
 * @type {(answer: Dgt.Lineage, trust: Dgt.Trust | undefined) => Dgt.Anchor}
 */
export function anchorOf(answer, trust) {
  const committee = committeeOf(0n, answer.topology);
  const rollbacks = [];
  let network = answer.first_network_id;
  for (const rollback of answer.rollbacks) {
    const [height, block] = [BigInt(rollback.height), rollback.block_id];
    network = toHex(sha512_256('dgt-rollback', fromHex(network, 32), fromInteger(height, 8), fromHex(block, 64)));
    rollbacks.unshift({ height, block, network });
  }
  ensure(!trust || (trust.network === network && trust.committee === committee.hash), 'trust');
  return { first: answer.first_network_id, rollbacks, committees: [committee], genesis: trust?.genesis };
}

/**
 * Checks that the first header belongs to a final block. Each committee vouches for its successor.
 * @type {(anchor: Dgt.Anchor, evidence: any) => Promise<Dgt.Claim>}
 */
export async function checkFinal(anchor, { certificate, headers, epochs }) {
  const { committees } = anchor;
  for (const proof of epochs ?? []) {
    const epoch = BigInt(proof.epoch);
    if (epoch < committees.length) continue;
    const { header } = await checkChain(anchor, [proof.header], proof.certificate);
    const committee = { ...committeeOf(epoch, proof.topology), boundary: header, isVoted: !!proof.certificate };
    ensure(header.epoch + 1n === epoch && header.nextCommittee === committee.hash, 'committee');
    committees.push(committee);
  }
  return checkChain(anchor, headers, certificate);
}

/** @type {(anchor: Dgt.Anchor, encoded: string[], certificate?: string) => Promise<Dgt.Claim>} */
async function checkChain(anchor, encoded, certificate) {
  const headers = encoded.map(decodeHeader);
  headers.forEach(header => checkHeader(anchor, header));
  const last = headers.reduce((parent, child) => {
    ensure(child.parent === parent.id && child.height === parent.height + 1n, 'chain');
    ensure(child.epoch === parent.epoch + (parent.nextCommittee ? 1n : 0n), 'chain');
    return child;
  });
  // Block 0 and the target block of a rollback need no certificate, because the network file defines them.
  const defined = last.height ? agreedBlock(anchor, last.height) : (anchor.genesis ?? last.id);
  ensure(certificate || last.id === defined, 'genesis');
  // The last header decides, because an unvoted committee could sign a descendant of any block.
  const committees = anchor.committees.slice(0, Number(last.epoch) + 1);
  const signers = certificate ? await checkCertificate(certificate, last, committees[committees.length - 1]) : [];
  const unvoted = committees.flatMap(({ boundary, isVoted, topology }) =>
    boundary && !isVoted ? [unvotedAt(boundary, topology.clusters)] : [],
  );
  if (!certificate && last.height) unvoted.push(unvotedAt(last, []));
  return { header: headers[0], signers, unvoted };
}

/**
 * Whether the network id `confirmed` covers a block. An id does not cover the rollback records that were appended later.
 * @type {(anchor: Dgt.Anchor, confirmed: string | undefined, block: Dgt.Unvoted) => boolean}
 */
export function isConfirmed(anchor, confirmed, { height, id }) {
  const index = anchor.rollbacks.findIndex(rollback => rollback.network === confirmed);
  if (index < 0) return false;
  return index === 0 || agreedBlock({ ...anchor, rollbacks: anchor.rollbacks.slice(index) }, height) === id;
}

/** @type {(header: Dgt.Header, clusters: Dgt.Topology['clusters']) => Dgt.Unvoted} */
const unvotedAt = ({ height, id }, clusters) => ({
  height,
  id,
  validators: clusters.flatMap(cluster => cluster.validators.flatMap(it => it.name || [])),
});

/** @type {(anchor: Dgt.Anchor, header: Dgt.Header) => void} */
function checkHeader(anchor, { height, id, network, epoch, committee }) {
  ensure(network === (anchor.rollbacks.find(it => it.height < height)?.network ?? anchor.first), 'network');
  ensure(id === (agreedBlock(anchor, height) ?? id), 'network');
  const [own, next] = anchor.committees.slice(Number(epoch));
  ensure(own, 'epoch');
  // A committee's keys can sign blocks at any height, so accept only heights within that committee's epoch.
  const hasBegun = !own.boundary || height > own.boundary.height;
  const hasEnded = next?.boundary && height >= next.boundary.height && id !== next.boundary.id;
  ensure(committee === own.hash && hasBegun && !hasEnded, 'committee');
}

/** @type {(anchor: Dgt.Anchor, height: bigint) => string | undefined} */
function agreedBlock({ rollbacks }, height) {
  const newest = rollbacks.find(it => it.height <= height);
  return newest?.height === height ? newest.block : undefined;
}
