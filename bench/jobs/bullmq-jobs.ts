/**
 * BullMQ with one Redis server that fsyncs every write. BullMQ is installed below tmp/ on first use, and `redis-server` must be
 * on the PATH. Completed jobs are removed, so that neither side keeps results.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { adopt, makeDirectory, removeDirectory } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { MissingProgramError } from '../../test/peer/missing-program.ts';
import type { BenchJob, JobSystem } from './job-system.ts';

/** The part of BullMQ's API that the benchmark uses. */
interface BullMq {
  readonly Queue: new (
    name: string,
    options: object,
  ) => {
    add(name: string, data: BenchJob): Promise<unknown>;
    addBulk(jobs: readonly { name: string; data: BenchJob }[]): Promise<unknown>;
    close(): Promise<void>;
  };
  readonly Worker: new (
    name: string,
    handler: (job: { data: BenchJob }) => Promise<void>,
    options: object,
  ) => { close(): Promise<void> };
}

const dependencies = { bullmq: '6.9.14', ioredis: '6.2.0' };
const installDirectory = fileURLToPath(new URL(`../../../tmp/bench/bullmq-${dependencies.bullmq}`, import.meta.url));
const name = 'jobs';

export async function startBullMqJobs(): Promise<JobSystem> {
  const version = spawnSync('redis-server', ['--version'], { encoding: 'utf8' });
  if (version.status !== 0) throw new MissingProgramError('redis-server is not installed', 'install Redis');
  const { Queue, Worker } = loadBullMq();
  const directory = makeDirectory('bench');
  const [port] = await freePorts(1);
  const settings = { port, bind: '127.0.0.1', dir: directory, save: '', appendonly: 'yes', appendfsync: 'always' };
  const args = Object.entries(settings).flatMap(([key, value]) => [`--${key}`, String(value)]);
  const redis = spawn('redis-server', args, { stdio: ['ignore', 'pipe', 'inherit'] });
  adopt(redis);
  for await (const line of createInterface(redis.stdout)) if (line.includes('Ready to accept connections')) break;
  redis.stdout.resume();
  const connection = { host: '127.0.0.1', port };
  const queue = new Queue(name, { connection, defaultJobOptions: { removeOnComplete: true } });
  return {
    title: `BullMQ ${dependencies.bullmq}, Redis ${/v=(\S+)/.exec(version.stdout)?.[1] ?? 'of an unknown version'}`,
    pid: redis.pid ?? -1,
    queue: {
      add: (job) => queue.add(name, job),
      addAll: (jobs) => queue.addBulk(jobs.map((data) => ({ name, data }))),
      work(concurrency, handler) {
        const worker = new Worker(name, ({ data }) => Promise.resolve(handler(data)), { connection, concurrency });
        return () => worker.close();
      },
    },
    async stop() {
      await queue.close();
      redis.kill('SIGKILL');
      await once(redis, 'exit');
      removeDirectory(directory);
    },
  };
}

function loadBullMq(): BullMq {
  const manifest = join(installDirectory, 'package.json');
  if (!existsSync(join(installDirectory, 'node_modules/bullmq'))) {
    mkdirSync(installDirectory, { recursive: true });
    writeFileSync(manifest, JSON.stringify({ private: true, dependencies }));
    execFileSync('npm', ['install', '--silent', '--ignore-scripts', '--no-audit'], { cwd: installDirectory, stdio: 'inherit' });
  }
  return createRequire(manifest)('bullmq') as BullMq;
}
