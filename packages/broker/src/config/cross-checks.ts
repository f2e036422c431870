/**
 * Checks that involve several keys. Contradictions are errors, as in Kafka's `KafkaConfig.validateValues`. Valid but surprising
 * combinations are warnings.
 */

import {
  allCoordinatorTopics,
  minCoordinatorSegmentBytes,
  brokerKeyNamed,
  foreignBrokerKeys,
  guardKeys,
  isIgnoredBrokerKey,
  largestBatchBytes,
  type ConfigView,
} from '@jackdaw/metadata';
import { checkAccess, warnOfAccess } from './access-config.ts';
import { unknownAssignors } from './assignor-names.ts';
import type { Complaints } from './complaints.ts';
import { checkGuards } from './guards.ts';
import { lastingWarnings } from './lasting-warnings.ts';
import { addressText, isLoopbackHost } from './endpoints.ts';
import type { NetworkConfig } from './network-config.ts';
import { maxPushBytes, maxReadBytes } from './replication-limits.ts';

/** The cluster id appears in tools' file names and in every log line, so its length is limited. */
const maxClusterIdLength = 64;

export function checkValues(view: ConfigView, complaints: Complaints): void {
  checkClusterId(view, complaints);
  checkAccess(view, complaints);
  checkGuards(view, complaints);
  for (const name of ['log.roll.ms', 'log.retention.ms', 'log.retention.minutes', 'log.retention.hours']) {
    const value = view.value(name);
    const mayBeUnlimited = name !== 'log.roll.ms';
    if (typeof value !== 'number' || value >= 1 || (mayBeUnlimited && value === -1)) continue;
    complaints.error(name, mayBeUnlimited ? 'it must be -1 (no limit) or at least 1' : 'it must be at least 1');
  }
  atMost(view, complaints, [
    'group.min.session.timeout.ms',
    'group.max.session.timeout.ms',
    'otherwise no session timeout would be valid',
  ]);
  atMost(view, complaints, [
    'log.cleaner.min.compaction.lag.ms',
    'log.cleaner.max.compaction.lag.ms',
    'otherwise a record would be due for compaction before it is eligible',
  ]);
}

export function warnOfChoices(view: ConfigView, network: NetworkConfig, complaints: Complaints): void {
  warnOfReplication(view, network, complaints);
  warnOfTimeouts(view, complaints);
  warnOfGroups(view, complaints);
  warnOfAddresses(network, complaints);
  if (view.string('jackdaw.durability') === 'page-cache') {
    complaints.warn(
      'jackdaw.durability=page-cache: records are acknowledged before they are on disk, so a simultaneous power ' +
        'failure on all replicas loses acknowledged records (the default is fsync)',
    );
  }
  const largest = view.number('message.max.bytes');
  if (largest > largestBatchBytes) {
    complaints.warn(
      `message.max.bytes=${largest}: batches above ${largestBatchBytes} bytes are still rejected, because they cannot ` +
        'be replicated; split large payloads into several records',
    );
  }
  if (view.boolean('unclean.leader.election.enable')) {
    complaints.warn('unclean.leader.election.enable=true: an out-of-sync replica may become leader, losing acknowledged records');
  }
  warnOfIgnored(view, complaints);
  warnOfSmallSegments(view, complaints);
  for (const warning of lastingWarnings({ ...network, view })) complaints.warn(warning);
  warnOfAccess(view, complaints);
  if (view.isSet('zookeeper.connect') && !view.isSet('controller.quorum.voters') && network.bootstrapServers.length === 0) {
    complaints.warn(
      'zookeeper.connect: Jackdaw does not use ZooKeeper, so this broker forms a single-node cluster; set ' +
        'controller.quorum.voters to run several brokers as one cluster',
    );
  }
}

function warnOfIgnored(view: ConfigView, complaints: Complaints): void {
  const names = [...view.layers.staticBroker.keys()];
  const ignored = names.filter((name) => {
    const key = brokerKeyNamed(name);
    if (guardKeys.has(key?.name ?? name.toLowerCase())) return false;
    return key === undefined ? isIgnoredBrokerKey(name) : key.status === 'accepted';
  });
  if (ignored.length === 0) return;
  const told = ignored.map((name) => {
    const successor = foreignBrokerKeys.get(name.toLowerCase())?.successor ?? null;
    return successor === null || view.isSet(successor) ? name : `${name} (use ${successor})`;
  });
  complaints.warn(`these settings have no effect in Jackdaw and are ignored (see docs/configuration.md): ${told.join(', ')}`);
}

function checkClusterId(view: ConfigView, complaints: Complaints): void {
  const id = view.string('cluster.id');
  if (id === null) return;
  if (id === '' || id.length > maxClusterIdLength || /[^\x21-\x7e]/.test(id)) {
    complaints.error('cluster.id', `it must be 1 to ${maxClusterIdLength} printable ASCII characters without spaces`);
  }
}

function atMost(view: ConfigView, complaints: Complaints, [low, high, reason]: readonly [string, string, string]): void {
  if (view.number(low) <= view.number(high)) return;
  complaints.error(low, `it must be at most ${high}=${view.text(high)}, ${reason}`);
}

