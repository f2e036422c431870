/**
 * Simulates a Kubernetes StatefulSet. Pods start in parallel, and an update replaces them in reverse order, waiting for each to
 * be ready. A pod is stopped with SIGTERM and a grace period.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { NodeProcess, type Crash } from '../faults/node-process.ts';
import { waitFor } from '../faults/wait.ts';
import type { Container, Probe, Release } from './chart.ts';
import type { Machines } from './machines.ts';

interface Pod {
  readonly ordinal: number;
  readonly process: NodeProcess;
  readonly hash: string | undefined;
  isReady: boolean;
}

const readyTimeoutMs = 180_000;

export class StatefulSet {
  readonly #machines: Machines;
  readonly #directory: string;
  readonly #onCrash: (crash: Crash) => void;
  readonly #pods = new Map<number, Pod>();

  constructor(options: { machines: Machines; directory: string; onCrash: (crash: Crash) => void }) {
    this.#machines = options.machines;
    this.#directory = options.directory;
    this.#onCrash = options.onCrash;
  }

  /** Reconciles the pods with the release and waits until they are ready, like `helm upgrade --wait`. */
  async apply(release: Release): Promise<void> {
    const ordinals = Array.from({ length: release.replicas }, (_, ordinal) => ordinal);
    const surplus = [...this.#pods.keys()].filter((ordinal) => ordinal >= release.replicas);
    await Promise.all(surplus.map((ordinal) => this.#stop(ordinal, release)));
    const added = ordinals.filter((ordinal) => !this.#pods.has(ordinal));
    for (const ordinal of added) this.#start(ordinal, release);
    await Promise.all(added.map((ordinal) => this.#whenReady(ordinal, release)));
    for (const ordinal of ordinals.toReversed()) {
      if (this.#pods.get(ordinal)?.hash === hashOf(release)) continue;
      await this.#stop(ordinal, release);
      this.#start(ordinal, release);
      await this.#whenReady(ordinal, release);
    }
  }

  async close(release: Release): Promise<void> {
    await Promise.all([...this.#pods.keys()].map((ordinal) => this.#stop(ordinal, release)));
  }

  #start(ordinal: number, release: Release): void {
    const name = `${release.name}-${ordinal}`;
    const process = new NodeProcess({ name, outputFile: join(this.#directory, `${name}.log`), onCrash: this.#onCrash });
    this.#pods.set(ordinal, { ordinal, process, hash: hashOf(release), isReady: false });
    // Publish the pod's name before it is ready, so that starting brokers can resolve each other.
    this.#machines.publish(release, this.#pods.values());
    process.start(this.#machines.launch(brokerOf(release), { release, ordinal }));
  }

  async #whenReady(ordinal: number, release: Release): Promise<void> {
    const { startupProbe, readinessProbe } = brokerOf(release);
    for (const probe of [startupProbe, readinessProbe]) {
      await waitFor(
        `${release.name}-${ordinal}: ${probe.httpGet.path}`,
        () => this.#probe(ordinal, probe, release),
        readyTimeoutMs,
      );
    }
    const pod = this.#pods.get(ordinal);
    if (pod !== undefined) pod.isReady = true;
    this.#machines.publish(release, this.#pods.values());
  }

  async #probe(
    ordinal: number,
    { httpGet, periodSeconds = 10, timeoutSeconds = 1 }: Probe,
    release: Release,
  ): Promise<true | undefined> {
    const port = brokerOf(release).ports.find(({ name }) => name === httpGet.port)?.containerPort;
    const signal = AbortSignal.timeout(timeoutSeconds * 1_000);
    const url = `http://${this.#machines.addressOf(ordinal)}:${port}${httpGet.path}`;
    const isOk = await fetch(url, { signal }).then(
      (response) => response.ok,
      () => false,
    );
    if (isOk) return true;
    await sleep(periodSeconds * 1_000);
    return undefined;
  }

  async #stop(ordinal: number, release: Release): Promise<void> {
    const pod = this.#pods.get(ordinal);
    if (pod === undefined) return;
    pod.isReady = false;
    this.#machines.publish(release, this.#pods.values());
    const { terminationGracePeriodSeconds } = release.template.spec;
    const isLate = await Promise.race([
      pod.process.stop('SIGTERM').then(() => false),
      sleep(terminationGracePeriodSeconds * 1_000, true, { ref: false }),
    ]);
    if (isLate) throw new Error(`${release.name}-${ordinal} has not stopped within ${terminationGracePeriodSeconds} s`);
    this.#pods.delete(ordinal);
  }
}

function brokerOf({ template }: Release): Container {
  const [container] = template.spec.containers;
  if (container === undefined) throw new Error('the pod has no container');
  return container;
}

/** Identifies the pod template. Kubernetes replaces the pods whose template has changed. */
function hashOf({ template }: Release): string {
  return JSON.stringify(template);
}
