// Fits a broker's JavaScript heap and its allocator to its memory. Only a new process can have other settings for them.
const { totalmem } = require('node:os');
const { getHeapStatistics, setFlagsFromString } = require('node:v8');

const heapFlag = /--max[-_]old[-_]space[-_]size/;
const mebibyte = 1024 * 1024;
/** Holds the process id. glibc removes the allocator's variable if node has a file capability, so that one cannot be the sign. */
const replacedVariable = '_JACKDAW_REPLACED_PID';

/**
 * Replaces this process with one that has those settings, if that is needed and possible. The process id stays the same.
 * @param {number} memoryBytes The machine's memory, or the lowest limit of the process's cgroups.
 */
function fitHeapLimit(memoryBytes) {
  const isReplaced = process.env[replacedVariable] === String(process.pid);
  Reflect.deleteProperty(process.env, replacedVariable);
  if (isReplaced || !canReplaceProcess()) return;
  const flags = heapFlagsFor(memoryBytes);
  const variables = allocatorVariablesFor(memoryBytes);
  if (flags.length === 0 && variables.length === 0) return;
  const args = [process.argv0, ...process.execArgv, ...flags, ...process.argv.slice(1)];
  const env = { ...process.env, ...Object.fromEntries(variables), [replacedVariable]: String(process.pid) };
  process.execve?.(process.execPath, args, env);
}

/** The heap has its size by now. The flag would also override the limits of worker threads, and invalidate the code cache. */
function clearHeapFlag() {
  if (process.execArgv.some((flag) => heapFlag.test(flag))) setFlagsFromString('--max-old-space-size=0');
}

/**
 * Node's default limit is half of a small machine's memory, but never more than 4 GiB. It overlooks a parent cgroup's limit.
 * @param {number} memoryBytes
 */
function heapFlagsFor(memoryBytes) {
  if ([...process.execArgv, process.env.NODE_OPTIONS ?? ''].some((flags) => heapFlag.test(flags))) return [];
  const heapBytes = memoryBytes / 2;
  const isOverlooked = memoryBytes < Math.min(totalmem(), process.constrainedMemory() || Infinity);
  if (!isOverlooked && heapBytes < 1.25 * getHeapStatistics().heap_size_limit) return [];
  return [`--max-old-space-size=${Math.floor(heapBytes / mebibyte)}`];
}

/**
 * Returns the unset variables that make glibc give freed buffers back on a small broker. By default, each thread has an arena
 * that keeps up to 64 MiB of them. ../src/heap/allocator-warning.ts has the reason for the threshold.
 * @param {number} memoryBytes
 */
function allocatorVariablesFor(memoryBytes) {
  if (process.platform !== 'linux' || memoryBytes > 2048 * mebibyte) return [];
  const variables = { MALLOC_ARENA_MAX: '1', ...(memoryBytes <= 512 * mebibyte && { MALLOC_MMAP_THRESHOLD_: '131072' }) };
  return Object.entries(variables).filter(([name]) => process.env[name] === undefined);
}

/** Windows has no `execve`. Elsewhere, the new process inherits only the standard streams. */
function canReplaceProcess() {
  if (process.platform === 'win32' || process.channel !== undefined) return false;
  return !process.argv.some((argument) => /\/(dev|proc\/\w+)\/fd\//.test(argument));
}

module.exports = { clearHeapFlag, fitHeapLimit };
