// Serves the page and the client, and passes /node on to a node, which therefore needs no `api.cors`.
// Usage: node serve.js [NODE_URL [PORT]]

import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { createServer, request as forward } from 'node:http';
import { pipeline } from 'node:stream';

const [nodeUrl = 'http://127.0.0.1:8108', port = '8000'] = process.argv.slice(2);
if (!nodeUrl.startsWith('http://') || !URL.canParse(nodeUrl)) fail("the node's URL must look like http://HOST:PORT");
if (!/^\d+$/.test(port) || port > 65_535) fail('the port must be a number up to 65535');

function fail(reason) {
  console.error(`error: ${reason}`);
  process.exit(1);
}

const TYPES = {
  html: 'text/html; charset=utf-8',
  css: 'text/css; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
};
/** A name has no dot but that of its type, so no path leaves these folders. */
const FILE = /^\/(dgt-client\/)?((?:[\w-]+\/)*[\w-]+\.(html|css|js))$/;
const [OWN, CLIENT] = [import.meta.url, import.meta.resolve('dgt-client')];

/** A script that got into the page could sign with the visitor's key. So only these run, and none can insert HTML. */
const [, importMap] = /"importmap">(.*)<\/script>/.exec(await readFile(new URL('index.html', OWN), 'utf8'));
const POLICY =
  `default-src 'self'; script-src 'self' 'sha256-${createHash('sha256').update(importMap).digest('base64')}'; ` +
  "img-src data:; frame-ancestors 'none'; require-trusted-types-for 'script'";
/** The node's answers share the origin of the key, so none may run as a page. Lower case replaces the node's own. */
const INERT = { 'content-security-policy': "sandbox; default-src 'none'", 'x-content-type-options': 'nosniff' };

async function sendFile({ url }, response) {
  const [, isClient, path, type] = FILE.exec(url.replace(/^\/(\?.*)?$/, '/index.html')) ?? [];
  const content = path && (await readFile(new URL(path, isClient ? CLIENT : OWN)).catch(() => undefined));
  if (content) response.writeHead(200, { 'Content-Type': TYPES[type], 'Content-Security-Policy': POLICY }).end(content);
  else response.writeHead(404).end();
}

function passOn(request, response) {
  const { method, headers, url } = request;
  // Trailers are not passed on, and Node.js throws if a request without chunks announces them.
  delete headers.trailer;
  const upstream = forward(nodeUrl, { method, headers, path: url.slice('/node'.length) }, answer =>
    pipeline(answer, response.writeHead(answer.statusCode, { ...answer.headers, ...INERT }), () => {}),
  );
  upstream.on('error', error =>
    response.headersSent ? response.destroy() : response.writeHead(502, INERT).end(`${error}`),
  );
  request.pipe(upstream);
}

const server = createServer((request, response) => {
  // Another site could point its own name at this machine, and so reach the node.
  const hosts = ['127.0.0.1', 'localhost'].map(name => new URL(`http://${name}:${server.address().port}`).host);
  if (!hosts.includes(request.headers.host)) response.writeHead(403).end(`Open http://${hosts[0]}/`);
  else (request.url.startsWith('/node/') ? passOn : sendFile)(request, response);
});
server.on('error', error => fail(error.message));
server.listen(Number(port), '127.0.0.1', () => console.log(`Open http://127.0.0.1:${server.address().port}/`));
