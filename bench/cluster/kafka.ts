/**
 * Apache Kafka as the baseline for comparison (the "peer"). Its brokers are started in the same way as in test/peer.
 */
import { spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { adopt } from '@jackdaw/harness';
import { installJava, kafkaVersion } from '../../test/peer/java.ts';
import { kafkaBrokerArguments, kafkaFormatArguments, kafkaProperties } from '../../test/peer/kafka-node.ts';
import { BenchError } from '../run/bench-error.ts';
import { nodeSettings, type NodePlan, type Side } from './side.ts';

export const kafka: Side = {
  id: 'kafka',
  title: `Kafka ${kafkaVersion}`,
  isPeer: true,
  syncs: 'no record before it is acknowledged, as Kafka ships (log.flush.interval.messages is not set); the metadata log',
  startTimeoutMs: 180_000,
  install: () => {
    installJava();
    return Promise.resolve();
  },
  async format(node, plan) {
    mkdirSync(node.dataDir, { recursive: true });
    writeFileSync(propertiesFile(node), kafkaProperties(plan.nodes.length, nodeSettings(node, plan)));
    await runFormat(kafkaFormatArguments(propertiesFile(node)));
  },
  command: (node) => ({ file: 'java', args: kafkaBrokerArguments(propertiesFile(node)), hasProbe: false }),
};

/** Kafka configured to fsync every batch, which makes it as durable as Jackdaw's default mode. */
export const kafkaFsync: Side = {
  ...kafka,
  id: 'kafka-fsync',
  title: `Kafka ${kafkaVersion}, fsync`,
  syncs: 'every batch by every in-sync replica before it is acknowledged (log.flush.interval.messages=1); the metadata log',
  format: (node, plan) => kafka.format(node, { ...plan, settings: ['log.flush.interval.messages=1', ...plan.settings] }),
};

function propertiesFile({ directory }: NodePlan): string {
  return join(directory, 'server.properties');
}

function runFormat(args: readonly string[]): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = adopt(spawn('java', args, { stdio: ['ignore', 'pipe', 'pipe'] }));
    let output = '';
    child.stdout?.on('data', (chunk: Buffer) => (output += chunk.toString()));
    child.stderr?.on('data', (chunk: Buffer) => (output += chunk.toString()));
    child.on('error', reject);
    child.on('close', (code) => {
      if (code === 0) resolve();
      else reject(new BenchError(`Kafka's storage tool ended with ${code}: ${output.trim().slice(-500)}`));
    });
  });
}