function warnOfReplication(view: ConfigView, network: NetworkConfig, complaints: Complaints): void {
  const factor = view.number('default.replication.factor');
  const minIsr = view.number('min.insync.replicas');
  const voters = network.voters.length;
  for (const [name, most] of [
    ['replica.fetch.max.bytes', maxReadBytes],
    ['replica.fetch.response.max.bytes', maxPushBytes],
  ] as const) {
    if (view.isSet(name) && view.number(name) > most) {
      complaints.warn(`${name}=${view.number(name)} is capped at ${most}: followers never receive more at once`);
    }
  }
  if (voters > 0 && factor > voters) {
    complaints.warn(
      `default.replication.factor=${factor} exceeds the ${voters} broker(s) in controller.quorum.voters: topics can be ` +
        'created only while that many brokers are registered',
    );
  }
  if (minIsr > factor) {
    complaints.warn(
      `min.insync.replicas=${minIsr} exceeds default.replication.factor=${factor}: writes with acks=all to such topics ` +
        'always fail',
    );
  } else if (minIsr === factor && factor > 1) {
    complaints.warn(
      `min.insync.replicas=${minIsr} equals default.replication.factor: writes with acks=all fail when one broker is ` +
        `down; set it to ${factor - 1} to tolerate one failure`,
    );
  }
}

function warnOfTimeouts(view: ConfigView, complaints: Complaints): void {
  const heartbeat = view.number('broker.heartbeat.interval.ms');
  const session = view.number('broker.session.timeout.ms');
  if (heartbeat * 2 > session) {
    complaints.warn(
      `broker.heartbeat.interval.ms=${heartbeat} is more than half of broker.session.timeout.ms=${session}: ` +
        'one late heartbeat fences the broker',
    );
  }
}

function warnOfAddresses(network: NetworkConfig, complaints: Complaints): void {
  for (const { name, host, port, advertised } of network.listeners) {
    if (advertised === null || isLoopbackHost(host) || !isLoopbackHost(advertised.host)) continue;
    complaints.warn(
      `listener ${name} binds ${addressText({ host: host === '' ? '*' : host, port })} but advertises ` +
        `${addressText(advertised)}: clients on other machines will fail to connect; set advertised.listeners`,
    );
  }
  const { controllerListener, linkProtection } = network;
  if (!isLoopbackHost(controllerListener.host) && linkProtection === 'none') {
    complaints.warn(
      `${controllerListener.name} accepts connections from other machines without TLS: keep port ` +
        `${controllerListener.port} on a network that only brokers can reach`,
    );
  }
}

/** Kafka refuses to start with these values. They are only warnings here, because earlier releases ignored these keys. */
function warnOfGroups(view: ConfigView, complaints: Complaints): void {
  const timings = ['session.timeout.ms', 'heartbeat.interval.ms', 'assignment.interval.ms'];
  const records = ['record.lock.duration.ms', 'delivery.count.limit', 'partition.max.record.locks'];
  warnOfLimits({ kind: 'consumer', settings: timings }, view, complaints);
  warnOfLimits({ kind: 'share', settings: [...timings, ...records] }, view, complaints);
  const unknown = unknownAssignors(view.list('group.consumer.assignors'));
  if (unknown.length > 0) {
    complaints.warn(
      `group.consumer.assignors: ${unknown.join(', ')} cannot be used; the supported assignors are uniform and range`,
    );
  }
}

interface LimitedSettings {
  readonly kind: 'consumer' | 'share';
  readonly settings: readonly string[];
}

function warnOfLimits({ kind, settings }: LimitedSettings, view: ConfigView, complaints: Complaints): void {
  const key = `group.${kind}`;
  for (const setting of settings) {
    const value = view.number(`${key}.${setting}`);
    const [least, most] = [view.number(`${key}.min.${setting}`), view.number(`${key}.max.${setting}`)];
    if (value >= least && value <= most) continue;
    complaints.warn(
      `${key}.${setting}=${value} is not between ${key}.min.${setting}=${least} and ${key}.max.${setting}=${most}: it ` +
        'applies to groups without an override, but cannot be set as an override',
    );
  }
  const [heartbeat, session] = [view.number(`${key}.heartbeat.interval.ms`), view.number(`${key}.session.timeout.ms`)];
  if (heartbeat < session) return;
  complaints.warn(
    `${key}.heartbeat.interval.ms=${heartbeat} is not less than ${key}.session.timeout.ms=${session}: members of ` +
      `${kind} groups will time out between heartbeats`,
  );
}

function warnOfSmallSegments(view: ConfigView, complaints: Complaints): void {
  for (const { name, settings } of allCoordinatorTopics) {
    const bytes = view.number(settings.segmentBytes);
    if (bytes >= minCoordinatorSegmentBytes) continue;
    complaints.warn(
      `${settings.segmentBytes}=${bytes} is below the smallest segment size, so ${name} is created with ` +
        `segment.bytes=${minCoordinatorSegmentBytes}. Set the key to at least that.`,
    );
  }
}
