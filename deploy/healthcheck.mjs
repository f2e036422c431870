// The container's health check: asks this broker's own admin server whether it is ready for clients (registered,
// caught up, not fenced). Exit code 0 when it is, 1 with the reasons when it is not or does not respond.
//
// The port may stand in a configuration file, a variable or an option. So the broker's process is looked for, and what it was
// started with is read as it reads it. The image has this file with all that it imports (deploy/Dockerfile).
//
//   node healthcheck.mjs [PID]     of the broker; by default the first that runs here
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { get } from 'node:http';
import { get as getSecurely } from 'node:https';
import { resolve } from 'node:path';
import { adminAddress } from '../packages/broker/dist/src/runtime/config/admin-address.js';
import { readSmallFile } from '../packages/broker/dist/src/runtime/config/config-file.js';

const pids = process.argv[2] === undefined ? readable(() => readdirSync('/proc'), []).filter(isPid) : [process.argv[2]];
const running = brokerProcess();
if (running === null && pids.some((pid) => environmentOf(pid).JACKDAW_IMAGE === 'command')) {
  console.log('this container runs a command instead of a broker');
  process.exit(0);
}
const broker = running ?? { words: [], env: process.env, directory: process.cwd() };
const address = adminAddress(broker.words, {
  env: broker.env,
  readFile: (path) => readSmallFile(resolve(broker.directory, path)),
});
if (address === null) console.log('the broker runs; with admin.port=-1 it cannot be asked whether it is ready');
else ask(address);

/** @param {NonNullable<typeof address>} address */
function ask({ host, port, isSecure }) {
  // The certificate is made for the broker's own names, and this is the same machine.
  const options = { host, port, path: '/health/ready', timeout: 2_000, rejectUnauthorized: false };
  const request = (isSecure ? getSecurely : get)(options, (response) => {
    response.pipe(process.stdout);
    process.exitCode = response.statusCode === 200 ? 0 : 1;
  });
  request.on('timeout', () => request.destroy(new Error('no response within 2 s')));
  request.on('error', (error) => {
    console.error(`admin server on port ${port}: ${error.message}`);
    process.exitCode = 1;
  });
}

/** Returns the broker's arguments, environment and directory, or null if no broker runs. */
function brokerProcess() {
  for (const id of pids.toSorted((a, b) => Number(a) - Number(b))) {
    const words = readable(() => textsIn(`/proc/${id}/cmdline`), []);
    const start = words.findIndex((word, at) => word === 'server' && words[at + 1] === 'start');
    if (start < 0) continue;
    const env = environmentOf(id);
    return {
      words: words.slice(start + 2),
      env: Object.keys(env).length === 0 ? process.env : env,
      directory: readable(() => readlinkSync(`/proc/${id}/cwd`), process.cwd()),
    };
  }
  return null;
}

/** @param {string} name */
function isPid(name) {
  return /^\d+$/.test(name);
}

/**
 * @param {string} pid
 * @returns {NodeJS.ProcessEnv}
 */
function environmentOf(pid) {
  return Object.fromEntries(readable(() => textsIn(`/proc/${pid}/environ`), []).map((text) => text.split(/=(.*)/s, 2)));
}

/** @param {string} path */
function textsIn(path) {
  return readFileSync(path, 'utf8').split('\0').slice(0, -1);
}

/**
 * Processes end while one looks, and some belong to other users.
 * @template T
 * @param {() => T} read
 * @param {T} otherwise
 * @returns {T}
 */
function readable(read, otherwise) {
  try {
    return read();
  } catch {
    return otherwise;
  }
}
