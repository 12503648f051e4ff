// Decides for which network a client may sign.

import { listOf } from './answers.js';
import { OtherNetwork, reading } from './errors.js';

/**
 * Without a pin, a client keeps to the first network that it has seen. A rollback gives that network a new id.
 * @type {(client: import('./client.js').Client, session: import('./session.js').Session) => Promise<string>}
 */
export async function keptNetwork(client, session) {
  const current = await client.networkId();
  const kept = session.keptNetwork;
  if (!kept || current === kept) return current;
  const { data } = await client.get('/network');
  const ids = reading(() => [data.first_network_id, ...listOf(data.rollbacks, rollback => rollback.network_id)]);
  const isRolledBack = ids.includes(kept) && ids.at(-1) === current;
  if (!isRolledBack) {
    throw new OtherNetwork(
      `nothing was signed: this client began on the network ${kept}, but its URL leads to ${current}. ` +
        'To sign for that network, create a client with the option networkId',
    );
  }
  session.keptNetwork = current;
  return current;
}
