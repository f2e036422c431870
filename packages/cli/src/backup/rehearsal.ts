/**
 * Restores a point into a directory as a cluster of one broker, starts that broker in this process, and checks it as a client.
 *
 * The broker gets none of the user's configuration, so it knows neither the store nor the real cluster. The restored metadata has
 * no addresses, no tier and no mirrors. In addition, its platform cannot open a store or connect to another cluster. It listens
 * on free loopback ports, and its client port needs a random password, because the records may be confidential.
 */
import { randomBytes } from 'node:crypto';
import { errorMessageOf, maxOf, type Timer } from '@jackdaw/base';
import type { Broker, BrokerConfig, MissingRecords, OpenPoint, Platform, RestorePlan } from '@jackdaw/broker';
import { Cluster, listGroups, listOffsets } from '@jackdaw/client';
import { fromBroker } from '../broker-package.ts';
import { CommandError } from '../failure.ts';
import { explainStart } from '../server/explain-failure.ts';
import { timers } from '../sleep.ts';

export interface RehearsalOptions {
  /** An empty directory, which the caller removes. */
  readonly directory: string;
  readonly skipsDamaged: boolean;
  /** The limit on the start, and on each check. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  readonly onProgress: (sizeBytes: number) => void;
  /** Called with each warning or error that the broker logs. */
  readonly onLog: (line: string) => void;
}

export interface RehearsalResult {
  readonly groups: number;
  readonly missing: readonly MissingRecords[];
  readonly problems: readonly string[];
  readonly restoreMs: number;
  readonly startMs: number;
  readonly checkMs: number;
}

const username = 'rehearsal';

export async function rehearse(point: OpenPoint, options: RehearsalOptions): Promise<RehearsalResult> {
  const { directory, skipsDamaged, signal, onProgress, onLog } = options;
  // Use a node id that the backed-up cluster did not have, so that none of its per-broker dynamic configs applies.
  const nodeId = maxOf([...point.image.brokers.keys()], 0) + 1;
  const password = randomBytes(16).toString('hex');
  const config = await isolatedConfig(directory, nodeId, password);
  const platform = isolated(await fromBroker('systemPlatform'));
  const [prepareRestore, startBroker] = [await fromBroker('prepareRestore'), await fromBroker('startBroker')];
  const logger = (await fromBroker('createLogger'))({ nodeId, level: 'warn', format: 'json', destination: { write: onLog } });
  const lap = stopwatch();
  let broker: Broker | undefined;
  try {
    const restore = prepareRestore(config, platform, point, {
      brokerIds: [nodeId],
      keepsTier: false,
      dropsMirrors: true,
      skipsDamaged,
    });
    const missing = await restore.run((sizeBytes) => {
      signal.throwIfAborted();
      onProgress(sizeBytes);
    });
    const restoreMs = lap();
    broker = await startBroker(config, { platform, logger, includeProcessMetrics: false });
    await within('the restored broker did not become ready', options, broker.whenReady);
    const startMs = lap();
    const sasl = { mechanism: 'PLAIN', username, password } as const;
    const cluster = Cluster.create({ bootstrapServers: `127.0.0.1:${broker.port}`, sasl, deadlineMs: options.timeoutMs });
    try {
      const checked = await within('the restored broker did not respond', options, check(cluster, restore.plan));
      return { ...checked, missing, restoreMs, startMs, checkMs: lap() };
    } finally {
      await cluster.close();
    }
  } catch (error) {
    throw explainStart(error, config);
  } finally {
    await broker?.kill();
  }
}

async function isolatedConfig(directory: string, nodeId: number, password: string): Promise<BrokerConfig> {
  const loginModule = 'org.apache.kafka.common.security.plain.PlainLoginModule';
  const sets = [
    `node.id=${nodeId}`,
    'listeners=REHEARSAL://127.0.0.1:0,CONTROLLER://127.0.0.1:0',
    'listener.security.protocol.map=REHEARSAL:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    'listener.name.rehearsal.sasl.enabled.mechanisms=PLAIN',
    `listener.name.rehearsal.plain.sasl.jaas.config=${loginModule} required user_${username}="${password}";`,
    // The backed-up cluster may remember these. No ACL names the rehearsal's user, and the broker has no store.
    'authorizer.class.name=',
    'jackdaw.backup.enable=false',
    'admin.port=-1',
  ];
  const loaded = (await fromBroker('loadConfig'))({ env: {}, sets, flags: new Map([['log.dirs', directory]]) });
  if (loaded.ok) return loaded.config;
  throw new CommandError('CONFIG', loaded.errors.join('; '));
}

function isolated(platform: Platform): Platform {
  const reject = (): never => {
    throw new Error('a rehearsal has no access to the store or to other clusters');
  };
  return { ...platform, openStore: reject, connect: reject };
}

/** Every partition must have a leader that serves it up to the point, and the group coordinators must load their state. */
async function check(cluster: Cluster, { replicas }: RestorePlan): Promise<Pick<RehearsalResult, 'groups' | 'problems'>> {
  await cluster.fetchMetadata([...new Set(replicas.map(({ topicName }) => topicName))]);
  const queries = replicas.map(({ topicName: topic, partition }) => ({ topic, partition, at: 'latest' as const }));
  const ends = await listOffsets(cluster, queries, { withDelayed: true });
  const problems = replicas.flatMap(({ topicName, partition, extents, startOffset }, i) => {
    const [found, expected] = [ends[i]?.offset ?? -1, extents.at(-1)?.endOffset ?? startOffset];
    return found >= expected ? [] : [`${topicName}-${partition} ends at offset ${found} instead of ${expected}`];
  });
  const groups = await cluster.retrying(() => listGroups(cluster), { what: 'list groups' });
  return { groups: groups.length, problems };
}

async function within<T>(problem: string, { timeoutMs, signal }: RehearsalOptions, work: Promise<T>): Promise<T> {
  const failure = (reason: string): CommandError =>
    new CommandError('REHEARSAL_FAILED', `${problem}: ${reason}`, { hint: "--verbose shows the broker's warnings" });
  const explained = work.catch((error: unknown) => Promise.reject(failure(errorMessageOf(error))));
  let timer = null as Timer | null;
  let onAbort = (): void => undefined;
  const limit = new Promise<never>((_resolve, reject) => {
    timer = timers.setTimer(timeoutMs, () => reject(failure(`${timeoutMs} ms have passed; raise --start-timeout`)));
    onAbort = () => reject(failure('interrupted'));
    if (signal.aborted) onAbort();
    signal.addEventListener('abort', onAbort);
  });
  try {
    return await Promise.race([explained, limit]);
  } finally {
    timer?.cancel();
    signal.removeEventListener('abort', onAbort);
  }
}

/** Returns a function that returns the milliseconds since its last call. */
function stopwatch(): () => number {
  let lastMs = performance.now();
  return () => {
    const beforeMs = lastMs;
    lastMs = performance.now();
    return Math.round(lastMs - beforeMs);
  };
}
