/** Injects faults into real brokers, and checks that the CLI, the console, /health/settled and the metric agree. */
import assert from 'node:assert/strict';
import { connect, type Socket } from 'node:net';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { apis, Cluster, Producer, type HealthFinding } from '@jackdaw/client';
import { brokerCommand, makeDirectory, retryUntil, TestProcess } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { minIsrByTopic } from '../src/min-isr.ts';
import { jackdaw } from './jackdaw-process.ts';

interface Fault {
  readonly name: string;
  readonly kind: string;
  /** What every surface says. */
  readonly text: RegExp;
  readonly isHealthy: boolean;
  readonly isSettled: boolean;
  readonly doctorCode: number;
  /** A request that a client repeats meanwhile. */
  readonly request?: () => Promise<unknown>;
  readonly inject: () => Promise<unknown>;
  readonly cure: () => Promise<unknown>;
}

/** Nodes 1 and 2 are brokers and voters, 3 is only a broker, and 4 is only a voter. */
const nodeIds = [1, 2, 3, 4];
const ports = await freePorts(3 * nodeIds.length);
const address = (id: number, use: 'client' | 'rpc' | 'admin'): string =>
  `127.0.0.1:${ports[3 * (id - 1) + ['client', 'rpc', 'admin'].indexOf(use)]}`;
const directories = nodeIds.map(() => makeDirectory('surfaces'));
const processes = new Map<number, TestProcess>();
const waiting = { timeoutMs: 120_000 };
const secretTopic = 'payroll';
const leaked: Socket[] = [];
let cluster: Cluster;

function start(id: number, ...more: string[]): void {
  const settings = [
    `node.id=${id}`,
    `process.roles=${['broker,controller', 'broker,controller', 'broker', 'controller'][id - 1]}`,
    `listeners=${id === 4 ? '' : `PLAINTEXT://${address(id, 'client')},`}CONTROLLER://${address(id, 'rpc')}`,
    `controller.quorum.voters=${[1, 2, 4].map((voter) => `${voter}@${address(voter, 'rpc')}`).join(',')}`,
    `log.dirs=${directories[id - 1]}`,
    `admin.port=${address(id, 'admin').split(':')[1]}`,
    'offsets.topic.num.partitions=3',
    'jackdaw.sideline.probation.ms=1000',
    ...more,
  ];
  processes.set(id, new TestProcess(brokerCommand({ args: settings.flatMap((setting) => ['--set', setting]) })));
}

const stop = async (id: number, signal: NodeJS.Signals = 'SIGKILL'): Promise<unknown> => processes.get(id)?.stop(signal);
const restart = (id: number, ...more: string[]): Promise<void> => stop(id, 'SIGTERM').then(() => start(id, ...more));
const run = (line: string) => jackdaw([...line.split(' '), '-b', address(1, 'client')]);
const get = (id: number, path: string): Promise<Response> => fetch(`http://${address(id, 'admin')}${path}`);

async function succeed(line: string): Promise<void> {
  const { code, stderr } = await run(line);
  assert.equal(code, 0, stderr);
}

async function write(partition: number): Promise<void> {
  const producer = new Producer(cluster);
  try {
    await producer.send({ topic: secretTopic, partition, value: 'x' });
  } finally {
    await producer.close();
  }
}

function leakConnection(): Socket {
  return connect(Number(address(3, 'client').split(':')[1]), '127.0.0.1').on('error', () => undefined);
}

