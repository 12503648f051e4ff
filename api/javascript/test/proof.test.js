// Checks the hash and signature code against Node.js's crypto module. Also tests forged proofs that cannot be produced
// by changing a single byte of a valid one.

import assert from 'node:assert/strict';
import crypto from 'node:crypto';
import test from 'node:test';
import { concat, framed, fromHex, fromInteger, toBase64, toHex, toInteger } from '../src/core/codec/bytes.js';
import { committeeOf } from '../src/core/proof/committee.js';
import { isSigned } from '../src/core/proof/ed25519.js';
import { checkInclusion } from '../src/core/proof/inclusion.js';
import { reasons } from '../src/core/proof/ensure.js';
import { sha256, sha512, sha512_256 } from '../src/core/proof/sha2.js';
import { checkState } from '../src/core/proof/state.js';
import { verify } from '../src/core/proof/verify.js';

const zeros = length => new Uint8Array(length);
const u64 = value => fromInteger(value, 8);
const NETWORK = zeros(32);

function newKey() {
  const { publicKey, privateKey } = crypto.generateKeyPairSync('ed25519');
  const key = concat(publicKey.export({ type: 'spki', format: 'der' }).subarray(-32));
  return { key, sign: message => concat(crypto.sign(null, message, privateKey)) };
}

/** Each cluster is given as a string such as 'vv-v', where 'v' is a validator and '-' is a vacant place. */
function newCommittee(epoch, clusters, quorum) {
  const place = kind => {
    const { key, sign } = newKey();
    return { name: kind === '-' ? '' : 'v', vote_key: toHex(key), net_key: toHex(key), delegate: false, sign };
  };
  return committeeOf(epoch, { clusters: clusters.map(it => ({ name: 'c', validators: [...it].map(place) })), quorum });
}

/** Builds a block and its certificate. Each section is a pair: [cluster index, number of signers]. */
function finalize({ epoch, hash, topology }, sections, next) {
  const [height, committee] = [u64(epoch + 1n), fromHex(hash, 32)];
  const header = concat(
    [1],
    NETWORK,
    u64(epoch),
    u64(next ? 1 : 2),
    height,
    zeros(180),
    committee,
    next ? concat([1], fromHex(next.hash, 32)) : [0],
  );
  const subject = concat(u64(2), height, sha512('dgt-block', header));
  const statement = concat('FBFT1', [2], NETWORK, u64(epoch), committee, subject, u64(2));
  const votes = sections.map(([cluster, count]) =>
    concat(
      [0, cluster],
      u64(2 ** count - 1),
      ...topology.clusters[cluster].validators.slice(0, count).map(it => it.sign(statement)),
    ),
  );
  const certificate = toBase64(concat([1], u64(epoch), [2], subject, [0, sections.length], ...votes));
  return { certificate, header: toBase64(header), headers: [toBase64(header)] };
}

async function verdict({ topology }, data, rollbacks = []) {
  const { reason, result } = await verify({ data }, { topology, first_network_id: toHex(NETWORK), rollbacks });
  return reason ?? result;
}

test('hashes are right at every length around the padding', () => {
  for (let length = 0; length < 300; length++) {
    const bytes = crypto.randomBytes(length);
    for (const [name, hash] of Object.entries({ sha256, sha512, 'sha512-256': sha512_256 })) {
      assert.equal(toHex(hash(bytes)), crypto.createHash(name).update(bytes).digest('hex'));
    }
  }
});

test('signatures are verified strictly', () => {
  const [message, order] = [concat('text'), 2n ** 252n + 27742317777372353535851937790883648493n];
  for (let round = 0; round < 20; round++) {
    const { key, sign } = newKey();
    const signature = sign(message);
    assert(isSigned(key, message, signature) && !isSigned(key, concat('other'), signature));
    const unreduced = fromInteger(toInteger(signature.slice(32).reverse()) + order, 32).reverse();
    assert(!isSigned(key, message, concat(signature.slice(0, 32), unreduced)));
  }
  const neutral = concat([1], zeros(31));
  assert(!isSigned(neutral, message, concat(neutral, zeros(32))));
});

