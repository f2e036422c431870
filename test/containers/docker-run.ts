/**
 * Checks the image with `docker run`: Kafka's quick start, a volume with Kafka's data, and the ways to run release 0.4.0's image.
 */
import assert from 'node:assert/strict';
import { chmodSync, cpSync } from 'node:fs';
import { makeDirectory, removeDirectory, until } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { startKafkaBrokers, type RunningSide } from '../peer/responses/clusters.ts';
import { docker, succeed, tryDocker, withContainer, type ImageCheck } from './docker.ts';
import { expectRecords, writeRecord } from './records.ts';

/** The commands of steps 2 to 5, with a pipe instead of a terminal, and a limit instead of Ctrl-C. */
const quickStart = `set -e
cd /opt/kafka
KAFKA_CLUSTER_ID="$(bin/kafka-storage.sh random-uuid)"
bin/kafka-storage.sh format --standalone -t $KAFKA_CLUSTER_ID -c config/server.properties
bin/kafka-server-start.sh config/server.properties >/dev/null &
bin/kafka-topics.sh --create --topic quickstart-events --bootstrap-server localhost:9092
bin/kafka-topics.sh --describe --topic quickstart-events --bootstrap-server localhost:9092
printf 'one\\ntwo\\n' | bin/kafka-console-producer.sh --topic quickstart-events --bootstrap-server localhost:9092
bin/kafka-console-consumer.sh --topic quickstart-events --from-beginning --bootstrap-server localhost:9092 --max-messages 2
bin/kafka-server-stop.sh
wait $!`;

