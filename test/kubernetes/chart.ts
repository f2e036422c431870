/**
 * Renders the Helm chart and extracts the parts of its Kubernetes objects that affect a broker's process.
 */
import { spawnSync } from 'node:child_process';
import { parseAllDocuments } from 'yaml';

export interface EnvironmentVariable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: { readonly fieldRef?: { readonly fieldPath: string } };
}

export interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string };
  readonly periodSeconds?: number;
  readonly timeoutSeconds?: number;
  readonly failureThreshold?: number;
}

export interface Container {
  readonly command: readonly string[];
  readonly args?: readonly string[];
  readonly env: readonly EnvironmentVariable[];
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[];
  readonly startupProbe: Probe;
  readonly readinessProbe: Probe;
}

export interface PodTemplate {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> };
  readonly spec: { readonly terminationGracePeriodSeconds: number; readonly containers: readonly Container[] };
}

interface KubernetesObject {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly annotations?: Readonly<Record<string, string>> };
  readonly data?: Readonly<Record<string, string>>;
  readonly spec?: unknown;
}

export interface Release {
  readonly replicas: number;
  readonly template: PodTemplate;
  /** The name of the brokers' headless service, which is part of their host names. */
  readonly serviceName: string;
  readonly name: string;
  /** The config files that are mounted at /etc/jackdaw, keyed by name. */
  readonly files: Readonly<Record<string, string>>;
  /** The jobs, keyed by the Helm hook that runs them, such as `pre-upgrade`. */
  readonly jobs: ReadonlyMap<string, Container>;
}

export const namespace = 'default';

/** Returns the reason why charts cannot be rendered on this machine, or undefined if they can. */
export function whyNoHelm(): string | undefined {
  return spawnSync('helm', ['version']).error === undefined ? undefined : 'the command helm is not here';
}

/** Renders the chart. `values` are `--set` arguments, such as `replicaCount=5`. */
export function render(chart: string, values: readonly string[]): Release {
  const sets = values.flatMap((value) => ['--set', value]);
  const run = spawnSync('helm', ['template', 'demo', chart, '--namespace', namespace, ...sets], { encoding: 'utf8' });
  if (run.status !== 0) throw new Error(`helm template: ${run.stderr.trim()}`);
  const objects = parseAllDocuments(run.stdout).flatMap((document) => (document.toJS() ?? []) as KubernetesObject | []);
  const set = objects.find(({ kind }) => kind === 'StatefulSet');
  const files = objects.find(({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === set?.metadata.name)?.data;
  if (set === undefined || files === undefined) throw new Error('the chart has no StatefulSet with a ConfigMap of its name');
  const spec = set.spec as { replicas: number; template: PodTemplate; serviceName: string };
  const jobs = objects
    .filter(({ kind }) => kind === 'Job')
    .flatMap((job) => {
      const hooks = job.metadata.annotations?.['helm.sh/hook']?.split(',') ?? [];
      const container = (job.spec as { template: PodTemplate }).template.spec.containers[0];
      return hooks.map((hook) => [hook, container as Container] as const);
    });
  return { ...spec, name: set.metadata.name, files, jobs: new Map(jobs) };
}
