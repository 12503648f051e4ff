// What a client has seen, so that its reads never go backwards.
//
// Each answer has its node's position. The client returns the highest with each request, so a node that lacks that
// block waits or refuses. If the block was undone, the caller gets one error, and the client starts anew.

import { OtherNetwork } from './errors.js';
import { POSITION, checked } from './forms.js';

export const POSITION_HEADER = 'dgt-position';
export const NETWORK_PARAMETER = 'dgt-network';
export const [UNDONE, FOREIGN] = [149, 150];

/**
 * -1 unless it is a position.
 * @type {(position?: string | null) => bigint}
 */
export function heightOf(position) {
  const height = position && POSITION[0].test(position) ? BigInt(position.split(':')[0]) : -1n;
  return height < 2n ** 64n ? height : -1n;
}

/** @type {(position: string) => string} */
export function checkedPosition(position) {
  if (heightOf(checked(position, POSITION)) < 0) throw new RangeError('the height of a position must fit 64 bits');
  return position;
}

/** The nodes of a client share it. They are known by their URLs. */
export class Session {
  /** @type {string | undefined} */
  position;
  /**
   * The newest batch that was seen committed, in case a proxy drops the positions.
   * @type {{ id?: string, height: bigint }}
   */
  newest = { height: 0n };
  /** How many rollbacks the client has noticed. */
  rollbacks = 0;
  /** Whether a node that is not ready may serve reads. */
  acceptsStale = false;
  /**
   * The first network that a node has named, or what a rollback has made of it.
   * @type {string | undefined}
   */
  keptNetwork;
  /** @type {Map<string, string>} */
  networks = new Map();
  /** @type {Set<string>} */
  nodes = new Set();
  /**
   * Those that have found the position to be of another network.
   * @type {Set<string>}
   */
  #foreign = new Set();

  /** @param {string} [pinnedNetwork] */
  constructor(pinnedNetwork) {
    this.pinnedNetwork = pinnedNetwork;
  }

  /**
   * Refuses a node of another network than the pinned one.
   * @type {(node: string, network: string) => void}
   */
  checkNetwork(node, network) {
    const pinned = this.pinnedNetwork;
    if (!pinned || network === pinned) return;
    this.networks.delete(node);
    throw new OtherNetwork(`${node} belongs to the network ${network}, but this client is pinned to ${pinned}`);
  }

  /**
   * Refuses a response whose position names another network than the pinned one.
   * @type {(node: string, position: string | null) => void}
   */
  checkPosition(node, position) {
    const network = position && heightOf(position) >= 0 && position.split(':')[2];
    if (network) this.checkNetwork(node, network);
  }

  /** @param {string} position */
  see(position) {
    if (heightOf(position) < heightOf(this.position)) return;
    this.position = [...position.split(':'), ...(this.position?.split(':').slice(2) ?? [])].slice(0, 3).join(':');
  }

  /**
   * Commits are reported in any order, so only the height tells which batch a read must wait for.
   * @type {(id: string, commit: { height: bigint }) => void}
   */
  seeBatch(id, { height }) {
    if (height > this.newest.height) this.newest = { id, height };
  }

  /**
   * Notes an answer, with its node's position and the code of its error.
   * @type {(node: string, position: string | null, code?: number | null) => void}
   */
  learn(node, position, code = null) {
    if (!position || heightOf(position) < 0) return;
    this.checkPosition(node, position);
    // A rollback gives the network a new id.
    if (!position.endsWith(this.networks.get(node) ?? '')) this.networks.clear();
    this.#foreign[code === FOREIGN ? 'add' : 'delete'](node);
    // One node may only lack the newest rollback, or have been listed by mistake.
    if (code === UNDONE || this.#foreign.size === this.nodes.size) {
      [this.position, this.newest, this.#foreign] = [undefined, { height: 0n }, new Set()];
      this.rollbacks += 1;
    } else if (code !== FOREIGN) {
      this.see(position);
    }
  }
}
