/** A Helm release in a namespace of its own, operated with `helm` and `kubectl` as the manual describes. */
import { execFile } from 'node:child_process';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { newAuthority, newCertificate } from '@jackdaw/client/security';
import { retryUntil } from '@jackdaw/harness';

export const root = resolve(import.meta.dirname, '../../..');
export const chart = join(root, 'deploy/helm/jackdaw');
export const timeoutMs = 600_000;
export const timeout = `--timeout=${timeoutMs / 1_000}s`;
const pollIntervalMs = 2_000;
const brokerSelector = 'app.kubernetes.io/name=jackdaw';

export type Values = Readonly<Record<string, unknown>>;

/** A part of what `jackdaw cluster health -o json` prints. */
export interface Health {
  readonly healthy: boolean;
  readonly controllerId: number;
  readonly findings: readonly { readonly problem: string }[];
  /** The `At risk` lines. */
  readonly warnings: readonly string[];
}

/** The one value that turns logins off. */
export const withoutLogins = { listeners: { client: { protocol: 'PLAINTEXT' } } };

/** Small requests, so that several clusters fit on a small machine. */
const baseValues = ['--set', 'resources.requests.cpu=100m,resources.requests.memory=128Mi'];

/** Resolves with the standard output. A rejection's message has both outputs. */
export function run(file: string, args: readonly string[], input = ''): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile(file, args, { maxBuffer: 64 * 1024 * 1024 }, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else reject(new Error(`${file} ${args.join(' ')}\n${stdout}${stderr}`, { cause: error }));
    });
    // A command may exit without reading its input.
    child.stdin?.on('error', () => undefined).end(input);
  });
}

/** Like `retryUntil`, but with pauses, because each check starts processes that compete with the brokers. */
export function poll<T>(what: string, check: () => Promise<T | undefined>): Promise<T> {
  return retryUntil(what, () => sleep(pollIntervalMs).then(check), { timeoutMs });
}

export class Release {
  readonly namespace: string;
  /** The name of the release, and of its StatefulSet. */
  readonly name = 'jackdaw';

  constructor(namespace: string) {
    this.namespace = namespace;
  }

  get host(): string {
    return `${this.name}.${this.namespace}.svc.cluster.local`;
  }

  /** Creates the namespace, which enforces the "restricted" Pod Security Standard. */
  async createNamespace(): Promise<void> {
    await this.kubectl('create', 'namespace', this.namespace);
    await this.kubectl('label', 'namespace', this.namespace, 'pod-security.kubernetes.io/enforce=restricted');
  }

  /** Makes the namespace reject pods that do not declare their resources. */
  async requireResources(): Promise<void> {
    await this.kubectl('create', 'quota', 'resources', '--hard=requests.cpu=10,requests.memory=100Gi,limits.memory=100Gi');
  }

  kubectl(...args: readonly string[]): Promise<string> {
    return run('kubectl', ['-n', this.namespace, ...args]);
  }

  helm(command: string, args: readonly string[] = [], values: Values = {}): Promise<string> {
    return run('helm', [command, this.name, '-n', this.namespace, ...args], JSON.stringify(values));
  }

  /** Runs the CLI in the first pod. */
  jackdaw(...args: readonly string[]): Promise<string> {
    return this.jackdawIn(0, ...args);
  }

  jackdawIn(ordinal: number, ...args: readonly string[]): Promise<string> {
    return this.kubectl('exec', `${this.name}-${ordinal}`, '--', 'jackdaw', ...args);
  }

  async health(ordinal = 0): Promise<Health> {
    return JSON.parse(await this.jackdawIn(ordinal, 'cluster', 'health', '-o', 'json')) as Health;
  }

  async install(values: Values, from = chart): Promise<void> {
    await this.helm('install', [from, '-f', '-', ...baseValues, '--wait', timeout], values);
    await this.awaitRollout();
  }

  /** Starts an upgrade that keeps the other values. Helm waits only for the hooks, and then prints the chart's notes. */
  startUpgrade(values: Values, ...flags: readonly string[]): Promise<string> {
    return this.helm('upgrade', [chart, '--reuse-values', '-f', '-', timeout, ...flags], values);
  }

