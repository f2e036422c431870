/**
 * Scenarios for kafka-topics.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '@jackdaw/testing';
import { noCluster, oneBroker, type Scenario } from '../scenario.ts';
import { adminTool, threeBrokers, withoutTopicIds } from './admin-tool.ts';

const manyConfigs = `
cleanup.policy=compact,delete compression.type=lz4 delete.retention.ms=1000 file.delete.delay.ms=1000 flush.messages=1
flush.ms=1000 index.interval.bytes=8192 max.compaction.lag.ms=100000 max.message.bytes=64000 message.timestamp.type=LogAppendTime
min.cleanable.dirty.ratio=0.1 min.compaction.lag.ms=10 min.insync.replicas=1 preallocate=false retention.bytes=100000000
retention.ms=3600000 segment.bytes=1048576 segment.index.bytes=1048576 segment.jitter.ms=5 segment.ms=600000
unclean.leader.election.enable=true local.retention.ms=-2 local.retention.bytes=-2 remote.storage.enable=false
message.timestamp.after.max.ms=1000 message.timestamp.before.max.ms=1000
`
  .trim()
  .split(/\s+/);

export const topicScenarios: readonly Scenario[] = [
  {
    name: 'topics: create, list, describe, alter and delete',
    cluster: oneBroker,
    run: async (side) => {
      const { read, write } = adminTool(side, 'kafka-topics', withoutTopicIds);
      await read('--list');
      await read('--describe');
      await write('--create --topic first');
      const { stdout } = await read('--describe --topic first');
      const id = /TopicId: (\S+)/.exec(stdout)?.[1] ?? '';
      await read(['--describe', `--topic-id=${id}`]);
      await read(['--describe', `--topic-id=${id}`, '--topic', 'other', '--if-exists']);
      await read('--create --topic first');
      await read('--create --if-not-exists --topic first --partitions 3 --replication-factor 1');
      await write('--create --if-not-exists --topic my_topic_name --partitions 20 --replication-factor 1');
      await read('--create --if-not-exists --topic my_topic_name');
      await write(
        '--create --topic my-topic --partitions 1 --replication-factor 1 ' +
          '--config max.message.bytes=64000 --config flush.messages=1',
      );
      await write(['--create', '--topic=orders.v1', '--partitions=2', ...manyConfigs.flatMap((pair) => ['--config', pair])]);
      await write(['--create', '--topic', 'payments', '--config', 'retention.ms = -1']);
      await read('--list');
      await read('--list --exclude-internal');
      await read('--list --topic my.*');
      await read(['--list', '--topic', '"first, payments"']);
      await read('--list --topic nothing');
      await read('--describe');
      await read('--describe --exclude-internal');
      await read('--describe --topic first|payments');
      await read('--desc --topics-with-overrides');
      await read('--describe --topics-with-overrides');
      await write('--alter --topic my_topic_name --partitions 40');
      await write('--alter --topic first,payments --partitions 2');
      await read('--describe --topic my_topic_name,first,payments');
      await write('--delete --topic my_topic_name');
      await write('--delete --topic my-topic|orders.*|first|payments');
      await read('--list');
    },
  },
  {
    name: 'topics: errors',
    cluster: oneBroker,
    run: async (side) => {
      const { read, write } = adminTool(side, 'kafka-topics', withoutTopicIds);
      await write('--create --topic taken.name --partitions 2');
      const commandLines = [
        '--create --topic my_topic_name --partitions 20 --replication-factor 3 --config x=y',
        '--create --topic bad --replication-factor 3',
        '--create --topic bad --replication-factor 0',
        '--create --topic bad --partitions 0',
        '--create --topic bad --config retention.ms',
        '--create --topic bad --config retention.ms=soon',
        '--create --topic bad --config cleanup.policy=shred',
        '--create --topic bad --config min.insync.replicas=0',
        '--create --topic bad --replica-assignment 1:1',
        '--create --topic bad --replica-assignment 1,1:2',
        '--create --topic bad --replica-assignment 7',
        '--create --topic b@d',
        '--create --topic taken_name',
        '--alter --topic taken.name --partitions 2',
        '--alter --topic taken.name --partitions 1',
        '--alter --topic absent --partitions 2',
        '--alter --topic absent --partitions 2 --if-exists',
        '--describe --topic absent',
        '--describe --topic absent --if-exists',
        '--describe --topic-id AAAAAAAAQACAAAAAAAAAAg',
        '--delete --topic absent',
        '--delete --topic absent --if-exists',
        '--list --topic *',
        '--topic taken.name',
        '--list --describe',
        '--create',
        '--create --topic bad --partitions 1 --replica-assignment 1',
        '--alter --topic taken.name',
        '--alter --topic taken.name --partitions 3 --config retention.ms=1',
        '--list --partitions 1',
        '--describe --if-exists',
        '--delete --topic taken.name --if-not-exists',
        '--list --zookeeper localhost:2181',
      ];
      for (const commandLine of commandLines) await read(commandLine);
      await write('--delete --topic taken.name');
    },
  },
  {
    name: 'topics: addresses and client properties',
    cluster: oneBroker,
    run: async ({ bootstrap, directory, compare }) => {
      const [unusedPort] = await freePorts(1);
      const file = join(directory, 'client.properties');
      writeFileSync(file, 'security.protocol=PLAINTEXT\nclient.id=init\nrequest.timeout.ms=20000\n');
      const list = ['--list', '--topic', 'absent', '--bootstrap-server'];
      await compare('kafka-topics', [...list, `PLAINTEXT://${bootstrap}`]);
      await compare('kafka-topics', [...list, `127.0.0.1:${unusedPort},${bootstrap}`]);
      await compare('kafka-topics', [...list, bootstrap, '--command-config', file]);
      await compare('kafka-topics', [...list, bootstrap, '--command-config', join(directory, 'absent.properties')]);
      await compare('kafka-topics', ['--list']);
    },
  },
  {
    name: 'topics: no broker',
    cluster: noCluster,
    run: async ({ directory, compare }) => {
      const [unusedPort] = await freePorts(1);
      const file = join(directory, 'client.properties');
      writeFileSync(file, 'default.api.timeout.ms=1000\nrequest.timeout.ms=1000\n');
      const connection = ['--bootstrap-server', `127.0.0.1:${unusedPort}`, '--command-config', file];
      await compare('kafka-topics', [...connection, '--list']);
      await compare('kafka-topics', [...connection, '--create', '--topic', 'orders']);
    },
  },
  {
    name: 'topics: replica assignments',
    cluster: threeBrokers,
    run: async (side) => {
      const { read, write } = adminTool(side, 'kafka-topics', withoutTopicIds);
      await write('--create --topic assigned --replica-assignment 1:2,2:3 --config min.insync.replicas=2');
      await write(['--alter', '--topic', 'assigned', '--partitions', '3', '--replica-assignment', '1:2, 2:3, 3:1']);
      await read('--alter --topic assigned --partitions 5 --replica-assignment 1:2,2:3,3:1,1:3');
      await write('--create --topic single --replica-assignment 3');
      await read('--describe --topic assigned');
      await read('--describe --under-replicated-partitions');
      await read('--describe --at-min-isr-partitions');
    },
  },
];
