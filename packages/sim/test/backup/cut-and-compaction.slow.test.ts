/** Tests that compaction waits for the upload of a cut. The cut is made by hand, since a real upload follows it too soon. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTopics, fetchBatches, Producer } from '@jackdaw/client';
import { cutSteps } from '@jackdaw/protocol';
import { encryptionKey } from '../../src/backup/backup-checks.ts';
import { Trace } from '../../src/kernel/trace.ts';
import { inOwnTurn } from '../../src/kernel/own-turn.ts';
import { runScript } from '../../src/stage-run.ts';
import { TierStage } from '../../src/tier/tier-stage.ts';

const settings = {
  'jackdaw.backup.enable': 'true',
  'jackdaw.backup.encryption.key': encryptionKey,
  'jackdaw.backup.interval.ms': '600000',
  'log.cleaner.backoff.ms': '300',
};
const configs = { 'cleanup.policy': 'compact', 'segment.ms': '1000', 'min.cleanable.dirty.ratio': '0.01' };

async function play(stage: TierStage): Promise<void> {
  const cluster = await stage.connect();
  await stage.until('FirstPoint', 60_000, () =>
    (stage.node(1).services?.features.backup.status().point ?? 0) > 0 ? null : 'none',
  );
  await stage.retrying('create', () => createTopics(cluster, [{ name: 'state', partitions: 1, replicationFactor: 3, configs }]));
  const producer = new Producer(cluster);
  const send = (value: string) => producer.send({ topic: 'state', key: 'key', value });
  const cut = async (step: number): Promise<void> => {
    for (const { services } of stage.nodes) {
      assert.equal((await services?.features.backup.cut({ roundId: 'round', step }))?.errorMessage, null);
    }
  };
  const isOldValueKept = async (): Promise<boolean> => {
    for (let i = 0; i < 10; i++) await Promise.all([send('after the cut'), stage.sleep(1_000)]);
    const from = [{ partition: 0, offset: 0 }];
    const [range] = await fetchBatches(cluster, { topic: 'state', from, isolationLevel: 'read_uncommitted', maxBytes: 10_000 });
    assert.ok(range?.kind === 'data');
    return Buffer.from(range.bytes).includes('before the cut');
  };
  await send('before the cut');
  for (const step of [cutSteps.prepare, cutSteps.hold, cutSteps.records, cutSteps.release]) await cut(step);
  assert.equal(await isOldValueKept(), true);
  await cut(cutSteps.finish);
  assert.equal(await isOldValueKept(), false);
}

test('H9: a record from after a cut replaces one from before it only once the round has ended', async () => {
  const stage = new TierStage(1, new Trace(), settings);
  assert.equal((await inOwnTurn(() => runScript(1, stage, () => play(stage)))).failure, null);
});
