/** Tests parsing and validation of the benchmark's command line. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { jackdawProgram } from '../cluster/jackdaw.ts';
import type { Side } from '../cluster/side.ts';
import { headlineWorks } from '../rows/headline.ts';
import { works } from '../rows/table.ts';
import { BenchError } from './bench-error.ts';
import { readCommandLine } from './command-line.ts';
import { fullWarmUp } from './warm-up.ts';

const names = (...argv: string[]): string[] => readCommandLine(argv).works.map(({ name }) => name);

test('no arguments selects all benchmarks', () => {
  const request = readCommandLine([]);
  assert.deepEqual(request.works, works);
  assert.equal(request.hasMicro, true);
});

test('workloads are selected by row or name, deduplicated and kept in table order', () => {
  assert.deepEqual(names('P3', 'P2', 'p1'), ['produce-1kib', 'produce-100b']);
  assert.deepEqual(names('failover'), ['failover']);
  assert.deepEqual(names('micro'), []);
  assert.deepEqual(names('load'), ['load-sweep']);
});

test('every row has a workload, and workload names and metric keys are unique', () => {
  for (const row of ['P1', 'P2', 'P3', 'P4', 'P5', 'P6', 'P7', 'P8', 'P9', 'P10', 'P11', 'P12', 'P13']) {
    assert.notEqual(names(row).length, 0, row);
  }
  assert.equal(new Set(works.map(({ name }) => name)).size, works.length);
  const keys = works.flatMap(({ figures }) => figures.map(({ key }) => key));
  assert.equal(new Set(keys).size, keys.length, 'keys of figures are unique');
});

test('--peer adds a side and --sides selects among the Jackdaw modes', () => {
  assert.deepEqual(
    readCommandLine(['--peer', 'kafka']).sides.map(({ id }) => id),
    ['jackdaw', 'page-cache', 'kafka'],
  );
  assert.deepEqual(
    readCommandLine(['--sides', 'page-cache']).sides.map(({ id }) => id),
    ['page-cache'],
  );
});

test('a peer can be this checkout or another one, with broker settings that override all others', () => {
  const node = { nodeId: 1, port: 1, controllerPort: 2, adminPort: null, dataDir: 'data', directory: '.', settings: [] };
  const plan = { nodes: [node], voters: 1, settings: [], hasProbe: false, isProfiled: false };
  const peerOf = (peer: string): Side => readCommandLine(['--peer', peer]).sides.at(-1) ?? assert.fail();
  const { args } = peerOf('jackdaw:a.b=x,y,c=/tmp/d:1').command(node, plan);
  assert.equal(args[0], jackdawProgram);
  assert.deepEqual(args.slice(-4), ['--set', 'a.b=x,y', '--set', 'c=/tmp/d:1']);
  assert.equal(peerOf('jackdaw').title, 'this checkout');
  assert.equal(peerOf('../other:a=1').title, 'other, a=1');
  assert.throws(() => peerOf('jackdaw:a'), /"a" is not a setting/);
  assert.throws(() => peerOf('kafka:a=1'), /there is no peer/);
});

test('tail measures all of P26 beside its peers, and repeats seven shapes', () => {
  const request = readCommandLine(['tail', '--peer', 'kafka', '--peer', '/releases/0.7.0']);
  assert.deepEqual(
    request.sides.map(({ id }) => id),
    ['jackdaw', 'kafka', 'release'],
  );
  assert.deepEqual(names('tail'), names('P26'));
  assert.equal(request.works.filter(({ maxRounds }) => maxRounds === undefined).length, 7);
  assert.throws(() => readCommandLine(['tail', 'P1']), /tail cannot be combined/);
});

test('headline compares default Jackdaw with Kafka after the full warm-up', () => {
  const request = readCommandLine(['headline']);
  assert.deepEqual(
    request.sides.map(({ id }) => id),
    ['jackdaw', 'kafka'],
  );
  assert.equal(request.works, headlineWorks);
  assert.equal(request.warmUp, fullWarmUp);
  assert.equal(request.hasMicro, false);
  assert.throws(() => readCommandLine(['headline', 'P1']), /cannot be combined/);
  assert.throws(() => readCommandLine(['P1', '--from', 'run.json']), /--from needs headline/);
});

test('--warm-up sets the size of the warm-up', () => {
  const { runRecords, maxRuns } = readCommandLine(['--warm-up', '3.072']).warmUp;
  assert.deepEqual([runRecords, maxRuns], [1_000_000, 3]);
  assert.throws(() => readCommandLine(['--warm-up', '1', '--cold']), /exclude each other/);
});

test('--profile takes an optional directory that defaults to one under tmp', () => {
  assert.equal(readCommandLine([]).profileDirectory, undefined);
  assert.equal(readCommandLine(['--profile', './here', 'P1']).profileDirectory, './here');
  const plain = readCommandLine(['--profile', 'P1']);
  assert.match(plain.profileDirectory ?? '', /tmp.bench.profiles-/);
  assert.deepEqual(
    plain.works.map(({ name }) => name),
    ['produce-1kib'],
  );
});

test('invalid arguments are rejected with a hint that lists the valid ones', () => {
  assert.throws(
    () => readCommandLine(['P99']),
    (error) => error instanceof BenchError && /P1, P2/.test(error.hint),
  );
  assert.throws(() => readCommandLine(['--peer', 'redpanda']), /there is no peer "redpanda"/);
  assert.throws(() => readCommandLine(['--rounds', '0']), /--rounds takes a positive number/);
  assert.throws(() => readCommandLine(['--sides', 'x']), /there is no side "x"/);
  assert.throws(() => readCommandLine(['--what']), BenchError);
  assert.throws(() => readCommandLine(['P5', '--sides', 'page-cache']), /consume is not measured on page-cache/);
});

test('--partitions sets the sizes of P27, and is rejected for other rows', () => {
  const { works: sized } = readCommandLine(['wide-group', '--partitions', '500,20000']);
  assert.deepEqual(
    sized.flatMap(({ figures }) => figures.map(({ key }) => key)),
    ['wide-group.500.p50', 'wide-group.500.p99', 'wide-group.20000.p50', 'wide-group.20000.p99'],
  );
  assert.throws(() => readCommandLine(['P27', '--partitions', '15']), /multiples of 10, not 15/);
  assert.throws(() => readCommandLine(['P1', '--partitions', '10']), /needs P27/);
});
