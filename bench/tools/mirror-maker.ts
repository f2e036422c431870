/**
 * Runs MirrorMaker 2 as a separate process, like connect-mirror-maker.sh. It is tuned for low CPU usage: one direction, one
 * task, and batches as large as the source's.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeDirectory } from '@jackdaw/harness';
import { performanceFlags } from '../../test/peer/java.ts';
import { BrokerProcess } from '../cluster/broker-process.ts';

export interface MirrorMakerPlan {
  /** The directory of MirrorMaker's jars, as returned by `connectLibraries`. */
  readonly libraries: string;
  readonly source: string;
  readonly target: string;
  readonly topic: string;
  readonly batchBytes: number;
}

export function startMirrorMaker({ libraries, source, target, topic, batchBytes }: MirrorMakerPlan): BrokerProcess {
  const directory = makeDirectory('bench');
  const properties = [
    'clusters=source,target',
    `source.bootstrap.servers=${source}`,
    `target.bootstrap.servers=${target}`,
    'source->target.enabled=true',
    `source->target.topics=${topic}`,
    `source->target.producer.override.batch.size=${batchBytes}`,
    'source->target.producer.override.linger.ms=5',
    'replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy',
    'replication.factor=3',
    'tasks.max=1',
    // With heartbeats enabled, MirrorMaker runs a second worker for the reverse direction.
    'emit.heartbeats.enabled=false',
    'offset-syncs.topic.location=target',
    'offset.storage.partitions=1',
    'status.storage.partitions=1',
    'plugin.discovery=service_load',
  ];
  const file = join(directory, 'mirror.properties');
  writeFileSync(file, `${properties.join('\n')}\n`);
  const main = ['-cp', join(libraries, '*'), 'org.apache.kafka.connect.mirror.MirrorMaker', file];
  const command = { file: 'java', args: ['-Xms256M', '-Xmx2G', ...performanceFlags, ...main], hasProbe: false };
  const worker = new BrokerProcess(0, join(directory, 'output.log'), command);
  worker.start();
  return worker;
}
