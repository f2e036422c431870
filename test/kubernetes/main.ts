/**
 * Tests a rolling restart and a resize from 3 to 5 to 3 brokers under client load, as the Helm chart would have Kubernetes do
 * them.
 *
 * Kubernetes is simulated: real brokers get the chart's command, environment, files, probes and names, and are started and
 * stopped in StatefulSet order. Needs Linux, root, helm and about a minute.
 *
 *   node dist/test/kubernetes/main.js
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { whyNoNamespaces } from '../faults/network/namespaces.ts';
import { waitFor } from '../faults/wait.ts';
import { render, whyNoHelm, type Release } from './chart.ts';
import type { ClientReport } from './client.ts';
import { Machines } from './machines.ts';
import { StatefulSet } from './stateful-set.ts';

const root = resolve(import.meta.dirname, '../../..');
const skipped = 77;
const topic = 'orders';
const rejectionTimeoutMs = 60_000;
const common = [`topics[0].name=${topic}`, 'topics[0].partitions=6'];

class Rehearsal {
  readonly #directory = mkdtempSync(join(tmpdir(), 'jackdaw-kubernetes-'));
  readonly #machines = new Machines(this.#directory, { size: 5, command: join(root, 'packages/cli/bin/jackdaw.js') });
  readonly #pods = new StatefulSet({
    machines: this.#machines,
    directory: this.#directory,
    onCrash: ({ name, reason }) => this.#crashes.push(`${name}: ${reason}`),
  });
  readonly #crashes: string[] = [];
  #release: Release | null = null;

  /** Simulates `helm install` or `helm upgrade`, including the hooks. */
  async upgrade(what: string, ...values: readonly string[]): Promise<void> {
    const startMs = performance.now();
    const next = render(join(root, 'deploy/helm/jackdaw'), [...common, ...values]);
    const before = this.#release;
    if (before !== null) this.#expectDone(this.#job(next, 'pre-upgrade', before));
    await this.#pods.apply(next);
    this.#release = next;
    this.#expectDone(this.#job(next, before === null ? 'post-install' : 'post-upgrade', next));
    if (this.#crashes.length > 0) throw new Error(`brokers have ended by themselves: ${this.#crashes.join(', ')}`);
    console.log(`${what}: ${((performance.now() - startMs) / 1000).toFixed(1)} s`);
  }

  /** Checks that the pre-upgrade hook rejects an upgrade. Retries until the new brokers have been assigned replicas. */
  async expectRejected(expected: RegExp, ...values: readonly string[]): Promise<void> {
    const next = render(join(root, 'deploy/helm/jackdaw'), [...common, ...values]);
    const checkRejected = async (): Promise<string | undefined> => {
      const { status, output } = this.#job(next, 'pre-upgrade', this.#expectRelease());
      return status !== 0 && expected.test(output) ? output : undefined;
    };
    const output = await waitFor('the upgrade to be rejected', checkRejected, rejectionTimeoutMs);
    console.log(`refused: ${output.trim().split('\n')[0]}`);
  }

  /** Starts the client. The returned function stops it and returns its report. */
  startClient(): () => Promise<ClientReport> {
    const release = this.#expectRelease();
    const command = [
      process.execPath,
      join(import.meta.dirname, 'client.js'),
      `${release.name}.default.svc.cluster.local:9092`,
      topic,
    ];
    const { file, args, env } = this.#machines.launch({ command, env: [] }, { release });
    const child = spawn(file, args, { env, stdio: ['pipe', 'pipe', 'inherit'] });
    const output = text(child.stdout);
    return async () => {
      child.stdin.end();
      await once(child, 'exit');
      return JSON.parse(await output) as ClientReport;
    };
  }

  async close(): Promise<void> {
    if (this.#release !== null) await this.#pods.close(this.#release);
    this.#machines.close();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  /** Runs a hook's job from `release`, with the config files of `configured`, which is the release currently installed. */
  #job(release: Release, hook: string, configured: Release): { status: number | null; output: string } {
    const job = release.jobs.get(hook);
    if (job === undefined) throw new Error(`the chart has no job for ${hook}`);
    const { file, args, env } = this.#machines.launch(job, { release: configured });
    const { status, stdout, stderr } = spawnSync(file, args, { env, encoding: 'utf8' });
    return { status, output: `${stderr}${stdout}` };
  }

  #expectDone({ status, output }: { status: number | null; output: string }): void {
    if (status !== 0) throw new Error(`a job of the chart failed: ${output}`);
  }

  #expectRelease(): Release {
    if (this.#release === null) throw new Error('nothing is installed yet');
    return this.#release;
  }
}

function check({ sent, received, different, errors, longestWaitMs }: ClientReport): void {
  console.log(`the client: ${sent} records sent, ${different} read, ${errors.length} errors, longest wait ${longestWaitMs} ms`);
  if (errors.length > 0) throw new Error(`the client has met errors: ${errors.slice(0, 5).join('\n')}`);
  if (different !== sent || sent === 0) throw new Error(`${sent} records were sent, and ${different} of them read`);
  // Duplicates are allowed: a group may reread uncommitted records after a rebalance.
  if (received < different) throw new Error('fewer records than values');
}

const reason = whyNoHelm() ?? whyNoNamespaces();
if (reason !== undefined) {
  console.log(`SKIPPED: ${reason}`);
  process.exit(skipped);
}
const rehearsal = new Rehearsal();
try {
  await rehearsal.upgrade('install three brokers');
  const report = rehearsal.startClient();
  await rehearsal.upgrade('rolling restart', 'config.num\\.partitions=3');
  await rehearsal.upgrade('three to five brokers', 'config.num\\.partitions=3', 'replicaCount=5');
  await rehearsal.expectRejected(/These brokers still have replicas: 3 4/, 'config.num\\.partitions=3');
  await rehearsal.upgrade('five to three brokers', 'config.num\\.partitions=3', 'scaleDown.drain=true');
  check(await report());
} finally {
  await rehearsal.close();
}
