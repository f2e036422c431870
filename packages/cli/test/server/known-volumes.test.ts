/** Tests the check for a data directory whose volume is not mounted, with made-up mount tables. */
import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeDirectory } from '@jackdaw/harness';
import type { CommandError } from '../../src/failure.ts';
import { expectMounted, recordVolumes } from '../../src/server/known-volumes.ts';

const options = { skip: process.platform === 'win32' && 'needs POSIX paths' };
const notMounted = { code: 'NOT_MOUNTED', message: /data was on a volume at .*my disk, which is not mounted/ };

/** Creates a node that has run on a volume. `source` is the directory of that volume that is mounted. */
function nodeThatHasRun(source = '/') {
  const root = realpathSync(makeDirectory('jackdaw-volumes-'));
  const disk = join(root, 'my disk');
  const data = join(disk, 'data');
  const env = { XDG_STATE_HOME: join(root, 'state') };
  const config = { logDirs: [data], metadataLogDir: data };
  const unmounted = '1 0 8:1 / / rw - ext4 /dev/sda rw\n';
  const mounted = (from = source, device = '8:16'): string =>
    `${unmounted}2 1 ${device} ${from} ${disk.replaceAll(' ', '\\040')} rw - xfs /dev/sdb rw\n`;
  const format = (directoryId: string): void => {
    mkdirSync(data, { recursive: true });
    writeFileSync(join(data, 'meta.properties'), `directory.id=${directoryId}\n`);
  };
  format('first');
  recordVolumes(config, env, mounted());
  rmSync(data, { recursive: true });
  return { root, disk, data, env, config, unmounted, mounted, format };
}

test('a node does not start on the mount point of its volume, until the file in the hint is removed', options, () => {
  const { config, env, unmounted } = nodeThatHasRun();
  const start = (): void => expectMounted(config, env, unmounted);
  assert.throws(start, notMounted);
  assert.throws(start, (error: CommandError) => {
    rmSync(/remove (.*)$/.exec(error.hint ?? '')?.[1] ?? '');
    return true;
  });
  assert.doesNotThrow(start);
});

test('an emptied directory, a replaced disk and a fresh container are formatted', options, () => {
  const { root, config, env, mounted, unmounted } = nodeThatHasRun();
  assert.doesNotThrow(() => expectMounted(config, env, mounted()));
  assert.doesNotThrow(() => expectMounted(config, env, mounted('/', '8:32')));
  assert.doesNotThrow(() => expectMounted(config, { XDG_STATE_HOME: join(root, 'fresh') }, unmounted));
});

test('data that was moved off its volume is used, but other data below the mount point is not', options, () => {
  const { data, config, env, unmounted, format } = nodeThatHasRun();
  format('other');
  assert.throws(() => expectMounted(config, env, unmounted), notMounted);
  format('first');
  expectMounted(config, env, unmounted);
  recordVolumes(config, env, unmounted);
  rmSync(data, { recursive: true });
  assert.doesNotThrow(() => expectMounted(config, env, unmounted));
});

test("a restarted container notices that the host's disk is not mounted, but accepts another volume", options, () => {
  const { config, env, mounted } = nodeThatHasRun('/kafka');
  assert.throws(() => expectMounted(config, env, mounted('/mnt/disk/kafka')), notMounted);
  assert.doesNotThrow(() => expectMounted(config, env, mounted('/volumes/new/_data')));
});

test('a symbolic link into a volume is followed, and counts as unmounted if it leads nowhere', options, () => {
  const { root, data, env, mounted, unmounted, format } = nodeThatHasRun();
  const link = join(root, 'link-to-data');
  const config = { logDirs: [link], metadataLogDir: link };
  symlinkSync(data, link);
  format('first');
  recordVolumes(config, env, mounted());
  rmSync(data, { recursive: true });
  assert.throws(() => expectMounted(config, env, unmounted), notMounted);
});

const asUser = { skip: options.skip || (process.getuid?.() === 0 && 'root can write everywhere') };

test('a broker with other directories starts without a disk whose mount point it cannot write to', asUser, () => {
  const { root, disk, data, config: alone, env, unmounted } = nodeThatHasRun();
  const config = { logDirs: [root, data], metadataLogDir: root };
  chmodSync(disk, 0o555);
  expectMounted(config, env, unmounted);
  recordVolumes(config, env, unmounted);
  assert.throws(() => expectMounted(alone, env, unmounted), notMounted);
  chmodSync(disk, 0o755);
  assert.throws(() => expectMounted(config, env, unmounted), notMounted);
});
