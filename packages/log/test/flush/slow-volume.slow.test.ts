/** Runs 6 MB/s over 1,000 logs on a volume with 250 fsyncs per second, with journal files of their real size. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { journalFileLimits, targetFileBytes } from '../../src/journal/journal-pacing.ts';
import { ModelledVolume, syncMs } from './modelled-volume.ts';

test('1,000 logs at 6 MB/s wait for two rounds, write less than 2.3 bytes per byte, and survive a power cut', async (context) => {
  const volume = new ModelledVolume();
  const manager = await volume.openWithLogs(1_000);
  const { durablePerSecond, ...result } = await volume.run(manager, { seconds: 45, appendsPerSecond: 6_000 });
  context.diagnostic(JSON.stringify(result));
  assert.ok(result.medianWaitMs <= 2 * syncMs && result.maxWaitMs <= 4 * syncMs);
  assert.ok(Math.min(...durablePerSecond) > 5_900);
  assert.ok(result.writeAmplification < 2.3);
  assert.ok(volume.journalBytes < 2.01 * targetFileBytes(1_000, journalFileLimits.maxBytes));

  let largestReadBytes = 0;
  const readSmall = volume.disk.readSmall.bind(volume.disk);
  volume.disk.readSmall = (file, target, position) => {
    largestReadBytes = Math.max(largestReadBytes, target.length);
    return readSmall(file, target, position);
  };
  await volume.expectNoLossInPowerCut(manager);
  assert.ok(largestReadBytes > 0 && largestReadBytes < 12 << 20, 'recovery reads the journal in pieces');
});