  async upgrade(values: Values): Promise<void> {
    await this.startUpgrade(values);
    await this.awaitRollout();
  }

  /** Upgrades without `--reuse-values`, so that all other values get the new chart's defaults. */
  async upgradeWithOnly(values: Values): Promise<void> {
    await this.helm('upgrade', [chart, '--reset-values', '-f', '-', ...baseValues, timeout], values);
    await this.awaitRollout();
  }

  async rollback(revision: number): Promise<void> {
    await this.helm('rollback', [String(revision), timeout]);
    await this.awaitRollout();
  }

  /** Attempts a rollback that should be rejected, and then runs the command that the rejection suggests. */
  async tryRollback(revision: number): Promise<void> {
    await this.helm('rollback', [String(revision), timeout]).catch(async (error: unknown) => {
      const [, command] = /Clear it with: kubectl (.*=pending-rollback)/.exec(String(error)) ?? [];
      if (command === undefined) throw new Error('the rollback failed without saying how to clear it', { cause: error });
      await run('kubectl', command.split(' '));
      throw error;
    });
  }

  async restart(): Promise<void> {
    await this.kubectl('rollout', 'restart', `statefulset/${this.name}`);
    await this.awaitRollout();
  }

  async uninstall(): Promise<void> {
    await this.helm('uninstall', ['--wait', timeout]);
    await this.kubectl('wait', 'pod', '-l', brokerSelector, '--for=delete', timeout);
  }

  /** Runs `helm template | kubectl apply`, which has neither lookups nor hooks. */
  async applyTemplate(values: Values): Promise<void> {
    await this.apply(await this.helm('template', [chart, '--no-hooks', '-f', '-', ...baseValues], values));
  }

  async apply(manifests: string): Promise<void> {
    await run('kubectl', ['-n', this.namespace, 'apply', '-f', '-'], manifests);
  }

  /** Waits until all pods are up to date and ready, and the cluster is healthy. */
  async awaitRollout(): Promise<void> {
    await this.kubectl('rollout', 'status', `statefulset/${this.name}`, timeout);
    await poll('a healthy cluster', () => this.jackdaw('cluster', 'health', '--exit-code'));
  }

  /** Waits until a pod's log matches. */
  async awaitLog(ordinal: number, pattern: RegExp): Promise<void> {
    const check = async (): Promise<true | undefined> =>
      pattern.test(await this.kubectl('logs', `${this.name}-${ordinal}`)) || undefined;
    await poll(`${String(pattern)} in the log of pod ${ordinal}`, check);
  }

  /** Waits until one of a pod's events matches. */
  async awaitEvent(ordinal: number, pattern: RegExp): Promise<void> {
    const selector = `--field-selector=involvedObject.name=${this.name}-${ordinal}`;
    const check = async (): Promise<true | undefined> => pattern.test(await this.kubectl('get', 'events', selector)) || undefined;
    await poll(`${String(pattern)} in the events of pod ${ordinal}`, check);
  }

  /** Returns the ordinals of the ready brokers. */
  async readyPods(): Promise<number[]> {
    const pods = await this.kubectl('get', 'pods', '-l', brokerSelector, '--no-headers');
    return [...pods.matchAll(/-(\d+) +1\/1/g)].map(([, ordinal]) => Number(ordinal));
  }

  /** Returns the node of each broker, by ordinal. */
  async nodes(): Promise<string[]> {
    return (await this.kubectl('get', 'pods', '-l', brokerSelector, '-o', 'jsonpath={.items[*].spec.nodeName}')).split(' ');
  }

