// Fits a broker's JavaScript heap and its allocator to its memory. Only a new process can have other settings for them.
const { totalmem } = require('node:os');
const { getHeapStatistics, setFlagsFromString } = require('node:v8');

const heapFlag = /--max[-_]old[-_]space[-_]size/;
const mebibyte = 1024 * 1024;

/**
 * Replaces this process with one that has those settings, if that is needed and possible. The process id stays the same.
 */
function fitHeapLimit() {
  const hasHeapFlag = process.execArgv.some((flag) => heapFlag.test(flag));
  const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity);
  const flags = hasHeapFlag ? [] : heapFlagsFor(memoryBytes);
  const variables = allocatorVariablesFor(memoryBytes);
  if ((flags.length > 0 || variables !== null) && canReplaceProcess()) {
    const args = [process.argv0, ...process.execArgv, ...flags, ...process.argv.slice(1)];
    process.execve?.(process.execPath, args, { ...process.env, ...variables });
  }
  // The heap has its size by now. The flag would also override the limits of worker threads, and invalidate the code cache.
  if (hasHeapFlag) setFlagsFromString('--max-old-space-size=0');
}

/**
 * Node's default limit is half of a small machine's memory, but never more than 4 GiB.
 * @param {number} memoryBytes
 */
function heapFlagsFor(memoryBytes) {
  const heapBytes = memoryBytes / 2;
  if (heapFlag.test(process.env.NODE_OPTIONS ?? '') || heapBytes < 1.25 * getHeapStatistics().heap_size_limit) return [];
  return [`--max-old-space-size=${Math.floor(heapBytes / mebibyte)}`];
}

/**
 * Makes glibc return freed buffers to the system on a small broker. ../src/heap/allocator-warning.ts has the reason.
 * @param {number} memoryBytes
 */
function allocatorVariablesFor(memoryBytes) {
  const isNeeded = process.platform === 'linux' && memoryBytes <= 512 * mebibyte;
  return isNeeded && process.env.MALLOC_MMAP_THRESHOLD_ === undefined ? { MALLOC_MMAP_THRESHOLD_: '131072' } : null;
}

/** Windows has no `execve`. Elsewhere, the new process inherits only the standard streams. */
function canReplaceProcess() {
  if (process.platform === 'win32' || process.channel !== undefined) return false;
  return !process.argv.some((argument) => /\/(dev|proc\/\w+)\/fd\//.test(argument));
}

module.exports = { fitHeapLimit };
