/**
 * Real file systems on loop devices, which a test can crash, fill and mount again. They need root.
 *
 * Shutting down the wrong file system would take the machine down with it. `shutDown` therefore acts only on an open directory
 * that it has verified to be the root of this volume.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  closeSync,
  fstatSync,
  fsyncSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  realpathSync,
  rmdirSync,
  rmSync,
  statfsSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { errorMessageOf } from '@jackdaw/base';
import { cleanUpOnExit } from '@jackdaw/harness';

export const fileSystems = ['xfs', 'ext4', 'btrfs'] as const;
export type FileSystem = (typeof fileSystems)[number];

/** XFS needs at least 300 MiB, and btrfs takes about 100 for its metadata. */
const volumeMiB = 512;
/** The options keep `mkfs` from discarding blocks, and from leaving work for later. */
const mkfsOptions: Readonly<Record<FileSystem, readonly string[]>> = {
  xfs: ['-K'],
  ext4: ['-b', '4096', '-E', 'nodiscard,lazy_itable_init=0,lazy_journal_init=0'],
  btrfs: ['--nodiscard'],
};

const shrinkMarginBytes = 16 << 20;

const openPools = new Set<VolumePool>();
process.on('exit', () => {
  for (const pool of openPools) pool.remove();
});

/** Returns the reason why this machine cannot mount the file system, or cannot crash it if that is needed. */
export function whyNoVolumes(fileSystem: FileSystem, needsShutdown: boolean): string | undefined {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'loop devices need Linux and root';
  const pool = new VolumePool('disk');
  let step = 'mounted';
  try {
    const volume = pool.add(fileSystem);
    step = 'shut down';
    if (needsShutdown) volume.shutDown();
    return undefined;
  } catch (error) {
    return `${fileSystem} cannot be ${step} here: ${errorMessageOf(error).replaceAll('\n', ' ')}`;
  } finally {
    pool.remove();
  }
}

/** The storage behind some volumes. A `thin` pool is in memory, and can run out of space as thin provisioning does. */
export class VolumePool {
  readonly #root: string;
  readonly #images: string;
  readonly #volumes: Volume[] = [];
  #isThin = false;

