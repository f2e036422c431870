/**
 * Tests that the memory cap used by the other tests in this folder is enforced, with and without authentication.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { CappedBroker, mebibyte, skipUnlessLinux } from './capped-broker.ts';

for (const options of [{}, { users: ['alice'] }]) {
  test(`a broker with ${JSON.stringify(options)} serves clients within 1 GiB`, { skip: skipUnlessLinux }, async (t) => {
    const broker = await CappedBroker.start(options);
    t.after(() => broker.stop());
    assert.match(readFileSync(`/proc/${broker.process.pid}/limits`, 'utf8'), /Max data size\s+1879048192/);
    const reserved = /^VmData:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${broker.process.pid}/status`, 'utf8'));
    assert.ok(Number(reserved?.[1]) * 1024 < 812 * mebibyte, `an idle broker takes ${reserved?.[1]} KiB of its ulimit -d`);
    const stallMs = await broker.longestStallMs(() => broker.expectServing('alice'));
    assert.ok(stallMs > 0 && stallMs < broker.cpuMs);
    broker.resetPeakRss();
    assert.ok(broker.peakRssBytes > 10 * mebibyte && broker.peakRssBytes < 512 * mebibyte);
  });
}
