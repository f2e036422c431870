// Creates packages/cli/dist/jackdaw.cache, the V8 code cache of the bundle (scripts/bundle.mjs). V8 compiles most functions
// lazily, so a cache made before the code has run would be nearly empty. This script therefore starts and stops a broker in a
// temporary directory first, as `jackdaw server start` does.
import { mkdtempSync, renameSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { createServer } from 'node:net';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import v8 from 'node:v8';
import { codeCache, loadBundle } from '../packages/cli/bin/bundle.js';

const limitMs = 30_000;
const pollMs = 50;

async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  server.close();
  await once(server, 'close');
  return port;
}

/**
 * Starts a broker, and stops it once it is serving.
 * @param {import('../packages/cli/bin/bundle.js').BundleExports['main']} main
 * @param {string} directory
 */
async function runBroker(main, directory) {
  const [port, adminPort] = await Promise.all([freePort(), freePort()]);
  let isStopping = false;
  const settings = [
    'node.id=1',
    `listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:${port}`,
    `controller.quorum.voters=1@127.0.0.1:${port}`,
    `log.dirs=${directory}`,
    `admin.port=${adminPort}`,
  ];
  const running = main(['server', 'start', '--quiet', ...settings.flatMap((setting) => ['--set', setting])]);
  const poll = setInterval(() => {
    get(`http://127.0.0.1:${adminPort}/health/ready`, { agent: false }, (response) => {
      if (response.resume().statusCode === 200 && !isStopping) isStopping = process.emit('SIGTERM');
    }).on('error', () => undefined);
  }, pollMs);
  const exitCode = await running;
  clearInterval(poll);
  if (exitCode !== 0) throw new Error(`the broker ended with exit code ${exitCode}`);
}

const directory = mkdtempSync(join(tmpdir(), 'jackdaw-code-cache-'));
setTimeout(() => process.exit(1), limitMs).unref();
// A broker changes V8's flags (packages/cli/src/heap), but a code cache is valid only for the flags that it was created with.
v8.setFlagsFromString = () => undefined;
const { exports, cacheHeader, script } = loadBundle({ withCache: false });
process.on('exit', () => exports.systemFiles().removeTree(directory));
await runBroker(exports.main, directory);
const temporary = `${codeCache}.${process.pid}.tmp`;
writeFileSync(temporary, Buffer.concat([Buffer.from(cacheHeader, 'latin1'), script.createCachedData()]));
renameSync(temporary, codeCache);
process.exit(0);
