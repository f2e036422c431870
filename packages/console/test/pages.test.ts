/** Tests serving the built pages: content encoding, ETags and client-side routes. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, request, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Pages } from '../src/http/pages.ts';

const directory = mkdtempSync(join(tmpdir(), 'jackdaw-pages-'));
const server = createServer((incoming, response) => {
  if (!pages.serve(incoming.url ?? '/', incoming, response)) response.writeHead(404).end();
});
let pages: Pages;

before(async () => {
  mkdirSync(join(directory, 'assets'));
  const files = { 'index.html': '<p>', 'app.js': 'plain', 'app.js.br': 'br', 'app.js.gz': 'gz', 'assets/a.css': 'a' };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  pages = new Pages(directory);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
after(() => {
  server.close();
  rmSync(directory, { recursive: true });
});

async function get(path: string, headers: Record<string, string> = {}): Promise<{ answer: IncomingMessage; text: string }> {
  const { port } = server.address() as AddressInfo;
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    request({ host: '127.0.0.1', port, path, headers }, resolve).on('error', reject).end();
  });
  const chunks: Buffer[] = [];
  for await (const chunk of answer as AsyncIterable<Buffer>) chunks.push(chunk);
  return { answer, text: Buffer.concat(chunks).toString() };
}

test('a file is served in the best encoding that the browser accepts', async () => {
  const formFor = async (accepted: string): Promise<string> => (await get('/app.js', { 'accept-encoding': accepted })).text;
  assert.deepEqual([await formFor('gzip, br;q=1'), await formFor('gzip'), await formFor('identity')], ['br', 'gz', 'plain']);
});

test('an unchanged file gets status 304', async () => {
  const { answer } = await get('/app.js');
  const { etag = '' } = answer.headers;
  const again = await get('/app.js', { 'if-none-match': etag });
  assert.deepEqual([again.answer.statusCode, again.text], [304, '']);
});

test('client-side routes get index.html, and files outside the directory are not served', async () => {
  const html = { accept: 'text/html,*/*' };
  assert.equal((await get('/')).text, '<p>');
  assert.equal((await get('/topics/orders', html)).text, '<p>');
  for (const path of ['/topics/orders', '/missing.js', '/../package.json', '/assets']) {
    assert.equal((await get(path)).answer.statusCode, 404, path);
  }
});

test('pages are served once their directory is back', async (context) => {
  const [installed, later] = [pages, join(directory, 'later')];
  context.after(() => (pages = installed));
  pages = new Pages(later);
  assert.equal((await get('/')).answer.statusCode, 404);
  mkdirSync(later);
  writeFileSync(join(later, 'index.html'), '<p>back');
  assert.equal((await get('/')).text, '<p>back');
});
