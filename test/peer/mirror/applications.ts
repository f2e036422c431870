/**
 * A Kafka Streams application and a Kafka Connect worker that move from one cluster to the other. Each run starts without local
 * state, so everything that it resumes from must come from the cluster.
 */
import assert from 'node:assert/strict';
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdtempSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Consumer, fetchOffsets, listOffsets, listTransactions, Producer, type Cluster } from '@jackdaw/client';
import { freePorts } from '@jackdaw/testing';
import { connectLibraries } from '../../clients/matrix/clients/java.ts';
import { kafkaLibraries } from '../java.ts';
import { createAtSource, stopWith, until, type Stage } from './stage.ts';

const jvmFlags = ['-Xmx512M', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];
const linesPerRound = 300;

function startJava({ running, jackdaw }: Stage, name: string, args: readonly string[]): ChildProcess {
  // This directory is kept if the run fails.
  const output = openSync(join(jackdaw.directory, `${name}.log`), 'a');
  const child = spawn('java', [...jvmFlags, ...args], { stdio: ['ignore', output, output] });
  stopWith(running, () => kill(child));
  return child;
}

async function kill(child: ChildProcess | null): Promise<void> {
  if (child?.exitCode === null && child.signalCode === null && child.kill('SIGKILL')) await once(child, 'exit');
}

export class WordCount {
  readonly #stage: Stage;
  readonly #classPath: string;
  #child: ChildProcess | null = null;
  #lines = 0;

  private constructor(stage: Stage) {
    this.#stage = stage;
    this.#classPath = `${stage.directory}:${kafkaLibraries()}`;
  }

  static async prepare(stage: Stage): Promise<WordCount> {
    const source = fileURLToPath(new URL('../../../../test/clients/java/WordCount.java', import.meta.url));
    await promisify(execFile)('javac', ['-nowarn', '-cp', kafkaLibraries(), '-d', stage.directory, source]);
    for (const name of ['words-lines', 'words-counts']) await createAtSource(stage, { name, partitions: 3 });
    return new WordCount(stage);
  }

