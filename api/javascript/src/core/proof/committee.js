// Computes a committee's hash and checks quorums (consensus/SPEC.md 3.3).

import { concat, framed, fromHex, fromInteger, fromText, toHex } from '../codec/bytes.js';
import { ensure } from './ensure.js';
import { sha512_256 } from './sha2.js';

/** @type {(name: string) => Uint8Array} */
function encodeName(name) {
  // Reject non-strings: an entry named [] would hash like a vacant place (empty name) but count as a validator.
  ensure(typeof name === 'string', 'encoding');
  return framed(fromText(name));
}

/** @type {(epoch: bigint, topology: Dgt.Topology) => Dgt.Committee} */
export function committeeOf(epoch, topology) {
  const clusters = topology.clusters.map(({ name, validators }) =>
    concat(
      encodeName(name),
      fromInteger(validators.length, 2),
      ...validators.flatMap(it => [
        encodeName(it.name),
        fromHex(it.vote_key, 32),
        fromHex(it.net_key, 32),
        [+it.delegate],
      ]),
    ),
  );
  ensure(
    topology.clusters.every(it => it.validators.every(({ delegate }) => typeof delegate === 'boolean')),
    'encoding',
  );
  const rule = topology.quorum === 'nodes' ? [1] : [];
  return { epoch, topology, hash: toHex(sha512_256('dgt-cfg', fromInteger(clusters.length, 2), ...clusters, rule)) };
}

/** @type {(size: number) => number} */
export const groupQuorum = size => Math.ceil((size + Math.floor((size - 1) / 3) + 1) / 2);

/** @type {(topology: Dgt.Topology, signers: { cluster: number }[]) => boolean} */
export function isQuorum({ clusters, quorum }, signers) {
  const sizes = clusters.map(cluster => cluster.validators.filter(validator => validator.name).length);
  const agreeing = sizes.filter(
    (size, at) => size && signers.filter(it => it.cluster === at).length >= groupQuorum(size),
  );
  const hasClusters = quorum === 'nodes' || agreeing.length >= groupQuorum(sizes.filter(Boolean).length);
  return hasClusters && 3 * signers.length > 2 * sizes.reduce((sum, size) => sum + size);
}
