/**
 * Simulates the infrastructure under Kubernetes pods: addresses, DNS names, mounted files and processes.
 *
 * Each pod has a network namespace, so that all brokers can use the same ports. It also has a private directory, which is
 * prepended to paths such as /etc/jackdaw and /var/lib/jackdaw.
 */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Namespaces } from '../faults/network/namespaces.ts';
import type { LaunchCommand } from '../faults/node-process.ts';
import { namespace, type Container, type Release } from './chart.ts';

/** The mount points that the chart uses. */
const mounted = ['/etc/jackdaw', '/var/lib/jackdaw', '/run/secrets/jackdaw'];
/** The environment variables that the image sets (deploy/Dockerfile). */
const imageEnvironment = { NODE_ENV: 'production', MALLOC_ARENA_MAX: '1' };

export class Machines {
  readonly #network: Namespaces;
  readonly #directory: string;
  readonly #bin: string;
  readonly #hosts: string;
  /** The number of the last network namespace, which is reserved for jobs and clients. */
  readonly #jobs: number;

  /** Creates namespaces for up to `size` pods, plus one for jobs and clients. */
  constructor(directory: string, { size, command }: { readonly size: number; readonly command: string }) {
    this.#jobs = size + 1;
    this.#network = new Namespaces(this.#jobs);
    this.#directory = directory;
    this.#bin = join(directory, 'bin');
    this.#hosts = join(directory, 'hosts');
    mkdirSync(this.#bin, { recursive: true });
    symlinkSync(command, join(this.#bin, 'jackdaw'));
    writeFileSync(this.#hosts, '');
  }

  addressOf(ordinal: number): string {
    return this.#network.addressOf(ordinal + 1);
  }

  /** Publishes the services' DNS names: one per pod, and a shared name for all ready pods. */
  publish({ name, serviceName }: Release, pods: Iterable<{ readonly ordinal: number; readonly isReady: boolean }>): void {
    const lines = ['127.0.0.1 localhost'];
    for (const { ordinal, isReady } of pods) {
      const own = `${name}-${ordinal}.${serviceName}.${namespace}.svc.cluster.local`;
      const shared = isReady ? ` ${name}.${namespace}.svc.cluster.local` : '';
      lines.push(`${this.addressOf(ordinal)} ${own}${shared}`);
    }
    // Overwrite the file in place, because the pods have it mounted.
    writeFileSync(this.#hosts, `${lines.join('\n')}\n`);
  }

  /**
   * Returns a container's command, set up to run in the pod with this ordinal, or in the jobs' namespace if there is no
   * ordinal.
   */
  launch(container: Pick<Container, 'command' | 'args' | 'env'>, { release, ordinal }: Placement): LaunchCommand {
    const podName = ordinal === undefined ? `${release.name}-job` : `${release.name}-${ordinal}`;
    const root = join(this.#directory, podName);
    const local = (text: string): string =>
      mounted.reduce(
        (changed, path) => changed.replaceAll(new RegExp(String.raw`(?<![\w/])${path}`, 'g'), join(root, path)),
        text,
      );
    for (const path of mounted) mkdirSync(join(root, path), { recursive: true });
    for (const [name, text] of Object.entries(release.files)) writeFileSync(join(root, '/etc/jackdaw', name), local(text));
    const env = Object.fromEntries(
      container.env.map(({ name, value, valueFrom }) => [name, valueFrom === undefined ? (value ?? '') : podName]),
    );
    const words = [...container.command, ...(container.args ?? [])].map((arg) => local(arg));
    const file = 'sh';
    const args = ['-c', `mount --bind ${this.#hosts} /etc/hosts && exec "$@"`, 'sh', ...words];
    const home = { PATH: `${this.#bin}:${process.env['PATH'] ?? ''}`, XDG_CONFIG_HOME: join(root, 'etc') };
    return this.#network.enter(ordinal === undefined ? this.#jobs : ordinal + 1, {
      file,
      args,
      env: { ...imageEnvironment, ...env, ...home },
    });
  }

  close(): void {
    this.#network.close();
  }
}

export interface Placement {
  readonly release: Release;
  readonly ordinal?: number;
}