export const dockerRunChecks: readonly ImageCheck[] = [
  {
    name: "docker run: Kafka's quick start",
    run: async (image) => {
      const output = await docker('run', '--rm', image, 'bash', '-c', quickStart);
      assert.match(output, /^Created topic quickstart-events\.\nTopic: quickstart-events\t.*\n.*Leader: 1.*\none\ntwo$/m);
    },
  },
  {
    name: 'docker run: a container without config accepts clients from outside',
    run: (image) =>
      withContainer([image], async (id) => {
        const host = await docker('inspect', '-f', '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}', id);
        const versions = await docker('exec', id, 'kafka-broker-api-versions', '--bootstrap-server', `${host}:9092`);
        assert.match(versions, /^localhost:9092 \(id: 1 /);
      }),
  },
  {
    name: 'docker run: a container that only runs a command is healthy',
    run: (image) => withContainer(['--health-interval=200ms', image, 'sleep', 'infinity'], whenHealthy),
  },
  { name: "docker run: other images' entry points, variables and health check tools", run: checkOtherImages },
  {
    name: "docker run: a command for Strimzi's image finds bin and config",
    run: async (image) => {
      await docker('run', '--rm', image, 'ls', 'bin/kafka-topics.sh', 'config/server.properties');
    },
  },
  { name: "docker run: the volumes of files for Apache's image", run: checkApacheVolumes },
  { name: "docker run: a volume with Kafka's data is rejected and unchanged", run: checkKafkaVolume },
  { name: "docker run: options go to the broker, and the image's volume keeps its data", run: checkExistingData },
];

async function whenHealthy(id: string): Promise<void> {
  const isHealthy = async (): Promise<boolean> => (await docker('inspect', '-f', '{{.State.Health.Status}}', id)) === 'healthy';
  await until('the container is healthy', isHealthy, { timeoutMs: 120_000, intervalMs: 200 });
}

async function checkOtherImages(image: string): Promise<void> {
  const variables = [
    'KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181',
    'KAFKA_CREATE_TOPICS=orders:2:1',
    'HOSTNAME_COMMAND=echo 127.0.0.2',
    'BROKER_ID_COMMAND=echo 7',
  ].flatMap((variable) => ['-e', variable]);
  const options = ['--network=none', '--health-interval=1s', '-v', '/kafka', '--entrypoint=/__cacert_entrypoint.sh'];
  await withContainer([...options, ...variables, image, '/entrypoint.sh', '/run.sh'], async (id) => {
    await whenHealthy(id);
    const run = (command: string): Promise<string> => docker('exec', id, 'sh', '-c', command);
    await run('ls /kafka/data/orders-1 && curl -f 127.0.0.1:9644/health/ready && ps -p 1 && netstat -ltn | grep :9092');
    assert.match(await run('kafka-broker-api-versions --bootstrap-server localhost:9092'), /^127\.0\.0\.2:9092 \(id: 7 /);
  });
  const config = '/opt/kafka_2.13-2.8.1/config';
  const start = `echo num.partitions=many >${config}/server.properties && timeout 60 start-kafka.sh`;
  await assert.rejects(docker('run', '--rm', '--user=root', '-v', config, image, 'sh', '-c', start), /num\.partitions.*\(from /);
  const failing = docker('run', '--rm', '-e', 'HOSTNAME_COMMAND=false', image, 'start-kafka.sh');
  await assert.rejects(failing, /write the value into KAFKA_ADVERTISED_HOST_NAME/);
}

async function checkApacheVolumes(image: string): Promise<void> {
  const expectDataIn = (directory: string, volume: string): Promise<void> =>
    withContainer(['--health-interval=1s', '-v', volume, image], async (id) => {
      await whenHealthy(id);
      await docker('exec', id, 'test', '-f', `${directory}/meta.properties`);
    });
  await expectDataIn('/tmp/kraft-combined-logs', '/tmp/kraft-combined-logs');
  const unwritable = makeDirectory('unwritable');
  try {
    chmodSync(unwritable, 0o555);
    await expectDataIn('/var/lib/jackdaw', `${unwritable}:/var/lib/kafka/data`);
  } finally {
    removeDirectory(unwritable);
  }
}

async function checkKafkaVolume(image: string): Promise<void> {
  const volume = makeDirectory('kafka-volume');
  const running: RunningSide[] = [];
  try {
    const kafka = await startKafkaBrokers(running, { 'auto.create.topics.enable': 'true' }, [], [1]);
    await writeRecord(`127.0.0.1:${kafka.ports[0]}`, 'orders', 'in Kafka');
    await kafka.stopBroker(1);
    cpSync(kafka.logDirs[0] ?? '', volume, { recursive: true });
    chmodSync(volume, 0o777);
    const listing = (): Promise<string> => succeed('find', [volume, '-printf', '%p %s %T@ %C@\n']);
    const before = await listing();
    const formatFirst = ['bash', '-c', 'kafka-storage format -g -t other -c /etc/kafka/kafka.properties'];
    for (const [path, command] of [
      ['/var/lib/kafka/data', []],
      ['/var/lib/kafka/data', formatFirst],
      ['/bitnami/kafka/data', []],
      ['/var/lib/jackdaw', []],
    ] as const) {
      const { code, errors } = await tryDocker('run', '--rm', '--user', 'root', '-v', `${volume}:${path}`, image, ...command);
      assert.equal(code, 1, errors);
      assert.match(errors, /KAFKA_DATA: \S+ holds the data of Apache Kafka.*\n.*docs\/operate\/migration\.md/);
    }
    assert.equal(await listing(), before);
  } finally {
    await Promise.all(running.map(({ stop }) => stop()));
    removeDirectory(volume);
  }
}

async function checkExistingData(image: string): Promise<void> {
  const [port] = await freePorts(1);
  const [volume, address] = [`jackdaw-data-${process.pid}`, `localhost:${port}`];
  const options = ['--read-only', '-p', `127.0.0.1:${port}:${port}`, '-v', `${volume}:/var/lib/jackdaw`];
  const brokerOptions = ['--advertised-listeners', `PLAINTEXT://${address}`];
  try {
    await withContainer([...options, '-e', 'KAFKA_LOG_DIRS=/tmp/logs', image, ...brokerOptions], async (id) => {
      await writeRecord(address, 'orders', 'kept');
      await docker('stop', id);
      assert.equal(await docker('wait', id), '0');
    });
    await withContainer([...options, '-v', '/var/lib/kafka/data', image, ...brokerOptions], () =>
      expectRecords(address, 'orders', ['kept']),
    );
  } finally {
    await docker('volume', 'rm', volume);
  }
}
