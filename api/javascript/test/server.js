import { once } from 'node:events';
import { createServer } from 'node:http';

const STATUS = JSON.stringify({ data: { node: { network_id: '0'.repeat(64) } } });

/** A server that has a network's id, and leaves all other routes to `answer`. */
export async function serve(context, answer) {
  const server = createServer(({ url }, response) => (url === '/status' ? response.end(STATUS) : answer(response)));
  const close = () => new Promise(resolve => server.close(resolve).closeAllConnections());
  const seen = { connections: 0, close };
  server.on('connection', () => seen.connections++);
  context.after(close);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return Object.assign(seen, { url: `http://127.0.0.1:${server.address().port}` });
}
