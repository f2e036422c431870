/** Tests the age of the segments that a broker finds at startup, when it does not know yet which topics are compacted. */
import { ManualClock, Prng } from '@jackdaw/base';
import { encodeBatch } from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import { keyOf, openSeveral } from '../directory-support.ts';
import { append, startMs } from '../support.ts';

const config = { ...defaultLogConfig, isCompact: true, isDelete: false, minCleanableDirtyRatio: 1, maxCompactionLagMs: 5_000 };

test('a restart does not postpone max.compaction.lag.ms, for a sealed segment or the active one', async () => {
  for (const isSealed of [true, false]) {
    // The files are written four seconds after the first record's timestamp.
    const disk = new MemoryFs({ nowMs: () => startMs + 4_000 });
    const clock = new ManualClock(0, startMs + 4_000);
    const key = keyOf('t');
    const first = await openSeveral(disk, { clock });
    const written = await first.getOrCreate(key, config);
    append(written, encodeBatch({ records: [{ key: Buffer.from('key'), value: Buffer.from('value'), timestamp: startMs }] }));
    if (isSealed) written.roll(clock.wallMs());
    await first.shutdown({ brokerEpoch: 1 });

    const manager = await openSeveral(disk, { clock });
    const log = await manager.getOrCreate(key, config);
    log.roll(clock.wallMs());
    await manager.directoryOf(log)?.flusher.whenIdle();
    const isCompactedAfter = async (ms: number): Promise<boolean> => {
      clock.advance(ms);
      await manager.runCompaction({
        codecs: { compress: (_codec, bytes) => bytes, decompress: (_codec, bytes) => bytes },
        random: new Prng(1),
        maxKeys: 10,
        throttle: () => Promise.resolve(),
        shouldContinue: () => true,
        cleanupLimitOf: () => 1,
        mayCompact: () => true,
        onResult: () => undefined,
      });
      return log.current.segments.compactedOffset > 0;
    };
    assert.deepEqual([await isCompactedAfter(1_000), await isCompactedAfter(1)], [false, true], `sealed: ${isSealed}`);
  }
});