  constructor(kind: 'disk' | 'thin') {
    cleanUpOnExit();
    this.#root = realpathSync(mkdtempSync(join(tmpdir(), 'jackdaw-volumes-')));
    this.#images = join(this.#root, 'images');
    openPools.add(this);
    mkdirSync(this.#images);
    if (kind === 'thin') run('mount', '-t', 'tmpfs', '-o', 'size=4g', 'jackdaw-test', this.#images);
    this.#isThin = kind === 'thin';
  }

  add(fileSystem: FileSystem): Volume {
    const name = String(this.#volumes.length + 1);
    const volume = new Volume(fileSystem, join(this.#images, name), join(this.#root, name));
    this.#volumes.push(volume);
    volume.create(this.#isThin);
    return volume;
  }

  /** From now on, a write to a block that a volume has never used fails when it reaches the device. */
  exhaust(): void {
    assert(this.#isThin, 'only a thin pool can run out of space');
    // A ballast takes the rest, because the volumes keep allocating blocks while the pool is measured.
    const { blocks, bfree, bsize } = statfsSync(this.#images);
    run('mount', '-o', `remount,size=${(blocks - bfree) * bsize + shrinkMarginBytes}`, this.#images);
    const ballast = openSync(join(this.#images, 'ballast'), 'a');
    const chunk = Buffer.alloc(1 << 20);
    try {
      while (writeUnlessFull(ballast, chunk) > 0);
    } finally {
      closeSync(ballast);
    }
  }

  replenish(): void {
    if (this.#isThin) run('mount', '-o', 'remount,size=4g', this.#images);
  }

  remove(): void {
    if (!openPools.delete(this)) return;
    // A file system may retry its failed writes forever while it is unmounted.
    this.replenish();
    for (const volume of this.#volumes) volume.remove();
    if (this.#isThin) run('umount', '--lazy', this.#images);
    rmSync(this.#root, { recursive: true });
  }
}

export class Volume {
  /** The mount point. */
  readonly path: string;
  readonly #fileSystem: FileSystem;
  readonly #image: string;
  /** The device number of the volume's files, or null while it is not mounted. */
  #device: number | null = null;

  constructor(fileSystem: FileSystem, image: string, path: string) {
    this.#fileSystem = fileSystem;
    this.#image = image;
    this.path = path;
    mkdirSync(path);
  }

  /** A thin volume keeps the blocks of its file system's own structures, so that only new data finds the pool exhausted. */
  create(isThin: boolean): void {
    run('truncate', '--size', `${volumeMiB}M`, this.#image);
    run(`mkfs.${this.#fileSystem}`, '-q', ...mkfsOptions[this.#fileSystem], this.#image);
    // Allocate after `mkfs`, which zeroes ext4's journal by punching a hole. A failed journal makes the volume read-only.
    if (isThin) run('fallocate', '--length', `${volumeMiB}M`, this.#image);
    this.#mount();
    if (isThin) this.trim();
  }

  /** Returns the free blocks to the pool. Otherwise the file system could reuse them although the pool is exhausted. */
  trim(): void {
    run('fstrim', this.path);
  }

  get isBtrfs(): boolean {
    return this.#fileSystem === 'btrfs';
  }

  get freeBytes(): number {
    const { bavail, bsize } = statfsSync(this.path);
    return bavail * bsize;
  }

  /** The free space that data cannot use. It grows by a quarter of the volume when btrfs allocates a chunk for metadata. */
  get withheldBytes(): number {
    const { bfree, bavail, bsize } = statfsSync(this.path);
    return (bfree - bavail) * bsize;
  }

  /** Unmounts and mounts the volume, which drops its page cache. No process may have a file open. */
  mountAgain(): void {
    run('umount', this.path);
    this.#device = null;
    this.#mount();
  }

  /** Stops the file system as a power cut would: nothing that is unsynced reaches the device, not even its journal. */
  shutDown(): void {
    const root = openSync(this.path, 'r');
    try {
      this.#expectOwnRoot(root);
      // Pass the verified descriptor rather than the path, which would lead to the parent's file system after an unmount.
      execFileSync('xfs_io', ['-x', '-c', 'shutdown', '/proc/self/fd/3'], { stdio: ['ignore', 'pipe', 'pipe', root] });
    } finally {
      closeSync(root);
    }
    assert(!this.isWritable(), `${this.path} still accepts writes after its shutdown`);
  }

  /** Makes the kernel write all dirty pages back now, instead of within 30 seconds. Returns false if that failed. */
  writeBack(): boolean {
    return spawnSync('sync', ['--file-system', this.path]).status === 0;
  }

  /** False once the file system has shut down, or has turned read-only. */
  isWritable(): boolean {
    const probe = join(this.path, 'probe');
    try {
      writeFileSync(probe, 'probe', { flush: true });
      rmSync(probe);
      return true;
    } catch {
      return false;
    }
  }

  /** Writes a file, as another program would, until it has `maxBytes` or the volume is full. Returns the number of bytes. */
  fill(maxBytes = Infinity): number {
    const file = openSync(join(this.path, 'ballast'), 'a');
    let totalBytes = 0;
    try {
      // A sync can free the space that the file system had set aside for the worst case, so the small writes are repeated.
      for (const chunkBytes of [1 << 20, 4_096, 4_096, 1]) {
        const chunk = randomBytes(chunkBytes);
        for (let written = 1; written > 0 && totalBytes < maxBytes; totalBytes += written) written = writeUnlessFull(file, chunk);
        fsyncSync(file);
      }
    } finally {
      closeSync(file);
    }
    return totalBytes;
  }

  /** Deletes the file that `fill` has written. */
  free(): void {
    rmSync(join(this.path, 'ballast'), { force: true });
    run('sync', '--file-system', this.path);
  }

  remove(): void {
    // The loop device is released with the last reference to the mount.
    if (this.#device !== null) run('umount', '--lazy', this.path);
    this.#device = null;
    rmdirSync(this.path);
  }

  #mount(): void {
    // By default btrfs discards freed blocks in the background, which would give an exhausted pool new space.
    run('mount', '-t', this.#fileSystem, '-o', 'loop,nodiscard', this.#image, this.path);
    this.#device = statSync(this.path).dev;
  }

  /** Throws unless the directory is the root of the file system that this object has mounted, on a loop device with its image. */
  #expectOwnRoot(directory: number): void {
    const { dev } = fstatSync(directory);
    assert.equal(dev, this.#device, `${this.path} is not the volume that was mounted there`);
    assert.notEqual(dev, statSync(dirname(this.path)).dev, `${this.path} is not a mount point`);
    const mount = run('findmnt', '--noheadings', '--raw', '--output', 'SOURCE,FSTYPE', '--mountpoint', this.path);
    const [, source = '', type] = /^(\/dev\/loop\d+) (\w+)$/.exec(mount) ?? [];
    assert.equal(type, this.#fileSystem, `${this.path} is mounted from ${mount}`);
    const image = readFileSync(`/sys/block/${basename(source)}/loop/backing_file`, 'utf8').trim();
    assert.equal(image, this.#image, `${source} does not hold this volume's image`);
  }
}

function writeUnlessFull(file: number, bytes: Buffer): number {
  try {
    return writeSync(file, bytes);
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOSPC') return 0;
    throw error;
  }
}

function run(command: string, ...args: readonly string[]): string {
  return execFileSync(command, args, { stdio: 'pipe', encoding: 'utf8' }).trim();
}
