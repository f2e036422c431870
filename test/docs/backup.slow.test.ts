/** Follows docs/operate/backup.md with three broker processes and a directory in place of the bucket. */
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { retryUntil } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { expectExit, Machines } from './machines.ts';

const from = '--from s3://my-bucket/kafka';
const key = 'wGJ0m3hVv1X9tq2cR8yLkE5sPzN7aB4dUfHiOeT6jQw=';

test('the commands of the page bring back a deleted topic, and then a cluster that has lost all disks', async (t) => {
  const machines = new Machines('docs/operate/backup.md', await freePorts(6));
  t.after(() => machines.close());
  const { directory, replacements } = machines;
  const store = join(directory, 'store');
  replacements.set('s3://my-bucket/kafka', store);
  writeFileSync(join(directory, '1', 'backup.key'), `${key}\n`);
  machines.configure('jackdaw.backup.enable=true', `jackdaw.backup.encryption.key=${key}`, `jackdaw.store.url=${store}`);
  machines.configure('jackdaw.backup.interval.ms=500', 'offsets.topic.num.partitions=2');
  /** Returns the time of day of a point that has everything so far. */
  const nextPointTime = (): Promise<string> => {
    const nowMs = Date.now();
    const attempt = async (): Promise<string> => {
      const { stdout } = await machines.run(1, 'jackdaw backup status --exit-code', { extra: ['-o', 'json'] });
      const { newestPoint } = JSON.parse(stdout) as { newestPoint: { timeMs: number } };
      assert.ok(newestPoint.timeMs > nowMs);
      return new Date(newestPoint.timeMs).toISOString().slice(11);
    };
    return retryUntil('a restore point', attempt, { timeoutMs: 60_000 });
  };

  for (const id of [1, 2, 3]) void machines.start(id);
  await machines.until('jackdaw cluster ping', /3 running/);
  await machines.until('jackdaw topic create orders --partitions 1 --replication-factor 3');
  expectExit(await machines.run(1, 'jackdaw produce orders', { input: 'one\ntwo\n' }), 0, /^/);
  assert.equal(await machines.until('jackdaw consume orders --from-beginning -n 1 --group billing'), 'one\n');
  replacements.set('14:05Z', await nextPointTime());
  expectExit(await machines.run(1, 'jackdaw produce orders', { input: 'too late\n' }), 0, /^/);
  await machines.until('jackdaw topic delete orders --yes');
  await nextPointTime();
  expectExit(await machines.run(1, `jackdaw backup list ${from}`), 0, /BACKUP +POINT +TIME/);
  expectExit(await machines.run(1, `jackdaw backup verify ${from} --key-file backup.key`), 0, /intact/);
  expectExit(await machines.run(1, `jackdaw backup rehearse ${from} --key-file backup.key`), 0, /Result:? +passed/);

  const restoreTopic = `jackdaw restore ${from} --key-file backup.key --at 14:05Z --topic orders --as orders-old`;
  expectExit(await machines.run(1, restoreTopic), 0, /2 record\(s\)/);
  assert.equal(await machines.until('jackdaw consume orders-old --from-beginning -n 2'), 'one\ntwo\n');
  expectExit(await machines.run(1, restoreTopic), 1, /TOPIC_ALREADY_EXISTS[^]*--as/);

  await machines.kill(1, 2, 3);
  const restore = `jackdaw restore ${from} --at 14:05Z -c server.properties`;
  expectExit(await machines.run(1, restore), 1, /DIRECTORY_NOT_EMPTY/);
  for (const id of [1, 2, 3]) machines.wipe(id);
  expectExit(await machines.run(1, `${restore} --dry-run`), 0, /Brokers:? +1, 2, 3[^]*nothing was changed/);
  const { output } = await machines.run(1, restore);
  const [, backupId = '', point = '', clusterId] =
    /--backup (\w+) --point (\d+) [^]*cluster\.id=(\S+)/.exec(output) ?? assert.fail(output);
  replacements.set('3f2a9c41d07e', backupId).set('1441', point);
  const restoreOther = `jackdaw restore ${from} --backup 3f2a9c41d07e --point 1441 --broker-ids 1,2,3 -c server.properties`;
  expectExit(await machines.run(2, restoreOther), 0, /is restored/);

  machines.configure(`cluster.id=${clusterId}`);
  for (const id of [1, 2]) void machines.start(id);
  expectExit(await machines.start(3), 1, new RegExp(`NOT_RESTORED[^]* restore --backup ${backupId} --point ${point} `));
  machines.wipe(3);
  expectExit(await machines.run(3, restoreOther), 0, /is restored/);

  writeFileSync(join(directory, '3', 'data', '.jackdaw-restoring'), '');
  rmSync(join(directory, '3', 'data', 'orders-0'), { recursive: true });
  expectExit(await machines.start(3), 1, /RESTORE_INCOMPLETE/);
  expectExit(await machines.run(3, restoreOther), 0, /is restored/);

  void machines.start(3);
  await machines.until('jackdaw cluster health --exit-code');
  expectExit(await machines.run(1, 'jackdaw produce orders', { input: 'three\n' }), 0, /^/);
  assert.equal(await machines.until('jackdaw consume orders -n 2 --group billing'), 'two\nthree\n');

  await machines.kill(3);
  machines.wipe(3);
  void machines.start(3);
  await machines.until('jackdaw cluster health --exit-code');
  await nextPointTime();
  expectExit(await machines.run(1, `jackdaw backup verify ${from} --key-file backup.key`), 1, /SEVERAL_BACKUPS[^]*--backup/);
  assert.deepEqual(machines.followed, machines.documented);
});
