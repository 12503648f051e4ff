// Keccak-256, from which the ids of accounts and aliases are derived. It differs from SHA3-256 only in its padding.

import { concat, fromInteger } from '../codec/bytes.js';

const RATE = 136;

/** @type {(lane: bigint, bits: number) => bigint} */
const rotate = (lane, bits) => BigInt.asUintN(64, (lane << BigInt(bits)) | (lane >> BigInt(64 - bits)));

/**
 * Keccak-f[1600] (FIPS 202, 3.3). The lane (x, y) is at x + 5y.
 * @type {(lanes: bigint[]) => void}
 */
function permute(lanes) {
  for (let round = 0, register = 1; round < 24; round++) {
    const columns = [0, 1, 2, 3, 4].map(x => lanes[x] ^ lanes[x + 5] ^ lanes[x + 10] ^ lanes[x + 15] ^ lanes[x + 20]);
    for (let at = 0; at < 25; at++) lanes[at] ^= columns[(at + 4) % 5] ^ rotate(columns[(at + 1) % 5], 1);
    const moved = [lanes[0]];
    for (let step = 1, x = 1, y = 0; step <= 24; step++) {
      const lane = rotate(lanes[x + 5 * y], ((step * (step + 1)) / 2) % 64);
      [x, y] = [y, (2 * x + 3 * y) % 5];
      moved[x + 5 * y] = lane;
    }
    for (let at = 0; at < 25; at++) {
      const row = at - (at % 5);
      lanes[at] = moved[at] ^ (~moved[row + ((at + 1) % 5)] & moved[row + ((at + 2) % 5)]);
    }
    for (let bit = 0; bit < 7; bit++) {
      register = ((register << 1) ^ ((register >> 7) * 0x71)) & 0xff;
      if (register & 2) lanes[0] ^= 1n << BigInt(2 ** bit - 1);
    }
  }
}

/** @type {typeof concat} */
export function keccak256(...parts) {
  const bytes = concat(...parts);
  const padded = concat(bytes, [1], new Uint8Array(RATE - 1 - (bytes.length % RATE)));
  padded[padded.length - 1] |= 0x80;
  const [input, lanes] = [new DataView(padded.buffer), Array(25).fill(0n)];
  for (let start = 0; start < padded.length; start += RATE) {
    for (let at = 0; at < RATE / 8; at++) lanes[at] ^= input.getBigUint64(start + 8 * at, true);
    permute(lanes);
  }
  return concat(...lanes.slice(0, 4).map(lane => fromInteger(lane, 8).reverse()));
}
