/**
 * Runs scenarios on one side, and records what the scripts print.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { jackdawBin } from '@jackdaw/harness';
import { clusterId } from '../kafka-node.ts';
import { startJackdaw, startKafkaBrokers, type RunningSide } from '../responses/clusters.ts';
import { KafkaTools } from './kafka-tools.ts';
import type { ClusterShape, Outcome, RunScript, Scenario, ScriptName, ScriptSide } from './scenario.ts';

export interface Invocation extends Outcome {
  readonly script: ScriptName;
  readonly commandLine: string;
  readonly differsBecause: string | undefined;
}

export interface ScenarioRecord {
  readonly invocations: readonly Invocation[];
  /** Why the scenario ended early, or null. */
  readonly failure: string | null;
}

/** The records by scenario name. */
export type Records = Record<string, ScenarioRecord>;

interface Cluster {
  readonly clusterId: string;
  readonly ports: readonly number[];
}

interface Product {
  readonly title: ScriptSide['title'];
  readonly start: (running: RunningSide[], shape: ClusterShape) => Promise<Cluster>;
  readonly runScript: RunScript;
}

const scriptTimeoutMs = 120_000;

/** The clusters are in `running` while they run, so that the caller can stop them on a signal. */
export async function runOnKafka(scenarios: readonly Scenario[], running: RunningSide[]): Promise<Records> {
  const tools = new KafkaTools();
  try {
    return await runScenarios(scenarios, running, {
      title: 'Kafka',
      start: async (list, { settings, brokerIds }) => ({
        clusterId,
        ...(await startKafkaBrokers(list, settings, [], brokerIds)),
      }),
      runScript: (script, args, input) => tools.run(script, args, input),
    });
  } finally {
    tools.close();
  }
}

export function runOnJackdaw(scenarios: readonly Scenario[], running: RunningSide[]): Promise<Records> {
  return runScenarios(scenarios, running, {
    title: 'Jackdaw',
    start: (list, { settings, brokerIds }) => startJackdaw(list, settings, brokerIds),
    runScript: runOurScript,
  });
}

async function runScenarios(scenarios: readonly Scenario[], running: RunningSide[], product: Product): Promise<Records> {
  const records: Records = {};
  for (const shape of new Set(scenarios.map(({ cluster }) => cluster))) {
    const cluster = shape.brokerIds.length === 0 ? { clusterId: '', ports: [] } : await product.start(running, shape);
    for (const scenario of scenarios.filter((one) => one.cluster === shape)) {
      console.log(`${product.title}: ${scenario.name}`);
      records[scenario.name] = await runScenario(scenario, cluster, product, running);
    }
    await Promise.all(running.splice(0).map(({ stop }) => stop()));
  }
  return records;
}

async function runScenario(
  scenario: Scenario,
  cluster: Cluster,
  { title, runScript }: Product,
  running: readonly RunningSide[],
): Promise<ScenarioRecord> {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-scripts-'));
  const addresses = cluster.ports.map((port) => `127.0.0.1:${port}`);
  const invocations: Invocation[] = [];
  const side: ScriptSide = {
    title,
    bootstrap: addresses[0] ?? '',
    addresses,
    directory,
    stopBroker: async (brokerId) => running[0]?.stopBroker(brokerId),
    run: (script, args, { input = '' } = {}) => runScript(script, args, input),
    compare: async (script, args, { input = '', normalize = (stdout: string) => stdout, differsBecause } = {}) => {
      const outcome = await runScript(script, args, input);
      invocations.push({
        ...outcome,
        script,
        differsBecause,
        commandLine: withPlaceholders([script, ...args].join(' '), cluster, directory),
        stdout: normalize(withPlaceholders(outcome.stdout, cluster, directory)),
      });
      return outcome;
    },
  };
  try {
    await scenario.run(side);
    return { invocations, failure: null };
  } catch (error) {
    return { invocations, failure: String(error) };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Replaces the values that differ between runs. A port's placeholder has the port's width, so that tables stay aligned. */
function withPlaceholders(text: string, cluster: Cluster, directory: string): string {
  let result = text.replaceAll(directory, 'DIRECTORY');
  if (cluster.clusterId !== '') result = result.replaceAll(cluster.clusterId, 'CLUSTER_ID');
  for (const [index, port] of cluster.ports.entries())
    result = result.replaceAll(new RegExp(`\\b${port}\\b`, 'g'), `PORT${index + 1}`);
  return result;
}

function runOurScript(script: ScriptName, args: readonly string[], input: string): Promise<Outcome> {
  return new Promise((resolve) => {
    const argv = [jackdawBin, 'scripts', 'run', script, ...args];
    const child = execFile(
      process.execPath,
      argv,
      { timeout: scriptTimeoutMs, killSignal: 'SIGKILL' },
      (_error, stdout, stderr) => resolve({ code: child.exitCode ?? -1, stdout, stderr }),
    );
    // A script that rejects its arguments exits without reading its input.
    child.stdin?.on('error', () => undefined).end(input);
  });
}