async function readSurfaces() {
  const health = await run('cluster health --exit-code -o json --timeout 5s');
  const { findings } = JSON.parse(health.stdout) as { findings: HealthFinding[] };
  const overview = (await (await get(1, '/api/v1/overview')).json()) as { reasons: string[] };
  const settled = await get(1, '/health/settled');
  const pages = await Promise.all(
    nodeIds.map((id) =>
      get(id, '/metrics').then(
        (page) => page.text(),
        () => '',
      ),
    ),
  );
  return {
    findings,
    isHealthy: health.code === 0,
    reasons: overview.reasons,
    isSettled: settled.ok,
    settledText: await settled.text(),
    exported: pages.join('').match(/^jackdaw_health_finding\{.*/gm) ?? [],
  };
}

/** The machine that runs the test may itself be short of disk space. */
async function expectNoFindings(): Promise<true> {
  const { findings, reasons, isSettled, exported } = await readSurfaces();
  const all = [...findings.map(({ problem }) => problem), ...reasons, ...exported];
  assert.deepEqual([all.filter((text) => !/free disk space|low_disk/.test(text)), isSettled], [[], true]);
  return true;
}

before(async () => {
  for (const id of nodeIds) start(id);
  const options = { bootstrapServers: address(1, 'client'), deadlineMs: 2_000 };
  cluster = await retryUntil('a connection', () => Cluster.connect(options), waiting);
  await retryUntil(
    'a topic',
    () => succeed(`topic create ${secretTopic} --replica-assignment 1:2:3,3:1:2`).then(() => true),
    waiting,
  );
  await succeed(`topic config set ${secretTopic} min.insync.replicas=2`);
  await retryUntil('a healthy cluster', expectNoFindings, waiting);
});

after(async () => {
  for (const socket of leaked) socket.destroy();
  await cluster.close();
  await Promise.all(nodeIds.map((id) => stop(id)));
});

const faults: Fault[] = [
  {
    name: 'a dead dedicated controller',
    kind: 'voter_down',
    text: /controller 4 is down/i,
    isHealthy: false,
    isSettled: false,
    doctorCode: 0,
    inject: () => stop(4),
    cure: () => restart(4),
  },
  {
    name: 'a dead broker',
    kind: 'broker_down',
    text: /broker 3 is offline/i,
    isHealthy: false,
    isSettled: false,
    doctorCode: 0,
    inject: () => stop(3),
    cure: () => restart(3),
  },
  {
    name: 'no consumer group can form',
    kind: 'failing_requests',
    text: /requests on broker 1 have failed with COORDINATOR_NOT_AVAILABLE .* __consumer_offsets cannot be created/,
    isHealthy: false,
    isSettled: true,
    doctorCode: 1,
    request: () => cluster.callNode(1, apis.findCoordinator, { key: 'g', keyType: 0, coordinatorKeys: ['g'] }),
    inject: () => succeed('broker config set 3 cordoned.log.dirs=*'),
    cure: () => succeed('broker config unset 3 cordoned.log.dirs'),
  },
  {
    name: 'writes take longer than the threshold',
    kind: 'slow_requests',
    text: /writes on broker 1 have taken about \d+ ms/i,
    isHealthy: true,
    isSettled: true,
    doctorCode: 0,
    request: () => write(0),
    inject: async () => {
      await succeed('partition elect');
      await succeed('broker config set default jackdaw.health.slow.request.ms=1');
    },
    cure: () => succeed('broker config set default jackdaw.health.slow.request.ms=5000'),
  },
  {
    name: 'two brokers advertise one address',
    kind: 'failing_requests',
    text: /have failed with NOT_LEADER_OR_FOLLOWER .* brokers 1 and 3 advertise the same address/,
    isHealthy: false,
    isSettled: true,
    doctorCode: 1,
    request: () => write(1),
    inject: () => restart(3, `advertised.listeners=PLAINTEXT://${address(1, 'client')}`),
    cure: () => restart(3),
  },
  {
    name: 'a leak of connections',
    kind: 'failing_requests',
    text: /broker 3 rejects new connections: max.connections=5 reached/i,
    isHealthy: true,
    isSettled: true,
    doctorCode: 1,
    request: () => Promise.resolve(leaked.push(leakConnection())),
    inject: () => restart(3, 'max.connections=5'),
    cure: () => restart(3),
  },
  {
    name: 'a lost quorum',
    kind: 'no_controller',
    text: /no (active )?controller/,
    isHealthy: false,
    isSettled: false,
    doctorCode: 1,
    inject: () => Promise.all([stop(2), stop(4)]),
    cure: () => Promise.all([restart(2), restart(4)]),
  },
];

test('a topic that is deleted during a check does not fail it', async () => {
  const minima = await minIsrByTopic(cluster, [secretTopic, 'deleted']);
  assert.deepEqual([minima.get(secretTopic), minima.size], [2, 2]);
});

for (const { name, kind, text, request, inject, cure, ...expected } of faults) {
  test(`every tool reports ${name}, and recovers with the cluster`, { timeout: 400_000 }, async (context) => {
    await inject();
    const ended = new AbortController();
    context.after(() => ended.abort());
    void (async () => {
      while (request !== undefined && !ended.signal.aborted)
        await request()
          .catch(() => undefined)
          .then(() => sleep(100));
    })();
    const expectFinding = async (): Promise<true> => {
      const { findings, isHealthy, reasons, isSettled, settledText, exported } = await readSurfaces();
      assert.match(findings.flatMap((one) => (one.kind === kind ? [one.problem] : [])).join('\n'), text);
      assert.match(reasons.join('\n'), text);
      assert.match(settledText, text);
      assert.match(exported.join('\n'), new RegExp(`kind="${kind}"`));
      assert.deepEqual([isHealthy, isSettled], [expected.isHealthy, expected.isSettled]);
      assert.doesNotMatch(settledText + reasons.join(), new RegExp(secretTopic));
      return true;
    };
    await retryUntil(`the finding ${kind}`, expectFinding, waiting);
    const doctor = await run('doctor');
    assert.match(doctor.stdout, text);
    assert.equal(doctor.code, expected.doctorCode, doctor.stdout);
    await cure();
    await retryUntil('a healthy cluster', expectNoFindings, waiting);
  });
}
