/**
 * Emulates Windows file semantics on Linux, and makes Node report the win32 platform: `node --import
 * …/dist/test/windows/ntfs-rules.js`.
 *
 * Like Win32 and unlike POSIX, it denies replacing an open file, moving a directory that has an open file, syncing a read-only
 * descriptor, signals that do not kill, and names that differ only in case. A file that is deleted while open keeps its name
 * until it is closed. A simulated virus scanner briefly opens each file after it is written. Other processes' open files are
 * not tracked, except for exclusive locks.
 *
 * If NTFS_RULES_LOG names a file, each denied operation is logged to it.
 */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { createRequire, syncBuiltinESMExports } from 'node:module';
import { basename, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

type Call = (...values: unknown[]) => unknown;
type Callback = (error: Error | null, value?: unknown) => void;

interface OpenFile {
  path: string;
  readonly isWritable: boolean;
  /** Whether the file is locked exclusively and is deleted on close. */
  readonly isHeld: boolean;
}

/** The value of UV_FS_O_EXLOCK. Its callers also set UV_FS_O_TEMPORARY. */
const exclusive = 0x1000_0000;
const scannerMs = 20;
const { O_RDWR, O_WRONLY } = fs.constants;

const real = { ...fs };
const open = new Map<number, OpenFile>();
/** The files that the simulated virus scanner has open, with the time at which it closes each. */
const scanned = new Map<string, number>();
/** The files that were deleted while open. */
const removed = new Set<string>();

function deny(code: string, call: string, path: string): never {
  const error = Object.assign(new Error(`${code}: operation not permitted, ${call} '${path}'`), { code, syscall: call, path });
  const log = process.env['NTFS_RULES_LOG'];
  if (log !== undefined) real.appendFileSync(log, `${process.pid} ${error.message}\n`);
  throw error;
}

/** Resolves a path case-insensitively to the name that exists on disk. */
function actual(path: unknown): string {
  const resolved = resolve(path instanceof URL ? fileURLToPath(path) : String(path));
  const parent = dirname(resolved);
  if (real.existsSync(resolved) || parent === resolved) return resolved;
  const directory = actual(parent);
  const name = basename(resolved);
  const found = real.existsSync(directory) ? real.readdirSync(directory) : [];
  return join(directory, found.find((other) => other.toLowerCase() === name.toLowerCase()) ?? name);
}

function isOpen(path: string): boolean {
  return [...open.values()].some((file) => file.path === path);
}

function isInUse(matches: (path: string) => boolean): boolean {
  const nowMs = performance.now();
  for (const [path, untilMs] of scanned) if (untilMs < nowMs) scanned.delete(path);
  return [...scanned.keys(), ...[...open.values()].map((file) => file.path)].some(matches);
}

function openSync(path: unknown, flags: number | string = 'r', mode?: fs.Mode): number {
  const at = actual(path);
  if (removed.has(at)) deny('EPERM', 'open', at);
  const isWritable = typeof flags === 'number' ? (flags & (O_RDWR | O_WRONLY)) !== 0 : !/^rs?$/.test(flags);
  const isHeld = typeof flags === 'number' && (flags & exclusive) !== 0;
  const isDirectory = real.statSync(at, { throwIfNoEntry: false })?.isDirectory() === true;
  const plain = isDirectory ? 'r' : typeof flags === 'number' ? flags & ~exclusive : flags;
  const descriptor = real.openSync(at, plain, mode);
  if (isHeld && !lock(descriptor)) {
    real.closeSync(descriptor);
    deny('EBUSY', 'open', at);
  }
  open.set(descriptor, { path: at, isWritable, isHeld });
  return descriptor;
}

/** Takes an exclusive lock, which is released when all copies of the descriptor are closed, including inherited ones. */
function lock(descriptor: number): boolean {
  const stdio = ['ignore', 'ignore', 'ignore', descriptor] as const;
  return spawnSync('flock', ['--exclusive', '--nonblock', '3'], { stdio: [...stdio] }).status === 0;
}

function closeSync(descriptor: number): void {
  const file = open.get(descriptor);
  real.closeSync(descriptor);
  onClosed(descriptor, file);
}

function onClosed(descriptor: number, file: OpenFile | undefined): void {
  open.delete(descriptor);
  if (file === undefined) return;
  const { path, isWritable, isHeld } = file;
  if (isHeld) removeIfLast(path);
  else if (removed.has(path) && !isOpen(path)) {
    removed.delete(path);
    real.unlinkSync(path);
  } else if (isWritable) scanned.set(path, performance.now() + scannerMs);
}

function removeIfLast(path: string): void {
  const descriptor = real.openSync(path, 'r');
  if (lock(descriptor)) real.unlinkSync(path);
  real.closeSync(descriptor);
}

function renameSync(from: unknown, to: unknown): void {
  const [source, target] = [actual(from), actual(to)];
  const isReplaced = real.existsSync(target) && target !== source;
  if (removed.has(source) || removed.has(target)) deny('EPERM', 'rename', target);
  if (isReplaced && isInUse((path) => path === target)) deny('EPERM', 'rename over', target);
  if (isInUse((path) => path.startsWith(`${source}/`))) deny('EPERM', 'rename directory', source);
  real.renameSync(source, target);
  for (const file of open.values()) if (file.path === source) file.path = target;
  const untilMs = scanned.get(source);
  scanned.delete(source);
  if (untilMs !== undefined) scanned.set(target, untilMs);
}

function unlinkSync(path: unknown): void {
  const at = actual(path);
  if (removed.has(at)) deny('EPERM', 'unlink', at);
  if (isOpen(at)) removed.add(at);
  else real.unlinkSync(at);
}

/** Reproduces a bug in Node 24 up to 24.13: paths with non-ASCII characters are silently not removed. */
function rmSync(path: unknown, options?: fs.RmOptions): void {
  const at = actual(path);
  if (/^[\0-\x7f]*$/.test(at)) real.rmSync(at, options);
}

function syncing(name: 'fsyncSync' | 'fdatasyncSync'): (descriptor: number) => void {
  return (descriptor) => {
    const file = open.get(descriptor);
    if (file?.isWritable === false) deny('EPERM', name, file.path);
    real[name](descriptor);
  };
}

/** Wraps a synchronous function as one that takes a callback. */
function later(call: Call): Call {
  return (...values) => {
    const callback = values.pop() as Callback;
    setImmediate(() => {
      let result: unknown;
      try {
        result = call(...values);
      } catch (error) {
        callback(error as Error);
        return;
      }
      callback(null, result);
    });
  };
}

/** Returns an asynchronous fsync that uses the real one where permitted, so that it does not block the event loop. */
function syncingLater(name: 'fsync' | 'fdatasync'): (descriptor: number, callback: Callback) => void {
  return (descriptor, callback) => {
    if (open.get(descriptor)?.isWritable === false) later(syncing(`${name}Sync`) as Call)(descriptor, callback);
    else real[name](descriptor, callback);
  };
}

function withActualPath(
  name: 'statSync' | 'lstatSync' | 'existsSync' | 'readdirSync' | 'readFileSync' | 'mkdirSync' | 'rmdirSync',
): Call {
  const call = real[name] as Call;
  return (path, ...rest) => call(typeof path === 'number' ? path : actual(path), ...rest);
}

function kill(pid: number, signal: string | number = 'SIGTERM'): true {
  if (signal === 0) return killForReal(pid, 0);
  if (['SIGINT', 'SIGTERM', 'SIGKILL', 'SIGQUIT'].includes(String(signal))) return killForReal(pid, 'SIGKILL');
  throw Object.assign(new TypeError(`Unknown signal: ${signal}`), { code: 'ERR_UNKNOWN_SIGNAL' });
}

const killForReal = process.kill.bind(process);

// Load native binaries for the real platform before pretending to be Windows.
process.env['npm_config_platform'] = process.platform;
createRequire(import.meta.url)('@node-rs/crc32');
Object.defineProperty(process, 'platform', { value: 'win32' });
Object.assign(process, { kill });
Object.assign(fs, {
  openSync,
  closeSync,
  renameSync,
  unlinkSync,
  rmSync,
  open: later(openSync as Call),
  unlink: later(unlinkSync),
  rm: later(rmSync as Call),
  close: later(closeSync as Call),
  fsyncSync: syncing('fsyncSync'),
  fdatasyncSync: syncing('fdatasyncSync'),
  fsync: syncingLater('fsync'),
  fdatasync: syncingLater('fdatasync'),
  statSync: withActualPath('statSync'),
  lstatSync: withActualPath('lstatSync'),
  existsSync: withActualPath('existsSync'),
  readdirSync: withActualPath('readdirSync'),
  readFileSync: withActualPath('readFileSync'),
  mkdirSync: withActualPath('mkdirSync'),
  rmdirSync: withActualPath('rmdirSync'),
});
syncBuiltinESMExports();
