/**
 * Tests what the comparison with Kafka's console tools cannot show: signals, terminals, raw bytes and deliberate differences.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { Cluster, fetchOffsets } from '@jackdaw/client';
import { adopt, jackdawBin, TestProcess, until } from '@jackdaw/harness';
import { freePorts, startCluster, type TestCluster } from '@jackdaw/testing';
import { eachLine, withJavaLineEnds } from '../../src/input/lines.ts';
import { jackdaw } from '../warm-jackdaw.ts';

let cluster: TestCluster;
let client: Cluster;
before(async () => {
  cluster = await startCluster();
  client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers });
});
after(async () => {
  await client.close();
  await cluster.stop();
});

function argsOf(tool: 'producer' | 'consumer', line: string, bootstrap = cluster.bootstrapServers): string[] {
  return ['scripts', 'run', `kafka-console-${tool}`, '--bootstrap-server', bootstrap, ...line.split(' ')];
}
const produce = (line: string, input: string | Uint8Array = '') => jackdaw(argsOf('producer', line), { input });
const consume = (line: string) => jackdaw(argsOf('consumer', line));
const committed = async (group: string) => (await fetchOffsets(client, group)).map(({ offset }) => offset);

test('a \\r\\n that spans two chunks ends one line', async () => {
  const chunks = ['a\r', '\n', '\nb\r', 'c\r'].map((text) => Buffer.from(text));
  const lines: string[] = [];
  for await (const line of eachLine(Readable.from(chunks), new AbortController().signal, withJavaLineEnds))
    lines.push(line.toString());
  assert.deepEqual(lines, ['a', '', 'b', 'c']);
});

test('bytes that are not UTF-8 survive the producer and the consumer, with a buffer smaller than the input', async () => {
  const input = Buffer.from(Array.from({ length: 2_000 }, (_, i) => `\xff\xfe${i}\0\x80\n`).join(''), 'latin1');
  assert.equal((await produce('--topic binary --max-memory-bytes 100000', input)).code, 0);
  const args = argsOf('consumer', '--topic binary --from-beginning --max-messages 2000');
  const child = adopt(spawn(process.execPath, [jackdawBin, ...args], { stdio: ['ignore', 'pipe', 'ignore'] }));
  assert.deepEqual(await buffer(child.stdout), input);
});

test('a rejected record is reported with its line, the others are written, and the exit code is 1', async () => {
  await cluster.createTopic('limited', { configs: { 'max.message.bytes': '1000' } });
  const { code, stderr } = await produce('--topic limited', `a\n${'x'.repeat(2_000)}\nb\n`);
  assert.equal(code, 1);
  assert.match(stderr, /MESSAGE_TOO_LARGE: line 2: [^]*1 of 3 record\(s\) were not acknowledged/);
  assert.deepEqual(await cluster.values('limited'), ['a', 'b']);
});

test('on Ctrl-C the producer sends the records that are lingering', { skip: process.platform === 'win32' }, async () => {
  await cluster.createTopic('lingering');
  const args = argsOf('producer', '--topic lingering --timeout 600000 --command-property max.request.size=1000');
  const child = adopt(spawn(process.execPath, [jackdawBin, ...args], { stdio: ['pipe', 'ignore', 'pipe'] }));
  child.stdin.write(`waiting\n${'x'.repeat(2_000)}\n`);
  // The error for the second line shows that the first has been read.
  await once(child.stderr, 'data');
  child.kill('SIGINT');
  await once(child, 'close');
  assert.deepEqual(await cluster.values('lingering'), ['waiting']);
});

test('the producer prompts on a terminal', { skip: process.platform !== 'linux' }, async () => {
  const command = [process.execPath, jackdawBin, ...argsOf('producer', '--topic typed')].map((arg) => `'${arg}'`).join(' ');
  const child = adopt(spawn('script', ['-qec', command, '/dev/null'], { stdio: ['pipe', 'pipe', 'ignore'] }));
  let screen = '';
  child.stdout.on('data', (text: Buffer) => (screen += text.toString()));
  await until('the first prompt', () => screen === '>');
  child.stdin.write('hello\n');
  await until('the second prompt', () => screen === '>hello\r\n>');
  child.stdin.end('\u0004');
  assert.deepEqual(await once(child, 'close'), [0, null]);
  assert.deepEqual(await cluster.values('typed'), ['hello']);
});

test('on Ctrl-C a group commits what was printed, with its leader epoch', { skip: process.platform === 'win32' }, async () => {
  await cluster.createTopic('stopped');
  await cluster.produce('stopped', ['a', 'b']);
  const args = [jackdawBin, ...argsOf('consumer', '--topic stopped --group stopped --from-beginning')];
  const consumer = new TestProcess({ file: process.execPath, args, env: process.env }, { name: 'the consumer' });
  await consumer.whenReady(() => consumer.stdout === 'a\nb\n');
  assert.equal((await consumer.stop('SIGINT')).code, 130);
  assert.equal(consumer.stderr, 'Processed a total of 2 messages\n');
  assert.deepEqual(await fetchOffsets(client, 'stopped'), [
    { topic: 'stopped', partition: 0, offset: 2, leaderEpoch: 0, metadata: '' },
  ]);
});

test('a null is not deserialized, and a record that cannot be deserialized is not committed', async () => {
  await cluster.createTopic('numbers');
  await cluster.produce('numbers', [{ value: Uint8Array.of(0, 0, 0, 7) }, { value: null }, 'seven']);
  const integers = '--value-deserializer org.apache.kafka.common.serialization.IntegerDeserializer';
  const { code, stdout, stderr } = await consume(`--topic numbers --group numbers --from-beginning ${integers}`);
  assert.deepEqual({ code, stdout }, { code: 1, stdout: '7\nnull\n' });
  assert.match(stderr, /offset 2 of numbers-0: expected 4 byte\(s\), but found 5/);
  assert.deepEqual(await committed('numbers'), [2]);
});

test('--include finds a topic that is created later', async () => {
  await cluster.createTopic('log-1');
  await cluster.produce('log-1', ['old']);
  const often = '--command-property metadata.max.age.ms=50 --command-property heartbeat.interval.ms=50';
  const commits = '--group logs --command-property auto.commit.interval.ms=0';
  const reading = consume(`--whitelist log-.* --from-beginning --max-messages 2 ${commits} ${often}`);
  await until('the first topic has been read', async () => (await committed('logs')).includes(1));
  await cluster.createTopic('log-2');
  await cluster.produce('log-2', ['new']);
  assert.equal((await reading).stdout, 'old\nnew\n');
});

test('--timeout-ms ends the wait for a partition that does not exist', { timeout: 45_000 }, async () => {
  await cluster.createTopic('narrow');
  const { code, stderr } = await consume('--topic narrow --partition 5 --timeout-ms 100');
  assert.equal(code, 0);
  assert.match(stderr, /narrow has no partition 5/);
});

test('without a broker, the producer fails and the consumer times out', async () => {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const produced = await jackdaw(argsOf('producer', '--topic t --max-block-ms 200', address), { input: 'lost\n' });
  assert.equal(produced.code, 1);
  assert.match(produced.stderr, /retrying\n.*nothing was sent/);
  const consumed = await jackdaw(argsOf('consumer', '--topic t --timeout-ms 200', address));
  assert.equal(consumed.code, 0);
  assert.match(consumed.stderr, /retrying\n.*timeout of 200 ms\nProcessed a total of 0 messages/);
});

test('what cannot be honored is an error that names the alternative, or a warning', async () => {
  for (const [run, options, expected] of [
    [produce, '--line-reader com.example.Reader', /cannot load the Java class com.example.Reader\nhint: .* produce/],
    [produce, '--command-property partitioner.class=com.example.P', /not supported\nhint: .*--partition/],
    [produce, '--command-property transactional.id=t', /not supported\nhint: .*--transactional-id/],
    [consume, '--formatter com.example.Formatter', /cannot load the Java class com.example.Formatter\nhint: .* consume/],
    [consume, '--key-deserializer com.example.D', /cannot load the Java class com.example.D\nhint: .*String, Short/],
  ] as const) {
    const { code, stderr } = await run(`--topic t ${options}`);
    assert.equal(code, 1);
    assert.match(stderr, expected);
  }
  const { code, stderr } = await produce('--topic t --command-property retries=0 --reader-property parse.keys=true');
  assert.equal(code, 0);
  assert.match(stderr, /did you mean parse.key\?\n.*no effect here: retries\n/);
});
