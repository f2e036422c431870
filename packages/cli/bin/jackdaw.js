#!/usr/bin/env node
// Launcher for the jackdaw command, whose sources are in ../src and are bundled into ../dist. This directory uses CommonJS
// because Node's ES module loader takes 10 ms to start.
expectVersion(26, 1);
const { loadCli, machineMemoryBytes } = require('./bundle.js');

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
 * Older versions would fail with a stack trace, or miss that a disk is full. This file keeps to the syntax that they can read.
 * @param {number} major
 * @param {number} minor
 */
function expectVersion(major, minor) {
  const [actualMajor = 0, actualMinor = 0] = process.versions.node.split('.').map(Number);
  if (actualMajor > major || (actualMajor === major && actualMinor >= minor)) return;
  process.stderr.write(`error: OLD_NODE: jackdaw needs Node.js ${major}.${minor} or newer, and this is ${process.versions.node}
hint: https://nodejs.org has newer ones\n`);
  process.exit(1);
}

async function run() {
  const argv = process.argv.slice(2);
  if (argv[0] === 'server' && argv[1] === 'start') {
    const { clearHeapFlag, fitHeapLimit } = require('./heap-limit.js');
    fitHeapLimit(await machineMemoryBytes(argv));
    clearHeapFlag();
  }
  const { main } = await loadCli(argv);
  process.exitCode = await main(argv);
}

void run();
