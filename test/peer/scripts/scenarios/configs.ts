/**
 * Scenarios for kafka-configs.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sortLines } from '../record-tools.ts';
import { oneBroker, type Scenario } from '../scenario.ts';
import { adminTool, threeBrokers } from './admin-tool.ts';

const quotas = '--alter --add-config producer_byte_rate=1024,consumer_byte_rate=2048,request_percentage=200';
const configLine = /^ {2}([^=]+)=.*\n/gm;

export const configScenarios: readonly Scenario[] = [
  {
    name: 'configs: topics',
    cluster: oneBroker,
    run: async (side) => {
      const { read, write } = adminTool(side, 'kafka-configs');
      const topics = adminTool(side, 'kafka-topics');
      for (const name of ['tuned', 'plain', 'dlq.jobs']) await topics.write(`--create --topic ${name}`);
      const tuned = '--entity-type topics --entity-name tuned';
      await read(`${tuned} --describe`);
      await write(`${tuned} --alter --add-config max.message.bytes=128000`);
      await write('--topic tuned --alter --add-config cleanup.policy=[compact,delete],retention.ms=1000,segment.bytes=1048576');
      await read(`${tuned} --describe`);
      await read(`${tuned} --describe --all`, withoutConfigs(/^max\.decompressed\./));
      const file = join(side.directory, 'topic.properties');
      writeFileSync(file, '# Comment\nretention.bytes = 5000000\ncleanup.policy=delete,compact\n');
      await write(['--topic', 'tuned', '--alter', '--add-config-file', file, '--delete-config', 'retention.ms, segment.bytes']);
      await write(`${tuned} --alter --delete-config max.message.bytes`);
      await read(`${tuned} --alter --delete-config max.message.bytes`);
      await write('--alter --add-config errors.deadletterqueue.group.enable=true --entity-type topics --entity-name dlq.jobs');
      await write('--alter --topic plain --add-config remote.storage.enable=false,remote.log.delete.on.disable=true');
      await read('--describe --entity-type topics');
      await read('--describe --topic absent');
      await read('--describe --topic absent --all');
      await read('--describe --topic b@d');
      await read('--alter --topic absent --add-config retention.ms=1');
      await read(`${tuned} --alter --add-config x=y`);
      await read(`${tuned} --alter --delete-config x`);
      await read(`${tuned} --alter --add-config retention.ms=soon`);
      await topics.write('--delete --topic tuned,plain,dlq.jobs');
    },
  },
  {
    name: 'configs: brokers',
    cluster: threeBrokers,
    run: async (side) => {
      const { read, write } = adminTool(side, 'kafka-configs');
      const broker = '--entity-type brokers --entity-name 2';
      const defaults = '--entity-type brokers --entity-default';
      await read(`${defaults} --describe`);
      await write(`${broker} --alter --add-config log.cleaner.threads=2`);
      await read(`${broker} --describe`);
      await write(`${defaults} --alter --add-config log.cleaner.threads=2,log.retention.ms=3600000`);
      await write('--broker 1 --alter --add-config leader.replication.throttled.rate=1000000,message.max.bytes=2000000');
      await read('--describe --entity-type brokers');
      await read('--describe --broker-defaults --all');
      await read(
        '--describe --broker 1 --all',
        onlyConfigs('log.retention.ms', 'message.max.bytes', 'broker.rack', 'num.partitions'),
      );
      await write(`${broker} --alter --delete-config log.cleaner.threads`);
      await write(`${defaults} --alter --add-config errors.deadletterqueue.auto.create.topics.enable=true`);
      await write(`${defaults} --alter --add-config errors.deadletterqueue.topic.name.prefix=com.mycompany.dlq.`);
      await write('--broker-defaults --alter --delete-config log.cleaner.threads,log.retention.ms');
      await read('--describe --broker-defaults');
      await write(`${broker} --alter --add-config cordoned.log.dirs=*`);
      await read(`${broker} --describe`);
      await write(`${broker} --alter --delete-config cordoned.log.dirs`);
      await read(`${broker} --alter --add-config cordoned.log.dirs=/data/dir1`);
      const noVerification = `${broker} --alter --add-config listener.name.internal.ssl.endpoint.identification.algorithm=`;
      await side.compare('kafka-configs', [...noVerification.split(' '), '--bootstrap-server', side.bootstrap], {
        differsBecause: 'host name verification cannot be turned off without a restart',
      });
      await read(`${broker} --alter --add-config node.id=5`);
      await read('--describe --broker 9');
      await write('--broker 1 --alter --delete-config leader.replication.throttled.rate,message.max.bytes');
      await read('--describe --broker two');
    },
  },
  {
    name: 'configs: broker loggers',
    cluster: oneBroker,
    run: async (side) => {
      const { read, write } = adminTool(side, 'kafka-configs');
      await read('--describe --broker-logger 9');
      await write('--broker-logger 1 --alter --add-config root=WARN');
      await read('--describe --entity-type broker-loggers --entity-name 1', onlyConfigs('root'));
      await read('--broker-logger 1 --alter --add-config no.such.logger=DEBUG');
      await read('--broker-logger 1 --alter --add-config root=LOUD');
      await read('--describe --entity-type broker-loggers');
    },
  },
  {
    name: 'configs: quotas',
    cluster: oneBroker,
    run: async (side) => {
      const { read, write } = adminTool(side, 'kafka-configs');
      const entities = [
        '--entity-type users --entity-name user1 --entity-type clients --entity-name clientA',
        '--entity-type users --entity-name user1 --entity-type clients --entity-default',
        '--entity-type users --entity-name user1',
        '--entity-type clients --entity-name clientA',
        '--entity-type users --entity-default',
        '--entity-type clients --entity-default',
        '--user user2 --client clientB',
        '--user-defaults --client clientB',
      ];
      for (const entity of entities) {
        await write(`${quotas} ${entity}`);
        await read(`--describe ${entity}`);
      }
      await write('--alter --user user3 --add-config controller_mutation_rate=0.5,producer_byte_rate=104857600');
      await read('--describe --entity-type users');
      await read('--describe --entity-type clients');
      await read('--describe --entity-type users --entity-type clients');
      await read('--describe --entity-type users --entity-name user1 --entity-type clients', sortLines);
      await read('--describe --user nobody');
      await write('--alter --user user3 --delete-config controller_mutation_rate --add-config consumer_byte_rate=5');
      await read('--describe --user user3');
      await read('--alter --user user3 --delete-config request_percentage');
      await read('--alter --user user3 --add-config producer_byte_rate=fast');
      await read('--alter --user user3 --add-config retention.ms=1');
      await read('--alter --client clientA --add-config producer_byte_rate=-1');
      await write('--alter --entity-type ips --entity-name 198.51.100.1 --add-config connection_creation_rate=10');
      await write('--alter --ip-defaults --add-config connection_creation_rate=1000');
      await read('--describe --entity-type ips');
      await read('--describe --ip 198.51.100.1');
      await read('--alter --ip 198.51.100.1 --add-config producer_byte_rate=1');
      // The default quotas would throttle the later scenarios.
      await write('--alter --ip-defaults --delete-config connection_creation_rate');
      for (const entity of entities)
        await write(`--alter --delete-config producer_byte_rate,consumer_byte_rate,request_percentage ${entity}`);
      await read('--describe --entity-type users');
    },
  },
  {
    name: 'configs: SCRAM credentials',
    cluster: oneBroker,
    run: async (side) => {
      const { read, write } = adminTool(side, 'kafka-configs');
      const alice = '--entity-type users --entity-name alice';
      await write(`--alter --add-config SCRAM-SHA-256=[iterations=8192,password=alice-secret] ${alice}`);
      await write('--alter --add-config SCRAM-SHA-512=[password=a=b,c] --user bob');
      await write('--alter --add-config producer_byte_rate=1024 --user bob');
      await read(`--describe ${alice}`);
      await read('--describe --entity-type users');
      await read(`--alter --delete-config SCRAM-SHA-512 ${alice}`);
      await write(`--alter --delete-config SCRAM-SHA-256 ${alice}`);
      await read(`--describe ${alice}`);
      await read(`--alter --add-config SCRAM-SHA-256=[iterations=100,password=x] ${alice}`);
      await read(`--alter --add-config SCRAM-SHA-256=[secret] ${alice}`);
      await read(`--alter --add-config SCRAM-SHA-256=[password=x],producer_byte_rate=1 ${alice}`);
      await read('--alter --add-config SCRAM-SHA-256=[password=x] --user-defaults');
      await read('--alter --add-config SCRAM-SHA-256=[password=x] --client app');
    },
  },
  {
    name: 'configs: groups and client metrics',
    cluster: oneBroker,
    run: async (side) => {
      const { read, write } = adminTool(side, 'kafka-configs');
      await read('--describe --group wordcount');
      await write('--alter --entity-type groups --entity-name wordcount --add-config streams.num.standby.replicas=1');
      await write('--alter --group my-share-group --add-config errors.deadletterqueue.topic.name=dlq.jobs');
      await write('--alter --group my-share-group --add-config errors.deadletterqueue.copy.record.enable=true');
      await write(
        '--alter --group my-share-group --add-config share.auto.offset.reset=earliest,share.record.lock.duration.ms=20000',
      );
      await read('--describe --group wordcount');
      await read('--describe --entity-type groups');
      const sharedConfigs = withoutConfigs(/^share\.(delivery\.(order|paused|rate\.)|release\.)|^consumer.*offload/);
      // Unlike Kafka's, our share groups read only committed records by default.
      await read('--describe --group wordcount --all', (stdout) =>
        sharedConfigs(stdout).replaceAll(
          `share.isolation.level=${side.title === 'Kafka' ? 'read_uncommitted' : 'read_committed'}`,
          'share.isolation.level=DEFAULT',
        ),
      );
      await read('--describe --client-metrics producers');
      await write('--alter --client-metrics producers --add-config metrics=[org.apache.kafka.producer.,app.],interval.ms=5000');
      await read('--describe --entity-type client-metrics');
      await read('--describe --client-metrics producers --all');
      await write('--alter --client-metrics producers --delete-config metrics,interval.ms');
      await read('--describe --entity-type client-metrics');
    },
  },
  {
    name: 'configs: usage errors',
    cluster: oneBroker,
    run: async (side) => {
      const commandLines = [
        '--entity-type topics',
        '--describe',
        '--describe --entity-type queues',
        '--describe --entity-type topics --entity-default',
        '--describe --entity-type topics --entity-type users',
        '--describe --entity-type topics --topic orders',
        '--describe --topic orders --add-config a=b',
        '--alter --entity-type topics --add-config a=b',
        '--alter --entity-type users --entity-name a --entity-type clients --add-config producer_byte_rate=1',
        '--alter --topic orders',
        '--alter --topic orders --add-config cleanup.policy=compact,delete',
        '--alter --topic orders --add-config a/b=c',
      ];
      for (const commandLine of commandLines) await adminTool(side, 'kafka-configs').read(commandLine);
    },
  },
];

/** Keeps the heading and the named configs. */
function onlyConfigs(...names: string[]): (stdout: string) => string {
  return (stdout) => stdout.replaceAll(configLine, (line, name: string) => (names.includes(name) ? line : ''));
}

/** Drops the configs that only Jackdaw has, or whose value depends on the broker. */
function withoutConfigs(names: RegExp): (stdout: string) => string {
  return (stdout) => stdout.replaceAll(configLine, (line, name: string) => (names.test(name) ? '' : line));
}
