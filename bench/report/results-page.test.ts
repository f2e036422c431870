/** Tests the entries of results.md, which must disclose the conditions of each run. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recordOf } from './record-fixture.ts';
import { currentResults, entry, newestOf } from './results-page.ts';

test('an entry shows the date, commit, machine and durability of each side', () => {
  const text = entry(recordOf({ isDirty: true }));
  assert.match(text, /^## 2026-11-22, Jackdaw 1\.2\.3, commit abc1234 with changes\n/);
  assert.match(text, /CPU, 2 cores, 24 GiB, Linux 6, Node v20\.20\.2, Java 17; 3 rounds, scale 1\./);
  assert.match(text, /On disk when a record is acknowledged:\n\n- Jackdaw, fsync: something\.\n/);
});

test('an entry warns if the machine had background load', () => {
  assert.doesNotMatch(entry(recordOf()), /not quiet/);
  assert.match(entry(recordOf({ otherBusyCores: [0.1, 1.24] })), /not quiet\*\*: others kept up to 1\.2 of its cores busy/);
});

test('an entry lists failed workloads', () => {
  const failures = [{ side: 'kafka', round: 2, work: 'latency', message: 'no cluster' }] as const;
  assert.match(entry(recordOf({ failures })), /Failed: latency, kafka, round 2: no cluster/);
});

test('an entry with only micro-benchmarks omits the broker details', () => {
  const text = entry(recordOf({ figures: [], rounds: 0 }));
  assert.doesNotMatch(text, /On disk|rounds/);
});

test("the page has one table in row order, and states each run's caveats", () => {
  const [rate] = recordOf().figures;
  const newer = recordOf({ figures: [{ ...(rate ?? assert.fail()), row: 'P11', label: 'memory' }], otherBusyCores: [1.24] });
  const lines = currentResults([newer, recordOf({ figures: [rate ?? assert.fail()] })])
    .replaceAll(/ +/g, ' ')
    .split('\n');
  assert.equal(lines[0], '| row | metric | unit | Jackdaw | Kafka | ratio | Jackdaw, page cache | release | run |');
  assert.equal(lines[2], '| P1 | produce 1 KiB | MB/s | 100 ± 10 % | 50.0 | 2.00 | 120 | 1.2.3 | 2 |');
  assert.match(lines[3] ?? '', /^\| P11 \| memory .* \| 1 \|$/);
  assert.match(lines.find((line) => line.startsWith('| 1 |')) ?? '', /Kafka 4.3.1 .*background load of up to 1.2 cores/);
});

test('the page shows the newest value of each metric, preferring runs that include Kafka', () => {
  const at = (startedAt: string, changes: Parameters<typeof recordOf>[0] = {}) => recordOf({ startedAt, ...changes });
  const [rate, loop] = recordOf().figures;
  const alone = { sides: recordOf().sides.filter(({ isPeer }) => !isPeer) };
  const records = [
    at('2026-12-03', alone),
    at('2026-12-02', { figures: rate === undefined ? [] : [rate] }),
    at('2026-12-01', { micro: [] }),
  ];
  assert.deepEqual(
    newestOf(records).map(({ startedAt, figures }) => [startedAt, figures.map(({ key }) => key)]),
    [
      ['2026-12-02', [rate?.key]],
      ['2026-12-01', [loop?.key]],
    ],
  );
});

test('the page shows no dates, commits or goals', () => {
  assert.doesNotMatch(currentResults([recordOf()]), /2026-|abc1234|goal|≥/);
});

test('the page says how much warmed up each side, and whether its CPU time had levelled off', () => {
  const cpuSecondsPerGb = { produce: [30, 20], consume: [] };
  const warmUps = {
    jackdaw: { gigabytes: 10.24, cpuSecondsPerGb, isSteady: true },
    kafka: { gigabytes: 31.7, cpuSecondsPerGb, isSteady: false },
  };
  assert.match(
    currentResults([recordOf({ warmUps })]),
    /fsync: 10\.2 GB, CPU time per GB had levelled off; Kafka 4\.3\.1: 31\.7 GB, CPU time per GB had not levelled off/,
  );
});
