/**
 * Wraps the file system to measure synchronous calls that block the event loop. They normally hit the page cache and are short,
 * unless the disk is slow, saturated or failing.
 */
import type { Fs } from '@jackdaw/log';

/** Shorter calls are just copying bytes, not waiting for the disk. */
const slowMs = 1;

export function timedFs(disk: Fs, onSlow: (durationMs: number) => void): Fs {
  const timed =
    <Arguments extends readonly unknown[], Result>(call: (...values: Arguments) => Result) =>
    (...values: Arguments): Result => {
      const startMs = performance.now();
      try {
        return call(...values);
      } finally {
        const durationMs = performance.now() - startMs;
        if (durationMs >= slowMs) onSlow(durationMs);
      }
    };
  return {
    open: timed((path, mode) => disk.open(path, mode)),
    close: timed((file) => disk.close(file)),
    size: timed((file) => disk.size(file)),
    write: timed((file, buffers, position) => disk.write(file, buffers, position)),
    readSmall: timed((file, target, position) => disk.readSmall(file, target, position)),
    read: (file, target, position) => disk.read(file, target, position),
    truncate: timed((file, sizeBytes) => disk.truncate(file, sizeBytes)),
    dataSync: (file) => disk.dataSync(file),
    dataSyncNow: timed((file) => disk.dataSyncNow(file)),
    syncDirectory: timed((path, turn) => disk.syncDirectory(path, turn)),
    syncDirectoryNow: timed((path) => disk.syncDirectoryNow(path)),
    stat: timed((path) => disk.stat(path)),
    space: timed((path) => disk.space(path)),
    list: timed((path) => disk.list(path)),
    makeDirectory: timed((path) => disk.makeDirectory(path)),
    rename: timed((from, to) => disk.rename(from, to)),
    moveDirectory: timed((from, to, onHeld) => disk.moveDirectory(from, to, onHeld)),
    link: timed((from, to) => disk.link(from, to)),
    unlink: timed((path) => disk.unlink(path)),
    remove: (path) => disk.remove(path),
    removeDirectory: timed((path) => disk.removeDirectory(path)),
  };
}
