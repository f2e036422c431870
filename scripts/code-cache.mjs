// Creates the V8 code caches of the bundles (scripts/bundle.mjs). V8 compiles most functions lazily, so a cache made before the
// code has run would be nearly empty. This script therefore starts and stops a broker in a temporary directory first, as `jackdaw
// server start` does. Meanwhile it runs again with the broker's address, and makes the cache of the client commands.
import { spawn } from 'node:child_process';
import { mkdtempSync, renameSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { createServer } from 'node:net';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import v8 from 'node:v8';
import { bundles, loadBundle } from '../packages/cli/bin/bundle.js';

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
 * Starts a broker, and stops it once it has served the client commands.
 * @param {import('../packages/cli/bin/bundle.js').BundleExports['main']} main
 * @param {string} directory
 */
async function runBroker(main, directory) {
  const [kafkaPort, port, adminPort] = await Promise.all([freePort(), freePort(), freePort()]);
  let isReady = false;
  const settings = [
    'node.id=1',
    `listeners=PLAINTEXT://127.0.0.1:${kafkaPort},CONTROLLER://127.0.0.1:${port}`,
    `controller.quorum.voters=1@127.0.0.1:${port}`,
    `log.dirs=${directory}`,
    `admin.port=${adminPort}`,
  ];
  const running = main(['server', 'start', '--quiet', ...settings.flatMap((setting) => ['--set', setting])]);
  const poll = setInterval(() => {
    get(`http://127.0.0.1:${adminPort}/health/ready`, { agent: false }, (response) => {
      if (response.resume().statusCode !== 200 || isReady) return;
      isReady = true;
      // The commands must not find the user's settings, such as a saved login.
      const env = { ...process.env, XDG_CONFIG_HOME: directory, XDG_STATE_HOME: directory };
      const client = spawn(process.execPath, [import.meta.filename, `127.0.0.1:${kafkaPort}`], { env, stdio: 'ignore' });
      client.on('close', (code) => {
        if (code !== 0) process.exitCode = 1;
        process.emit('SIGTERM');
      });
    }).on('error', () => undefined);
  }, pollMs);
  const exitCode = await running;
  clearInterval(poll);
  if (exitCode !== 0) throw new Error(`the broker ended with exit code ${exitCode}`);
}

/**
 * @param {import('../packages/cli/bin/bundle.js').BundleExports['main']} main
 * @param {string} address
 */
async function runClientCommands(main, address) {
  for (const command of ['topic create warm', 'topic list', 'produce warm --value a', 'consume warm --from-beginning --exit']) {
    const exitCode = await main([...command.split(' '), '--bootstrap-server', address]);
    if (exitCode !== 0) throw new Error(`${command} ended with exit code ${exitCode}`);
  }
}

const address = process.argv[2];
setTimeout(() => process.exit(1), limitMs).unref();
// A broker changes V8's flags (packages/cli/src/heap), but a code cache is valid only for the flags that it was created with.
v8.setFlagsFromString = () => undefined;
const name = address === undefined ? 'broker' : 'client';
const { exports, cacheHeader, script } = loadBundle(name, false);
if (address === undefined) {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-code-cache-'));
  process.on('exit', () => exports.systemFiles().removeTree(directory));
  await runBroker(exports.main, directory);
} else await runClientCommands(exports.main, address);
const codeCache = bundles[name].cache;
const temporary = `${codeCache}.${process.pid}.tmp`;
writeFileSync(temporary, Buffer.concat([Buffer.from(cacheHeader, 'latin1'), script.createCachedData()]));
renameSync(temporary, codeCache);
process.exit();
