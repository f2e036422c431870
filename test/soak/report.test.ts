/** Judges made-up soak runs, to show that each kind of growth fails, and that a short run claims no flatness. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RecoveredFault, Sample } from './measurements.ts';
import { readPlan } from './plan.ts';
import { reportOn, type Outcome } from './report.ts';
import { createRunDirectory } from './run-directory.ts';

const plan = readPlan([]);
const broker = { rssBytes: 300e6, heapBytes: 60e6, descriptors: 150 };
const disk = { logBytes: 4e9, tierBytes: 6e9, backupBytes: 9e9, totalBytes: 19e9 };

/** A flat run with a sample each minute and a fault every three. Broker 1 is first restarted at minute 63. */
function runOf(minutes: number, change: (minute: number) => Partial<Sample> = () => ({})): Outcome {
  const samples = Array.from({ length: minutes }, (_, i): Sample => {
    const atMs = (i + 1) * 60_000;
    return { atMs, writtenBytes: atMs * 28e3, brokers: [broker, broker, broker], p50Ms: 5, p99Ms: 40, disk, ...change(i + 1) };
  });
  const faults = samples
    .filter((_, i) => i % 3 === 2)
    .map(({ atMs }): RecoveredFault => {
      return { atMs, kind: 'kill-leader', nodeIds: [atMs > 3_600_000 ? 1 : 2], restartsMs: [1_500], recoveryMs: 8_000 };
    });
  return { samples, faults, counts: { jobs: 1 }, failure: undefined };
}

function failuresOf(outcome: Outcome): string[] {
  const { text, hasPassed } = reportOn(outcome, plan);
  const failures = text.split('\n').flatMap((line) => /^FAILED: (.*)/.exec(line)?.[1] ?? []);
  assert.equal(hasPassed, failures.length === 0);
  return failures;
}

test('growth during the warm-up, spikes and gaps are flat', () => {
  const outcome = runOf(120, (minute) => {
    if (minute <= 10) return { disk: { ...disk, totalBytes: minute * 1e9 } };
    return minute % 3 === 0 ? { p50Ms: NaN, p99Ms: 9_000, brokers: [undefined, broker, broker] } : {};
  });
  assert.match(reportOn(outcome, plan).text, /^PASSED: .*all curves are flat$/m);
});

test('a leak in the steady broker fails, although later restarts hide it', () => {
  const leaking = (minute: number) => ({
    rssBytes: 300e6 + minute * 4e6,
    heapBytes: 60e6 + minute * 1e6,
    descriptors: 150 + minute,
  });
  const outcome = runOf(120, (minute) => ({ brokers: [leaking(minute <= 63 ? minute : 0), broker, broker] }));
  assert.deepEqual(
    failuresOf(outcome),
    ['RSS, MB', 'heap, MB', 'descriptors'].map((name) => `not flat: broker 1 ${name}`),
  );
});

test('growth in another broker, in the latency, on disk or in the restart time fails', () => {
  const growths: Record<string, (minute: number) => Partial<Sample>> = {
    'largest heap, MB': (minute) => ({ brokers: [broker, broker, { ...broker, heapBytes: 60e6 + minute * 1e6 }] }),
    'produce p50, ms': (minute) => ({ p50Ms: 5 + minute / 4 }),
    'produce p99, ms': (minute) => ({ p99Ms: 40 + 2 * minute }),
    'disk, MB': (minute) => ({ disk: { ...disk, totalBytes: 19e9 + minute * 50e6 } }),
  };
  for (const [name, growth] of Object.entries(growths)) assert.deepEqual(failuresOf(runOf(120, growth)), [`not flat: ${name}`]);
  const flat = runOf(120);
  const faults = flat.faults.map((fault) => ({ ...fault, restartsMs: [1_500 + fault.atMs / 1_000] }));
  assert.deepEqual(failuresOf({ ...flat, faults }), ['not flat: restart, ms']);
});

test('the mix of clean restarts and kills neither fakes nor hides growth in the restart time', () => {
  const flat = runOf(120);
  /** Two of three restarts are clean in one half of the run, and one of three in the other. */
  const mixed = (cleanerHalf: number, growthOf: (share: number) => number): Outcome => {
    const faults = flat.faults.map((fault, i): RecoveredFault => {
      const share = i / flat.faults.length;
      const isClean = i % 3 < (Math.floor(2 * share) === cleanerHalf ? 2 : 1);
      const restartsMs = [(isClean ? 1_400 : 4_000) * growthOf(share)];
      return { ...fault, kind: isClean ? 'clean-restart' : 'kill-leader', restartsMs };
    });
    return { ...flat, faults };
  };
  assert.deepEqual(failuresOf(mixed(0, () => 1)), []);
  assert.deepEqual(failuresOf(mixed(1, (share) => 1 + 5 * share)), ['not flat: restart, ms']);
});

test('a short run, or one with too few restarts, does not claim to be flat', () => {
  assert.match(reportOn(runOf(10), plan).text, /^PASSED: .*too short to judge flatness$/m);
  assert.match(
    reportOn({ ...runOf(120), faults: [] }, plan).text,
    /^PASSED: .*too short to judge the flatness of: restart, ms$/m,
  );
});

test('an error fails any run, and a part that was never exercised fails a long one', () => {
  assert.deepEqual(failuresOf({ ...runOf(0), failure: 'a record is lost' }), ['a record is lost']);
  assert.deepEqual(failuresOf({ ...runOf(120), counts: { jobs: 0 } }), ['a long run had no jobs']);
  assert.match(reportOn({ ...runOf(2), counts: { jobs: 0 } }, plan).text, /^not exercised: jobs\nPASSED/m);
});

test('the disk limit is at most 30 GB at any rate, and a run without room for it does not start', () => {
  for (const rate of ['1', '28', '100', '196']) assert.ok(readPlan(['--rate', rate]).diskLimitBytes <= 30e9);
  assert.throws(() => readPlan(['--rate', '200']), /--rate 200: it must be a number from 0.5 to 196/);
  assert.throws(() => createRunDirectory({ out: undefined, diskLimitBytes: 1e18 }), /GB free, but the run needs/);
});