  async run(cluster: Cluster, address: string, protocol: 'classic' | 'streams'): Promise<void> {
    const state = mkdtempSync(join(this.#stage.directory, 'state-'));
    const args = [`-Dgroup.protocol=${protocol}`, '-cp', this.#classPath, 'WordCount', 'run', address, 'words', state];
    this.#child = startJava(this.#stage, 'streams', args);
    await this.work(cluster);
  }

  /** Writes more lines, and waits until the application has committed them. */
  async work(cluster: Cluster): Promise<void> {
    await this.#write(cluster);
    await until('the words are counted', async () => {
      assert.equal(this.#child?.exitCode, null, 'the Streams application has exited');
      const offsets = (await fetchOffsets(cluster, 'words')).filter(({ topic }) => topic === 'words-lines');
      return offsets.reduce((sum, { offset }) => sum + offset, 0) >= this.#lines;
    });
  }

  /** Kills the application while it has a backlog, and waits until the source has aborted its transaction. */
  async kill(cluster: Cluster): Promise<void> {
    await this.#write(cluster);
    await kill(this.#child);
    await this.#write(cluster);
    await until('no open transaction', async () => (await listTransactions(cluster)).every(({ state }) => state !== 'Ongoing'));
  }

  async expectExact(address: string): Promise<void> {
    const args = [...jvmFlags, '-cp', this.#classPath, 'WordCount', 'check', address, 'words', String(this.#lines)];
    const { stdout } = await promisify(execFile)('java', args);
    console.log(stdout.trim());
    assert.equal(stdout.trim(), `${this.#lines} lines with ${2 * this.#lines} words, each counted once`);
  }

  async #write(cluster: Cluster): Promise<void> {
    const producer = new Producer(cluster);
    const send = () =>
      producer.send({ topic: 'words-lines', partition: this.#lines % 3, value: `jackdaw word${this.#lines++ % 50}` });
    await Promise.all(Array.from({ length: linesPerRound }, send));
    await producer.close();
  }
}

export class ConnectWorker {
  readonly #stage: Stage;
  readonly #libraries: string;
  readonly #file: string;
  #child: ChildProcess | null = null;
  #url = '';
  #text = '';

  private constructor(stage: Stage, libraries: string) {
    this.#stage = stage;
    this.#libraries = libraries;
    this.#file = join(stage.directory, 'lines.txt');
  }

  static async prepare(stage: Stage): Promise<ConnectWorker> {
    await createAtSource(stage, { name: 'file-lines', partitions: 1 });
    return new ConnectWorker(stage, await connectLibraries());
  }

  /** Starts a worker. Only the first one is told about the connector; a later one must find it in the config topic. */
  async run(cluster: Cluster, address: string): Promise<void> {
    const isFirst = this.#child === null;
    this.#url = `http://127.0.0.1:${(await freePorts(1))[0]}`;
    const converter = 'org.apache.kafka.connect.storage.StringConverter';
    const properties = {
      'bootstrap.servers': address,
      'group.id': 'connect',
      'config.storage.topic': 'connect-configs',
      'offset.storage.topic': 'connect-offsets',
      'offset.storage.partitions': 2,
      'status.storage.topic': 'connect-status',
      'status.storage.partitions': 2,
      'key.converter': converter,
      'value.converter': converter,
      'offset.flush.interval.ms': 500,
      'plugin.discovery': 'service_load',
      listeners: this.#url,
    };
    const file = join(this.#stage.directory, 'connect.properties');
    writeFileSync(
      file,
      Object.entries(properties)
        .map((entry) => `${entry.join('=')}\n`)
        .join(''),
    );
    const args = ['-cp', `${this.#libraries}/*`, 'org.apache.kafka.connect.cli.ConnectDistributed', file];
    this.#child = startJava(this.#stage, 'connect', args);
    if (isFirst) {
      writeFileSync(this.#file, '');
      const config = { 'connector.class': 'FileStreamSource', file: this.#file, topic: 'file-lines' };
      const request = { method: 'PUT', body: JSON.stringify(config), headers: { 'content-type': 'application/json' } };
      await until('the connector', async () => (await this.#call('/connectors/file/config', request)) !== null);
    }
    await this.work(cluster);
  }

  /** Appends lines to the file, and waits until they are copied and the connector has committed its position. */
  async work(cluster: Cluster): Promise<void> {
    const first = this.#lines.length;
    const added = Array.from({ length: linesPerRound }, (_, i) => `${first + i}\n`).join('');
    this.#text += added;
    appendFileSync(this.#file, added);
    await until('the lines are copied', async () => {
      const [end] = await listOffsets(cluster, [{ topic: 'file-lines', partition: 0, at: 'latest' }]);
      const offsets = await this.#call('/connectors/file/offsets');
      return (end?.offset ?? 0) >= this.#lines.length && offsets?.includes(`"position":${this.#text.length}`) === true;
    });
  }

  kill(): Promise<void> {
    return kill(this.#child);
  }

  async expectExact(cluster: Cluster): Promise<void> {
    const consumer = new Consumer(cluster, { maxWaitMs: 100 });
    consumer.assign([{ topic: 'file-lines', partition: 0, start: 'earliest' }]);
    const copied: string[] = [];
    await until('the last line', async () => {
      for (const { value } of await consumer.poll(500)) copied.push(Buffer.from(value ?? []).toString());
      return copied.at(-1) === this.#lines.at(-1);
    });
    await consumer.close();
    assert.deepEqual(copied, this.#lines);
    console.log(`${copied.length} lines, each copied once by Kafka Connect`);
  }

  get #lines(): string[] {
    return this.#text.split('\n').slice(0, -1);
  }

  /** Returns the response body, or null while the worker is not ready. */
  async #call(path: string, request?: RequestInit): Promise<string | null> {
    assert.equal(this.#child?.exitCode, null, 'the Connect worker has exited');
    const response = await fetch(this.#url + path, request).catch(() => null);
    return response?.ok === true ? response.text() : null;
  }
}