  /** Asks whether the disruption budget allows the pod's eviction, without evicting it. */
  async mayEvict(ordinal: number): Promise<boolean> {
    const name = `${this.name}-${ordinal}`;
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name }, deleteOptions: { dryRun: ['All'] } };
    const path = `/api/v1/namespaces/${this.namespace}/pods/${name}/eviction`;
    try {
      await run('kubectl', ['create', '--raw', path, '-f', '-'], JSON.stringify(eviction));
      return true;
    } catch (error) {
      if (!String(error).includes('disruption budget')) throw error;
      return false;
    }
  }

  /** Stops a broker until its pod is deleted, by giving the pod an image that does not exist. */
  async stopBroker(ordinal: number): Promise<void> {
    const pod = `pod/${this.name}-${ordinal}`;
    await this.kubectl('set', 'image', pod, 'broker=jackdaw:missing');
    await this.kubectl('wait', pod, '--for=jsonpath={.status.containerStatuses[0].state.waiting}', timeout);
  }

  /** The StatefulSet's generation, which grows with each change. */
  async generation(): Promise<number> {
    return Number(await this.kubectl('get', 'statefulset', this.name, '-o', 'jsonpath={.metadata.generation}'));
  }

  async awaitGenerationAfter(previous: number): Promise<void> {
    await poll('a changed StatefulSet', async () => (await this.generation()) > previous || undefined);
  }

  /** Deletes a pod with its volume, as after the loss of a node with local disks. */
  async loseVolume(ordinal: number, ...deleteFlags: readonly string[]): Promise<void> {
    await this.kubectl('delete', 'pvc', `data-${this.name}-${ordinal}`, '--wait=false');
    await this.kubectl('delete', 'pod', `${this.name}-${ordinal}`, ...deleteFlags);
    await this.kubectl('wait', `pod/${this.name}-${ordinal}`, '--for=create', timeout);
  }

  /** Waits until the quorum has exactly the voters 0 to `count - 1`. */
  async awaitVoters(count: number): Promise<void> {
    const expected = Array.from({ length: count }, (_, id) => id).join(',');
    const check = async (): Promise<true> => {
      const status = await this.jackdaw('quorum', 'status', '-o', 'json');
      const { replicas } = JSON.parse(status) as { replicas: { replicaId: number; role: string }[] };
      const voters = replicas.filter(({ role }) => role !== 'observer').map(({ replicaId }) => replicaId);
      if (voters.toSorted((a, b) => a - b).join(',') !== expected) throw new Error(`the voters are ${voters.join(',')}`);
      return true;
    };
    await poll(`${count} voters`, check);
  }

  /** Identifies the current state of the objects that a rejected operation must not change. */
  async fingerprint(): Promise<string> {
    const columns = 'custom-columns=:.metadata.name,:.metadata.uid,:.metadata.generation,:.data,:.spec.ports';
    return await this.kubectl('get', 'statefulset,configmap,service,secret,pod', '-l', brokerSelector, '-o', columns);
  }

  async createSecret(name: string, entries: Readonly<Record<string, string>>): Promise<void> {
    await this.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData: entries }));
  }

  /** Creates a TLS secret with the names that the manual requires, and returns the certificate of its new CA. */
  async createTlsSecret(name: string, { hasServiceName = true } = {}): Promise<string> {
    const nowMs = Date.now();
    const authority = newAuthority(nowMs);
    const hosts = [this.host, `${this.name}.${this.namespace}.svc`, `*.${this.name}-brokers.${this.namespace}.svc.cluster.local`];
    const { certificate, key } = newCertificate(authority, {
      name: this.name,
      hosts: hosts.slice(hasServiceName ? 0 : 1),
      nowMs,
    });
    await this.createSecret(name, { 'tls.crt': certificate, 'tls.key': key, 'ca.crt': authority.certificate });
    return authority.certificate;
  }

  generatedPassword(user: 'admin' | 'broker'): Promise<string> {
    return this.secretValue(`${this.name}-logins`, `${user}-password`);
  }

  async secretValue(name: string, key: string): Promise<string> {
    const encoded = await this.kubectl('get', 'secret', name, '-o', `jsonpath={.data.${key}}`);
    return Buffer.from(encoded, 'base64').toString();
  }

  /** The pods' states and last log lines, for a failure report. */
  async describe(): Promise<string> {
    const logs = await this.kubectl('logs', '-l', 'app.kubernetes.io/instance', '--prefix', '--tail=15').catch(String);
    return `${await this.kubectl('get', 'pods')}${logs}`;
  }
}
