#!/usr/bin/env node
// Launcher for the jackdaw command, whose sources are in ../src and are built to ../dist. For fast startup it runs the
// single-file bundle if that is up to date. Otherwise it loads the individual modules, with Node's compile cache on 22.1 and
// later. This directory uses CommonJS because Node's ES module loader takes 10 ms to start.
expectVersion(20, 19);
if (process.argv[2] === 'server' && process.argv[3] === 'start') require('./heap-limit.js').fitHeapLimit();
const nodeModule = require('node:module');
const { isBundleFresh, loadBundle } = require('./bundle.js');

// The fsyncs of one log directory may occupy a third of libuv's threads, and so may its reads (see DiskMonitor). The default pool
// of 4 is too small to divide. libuv reads this variable when the pool is first used.
if (process.env.UV_THREADPOOL_SIZE === undefined) process.env.UV_THREADPOOL_SIZE = hasSmallDataLimit() ? '12' : '24';

/** Whether `ulimit -d` is below 2 GiB. It counts each thread's whole stack of 8 MiB, although little of it is ever used. */
function hasSmallDataLimit() {
  try {
    const limit = /^Max data size\s+(\d+)/m.exec(require('node:fs').readFileSync('/proc/self/limits', 'latin1'));
    return limit !== null && Number(limit[1]) < 2 * 1024 ** 3;
  } catch {
    return false;
  }
}

/**
 * The rest would fail with a stack. So this file keeps to what old versions can read.
 * @param {number} major
 * @param {number} minor
 */
function expectVersion(major, minor) {
  const [ownMajor = 0, ownMinor = 0] = process.versions.node.split('.').map(Number);
  if (ownMajor > major || (ownMajor === major && ownMinor >= minor)) return;
  process.stderr.write(`error: OLD_NODE: jackdaw needs Node.js ${major}.${minor} or newer, and this is ${process.versions.node}
hint: https://nodejs.org has newer ones\n`);
  process.exit(1);
}

async function run() {
  const { main } = isBundleFresh() && !isMeasuringCoverage() ? loadBundle().exports : await loadModules();
  process.exitCode = await main(process.argv.slice(2));
}

/** `npm run coverage` needs the modules, because the bundle has no source map. An installed package has only the bundle. */
function isMeasuringCoverage() {
  return Boolean(process.env.NODE_V8_COVERAGE) && hasModules();
}

function hasModules() {
  return require('node:fs').existsSync(`${__dirname}/../dist/src/main.js`);
}

/** A clone has no compiled code until `npm ci` has run, which a user of Docker Compose may never have needed. */
function expectBuilt() {
  if (hasModules()) return;
  process.stderr.write(`error: NOT_BUILT: this copy of jackdaw has not been built
hint: run \`npm ci\` in the clone. With Docker Compose, use \`docker-compose exec broker-1 jackdaw\` instead\n`);
  process.exit(1);
}

function loadModules() {
  expectBuilt();
  if ('enableCompileCache' in nodeModule && typeof nodeModule.enableCompileCache === 'function') nodeModule.enableCompileCache();
  return import('../dist/src/main.js');
}

void run();
