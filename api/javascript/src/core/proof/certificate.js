// Checks that a certificate finalizes a block and was signed by the given committee (consensus/SPEC.md 3.4).

import { Reader, concat, fromBase64, fromHex, fromInteger } from '../codec/bytes.js';
import { isQuorum } from './committee.js';
import { isSigned } from './ed25519.js';
import { ensure } from './ensure.js';

const FINALIZE = 2;
/** How many signatures to verify before yielding to the browser. The content security policy forbids workers. */
const SLICE = 16;

/**
 * Verifies the certificate and returns the signers' names.
 * @type {(base64: string, header: Dgt.Header, committee: Dgt.Committee) => Promise<string[]>}
 */
export async function checkCertificate(base64, header, { epoch, hash, topology }) {
  const reader = new Reader(fromBase64(base64));
  ensure(reader.number(1) === 1, 'encoding');
  ensure(reader.u64() === epoch, 'committee');
  ensure(reader.number(1) === FINALIZE, 'certificate');
  const view = reader.u64();
  // Only a boundary block may be finalized in a later view than the one in its header.
  ensure(view === header.view || (view > header.view && header.nextCommittee), 'certificate');
  ensure(reader.u64() === header.height && reader.hex(64) === header.id, 'certificate');
  const votes = readVotes(reader);
  ensure(isQuorum(topology, votes), 'quorum');
  const domain = concat('FBFT1', [FINALIZE], fromHex(header.network, 32), fromInteger(epoch, 8), fromHex(hash, 32));
  const block = concat(fromInteger(header.height, 8), fromHex(header.id, 64));
  const statement = concat(domain, fromInteger(view, 8), block, fromInteger(view, 8));
  const signers = [];
  for (const { cluster, node, signature } of votes) {
    const signer = topology.clusters[cluster]?.validators[node];
    ensure(signer?.name && isSigned(fromHex(signer.vote_key, 32), statement, signature), 'signature');
    if (signers.push(signer.name) % SLICE === 0) await new Promise(resume => setTimeout(resume));
  }
  return signers;
}

/** @param {Reader} reader */
function readVotes(reader) {
  let previous = -1;
  const sections = reader.list(reader.number(2), () => {
    const [cluster, bitmap] = [reader.number(2), reader.u64()];
    // Requiring ascending order prevents a signer from being counted twice.
    ensure(cluster > previous && bitmap, 'encoding');
    previous = cluster;
    const nodes = [...Array(64).keys()].filter(node => (bitmap >> BigInt(node)) & 1n);
    return nodes.map(node => ({ cluster, node, signature: reader.take(64) }));
  });
  reader.finish();
  return sections.flat();
}
