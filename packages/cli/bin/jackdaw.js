#!/usr/bin/env node
// The jackdaw command. The program itself is in ../src and is built to ../dist; this file only starts it: from the one file that
// holds all of it, where that is up to date, so that a broker and short commands start quickly; else from the single modules,
// with Node's compile cache where Node has one (22.1 and later). CommonJS, like all in this directory: Node's loader of ES
// modules takes 10 ms to start.
expectVersion(20, 19);
const nodeModule = require('node:module');
const { isBundleFresh, loadBundle } = require('./bundle.js');

// Syncs of a log directory take up to 4 threads of Node's pool at a time, and a disk that hangs does not give them back. With
// the usual 4 nothing could be read, no name looked up and no metadata committed until then. Read when the pool is first used.
if (process.env.UV_THREADPOOL_SIZE === undefined) process.env.UV_THREADPOOL_SIZE = '12';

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
  const { main } = isBundleFresh() ? loadBundle().exports : await loadModules();
  process.exitCode = await main(process.argv.slice(2));
}

function loadModules() {
  if ('enableCompileCache' in nodeModule && typeof nodeModule.enableCompileCache === 'function') nodeModule.enableCompileCache();
  return import('../dist/src/main.js');
}

void run();