test('valid signatures count only as a quorum', async () => {
  for (const [clusters, rule, sections, expected] of [
    [
      ['vvvv', 'vvvv'],
      undefined,
      [
        [0, 3],
        [1, 3],
      ],
      'consistent',
    ],
    [
      ['vvvv', 'vvvv'],
      undefined,
      [
        [0, 4],
        [1, 2],
      ],
      reasons.quorum,
    ],
    [
      ['vvvv', 'vvvv'],
      'nodes',
      [
        [0, 4],
        [1, 2],
      ],
      'consistent',
    ],
    [
      ['vvv', 'vvv'],
      'nodes',
      [
        [0, 2],
        [1, 2],
      ],
      reasons.quorum,
    ],
    [
      ['vvvv'],
      undefined,
      [
        [0, 2],
        [0, 2],
      ],
      reasons.encoding,
    ],
    [['vvvv--', '--'], undefined, [[0, 3]], 'consistent'],
    [['vv-vv'], undefined, [[0, 3]], reasons.signature],
  ]) {
    const committee = newCommittee(0n, clusters, rule);
    assert.equal(await verdict(committee, finalize(committee, sections)), expected, `${clusters} ${sections}`);
  }
});

test('a committee counts only if the one before has named it', async () => {
  const [first, second, stranger] = [0n, 1n, 1n].map(epoch => newCommittee(epoch, ['v']));
  const boundary = { epoch: '1', ...finalize(first, [[0, 1]], second) };
  const by = committee => ({
    ...finalize(committee, [[0, 1]]),
    epochs: [{ ...boundary, topology: committee.topology }],
  });
  assert.equal(await verdict(first, by(second)), 'consistent');
  assert.equal(await verdict(first, by(stranger)), reasons.committee);
  assert.equal(await verdict(first, { ...by(second), epochs: [] }), reasons.epoch);
  assert.equal(await verdict(first, { ...by(second), ...finalize(first, [[0, 1]]) }), reasons.committee);
});

test('a block needs its certificate, and must have survived all rollbacks', async () => {
  const committee = newCommittee(0n, ['v']);
  const block = finalize(committee, [[0, 1]]);
  assert.equal(await verdict(committee, { ...block, certificate: null }), reasons.genesis);
  for (const [height, expected] of [
    ['0', reasons.network],
    ['1', reasons.network],
    ['2', 'consistent'],
  ]) {
    assert.equal(await verdict(committee, block, [{ height, block_id: toHex(zeros(64)) }]), expected);
  }
});

test('a label that contradicts the proof makes it invalid', async () => {
  const committee = newCommittee(0n, ['v']);
  const block = finalize(committee, [[0, 1]]);
  const labels = { epoch: '0', statement: { block_num: '1' }, sections: [{ signers: [{ name: 'v' }] }] };
  assert.equal(await verdict(committee, { ...block, ...labels }), 'consistent');
  for (const altered of [{ epoch: '1' }, { statement: { block_num: '7' } }, { sections: [{ signers: [{}] }] }]) {
    assert.equal(await verdict(committee, { ...block, ...labels, ...altered }), reasons.label);
  }
});

test('a batch proves its transaction with or without a record, and a rejection does not', () => {
  const batch = concat(zeros(64), framed(zeros(0)), [0, 0, 0, 1], zeros(64), framed(zeros(0)), framed(concat('pay')));
  const check = entry => {
    const answer = { root: 'entries_root', id: toHex(zeros(64)), content: toBase64(entry), leaf_index: 0, path: [] };
    return checkInclusion(answer, { entriesRoot: toHex(sha256([0], 'dgt-entries', framed(entry))), entries: 1 });
  };
  for (const entry of [concat([0], batch), concat([2], batch, [0, 0, 0, 1], framed(zeros(76)))]) {
    assert.equal(check(entry).transaction.payload, toBase64(concat('pay')));
  }
  for (const tag of [1, 3]) assert.throws(() => check(concat([tag], batch)), { message: reasons.transaction });
});

test('the leaf of an address does not prove its absence', () => {
  const leaf = concat(sha256(zeros(35)), sha256('value'));
  const [proof, header] = [toBase64(concat([2], leaf, [0, 0])), { stateRoot: toHex(sha256('JMT::LeafNode', leaf)) }];
  assert.equal(checkState({ address: '11'.repeat(35), proof }, header).values[0].data, null);
  assert.throws(() => checkState({ address: '00'.repeat(35), proof }, header), { message: reasons.root });
});
