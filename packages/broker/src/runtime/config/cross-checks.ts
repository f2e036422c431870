/**
 * Checks that involve several keys. Contradictions are errors, as in Kafka's `KafkaConfig.validateValues`. Valid but surprising
 * combinations are warnings.
 */

import {
  allCoordinatorTopics,
  minCoordinatorSegmentBytes,
  brokerKeyNamed,
  foreignBrokerKeys,
  groupBrokerKey,
  guardKeys,
  inheritances,
  limitedGroupKeys,
  isIgnoredBrokerKey,
  largestBatchBytes,
  reliesOnZooKeeper,
  validateInheritedValue,
  zooKeeperWarning,
  type ConfigView,
  type NumberKey,
} from '@jackdaw/metadata';
import { checkAccess, warnAboutAccess } from './access-config.ts';
import { unknownAssignors } from './assignor-names.ts';
import type { ConfigDiagnostics } from './diagnostics.ts';
import { checkGuards } from './guards.ts';
import { recurringWarnings } from './recurring-warnings.ts';
import { addressText, isLoopbackHost } from './endpoints.ts';
import type { NetworkConfig } from './network-config.ts';
import { maxPushBytes, maxReadBytes } from './replication-limits.ts';
import { unusedListenerKeys } from './unused-listener-keys.ts';

/** The cluster id appears in tools' file names and in every log line, so its length is limited. */
const maxClusterIdLength = 64;

export function checkValues(view: ConfigView, diagnostics: ConfigDiagnostics): void {
  checkClusterId(view, diagnostics);
  checkAccess(view, diagnostics);
  checkGuards(view, diagnostics);
  checkInheritedValues(view, diagnostics);
  atMost(view, diagnostics, [
    'group.min.session.timeout.ms',
    'group.max.session.timeout.ms',
    'otherwise no session timeout would be valid',
  ]);
  atMost(view, diagnostics, [
    'log.cleaner.min.compaction.lag.ms',
    'log.cleaner.max.compaction.lag.ms',
    'otherwise a record would be due for compaction before it is eligible',
  ]);
}

/** Checks the broker configs that supply a default for topics or groups. One that another takes precedence over is never used. */
function checkInheritedValues(view: ConfigView, diagnostics: ConfigDiagnostics): void {
  for (const [name, { key, synonym }] of inheritances) {
    const text = view.textByName(name);
    if (text === null || key.synonyms.find((one) => view.textByName(one.name) !== null) !== synonym) continue;
    const error = validateInheritedValue(name, text);
    if (error !== null) diagnostics.error(name, `${error}; correct it or remove the key`);
  }
}

export function warnAboutRiskySettings(view: ConfigView, network: NetworkConfig, diagnostics: ConfigDiagnostics): void {
  warnAboutReplication(view, network, diagnostics);
  warnAboutTimeouts(view, diagnostics);
  warnAboutGroups(view, diagnostics);
  warnAboutAddresses(network, diagnostics);
  if (view.string('jackdaw.durability') === 'page-cache') {
    diagnostics.warn(
      'jackdaw.durability=page-cache: records are acknowledged before they are on disk, so a simultaneous power ' +
        'failure on all replicas loses acknowledged records (the default is fsync)',
    );
  }
  const largest = view.number('message.max.bytes');
  if (largest > largestBatchBytes) {
    diagnostics.warn(
      `message.max.bytes=${largest}: batches above ${largestBatchBytes} bytes are still rejected, because they cannot ` +
        'be replicated; split large payloads into several records',
    );
  }
  if (view.boolean('unclean.leader.election.enable')) {
    diagnostics.warn(
      'unclean.leader.election.enable=true: an out-of-sync replica may become leader, losing acknowledged records',
    );
  }
  warnAboutIgnoredKeys(view, diagnostics);
  for (const warning of unusedListenerKeys(view.layers.staticBroker.keys(), network)) diagnostics.warn(warning);
  warnAboutSmallSegments(view, diagnostics);
  for (const warning of recurringWarnings({ ...network, view })) diagnostics.warn(warning);
  warnAboutAccess(view, diagnostics);
  if (reliesOnZooKeeper(view.layers.staticBroker)) diagnostics.warn(zooKeeperWarning);
}

function warnAboutIgnoredKeys(view: ConfigView, diagnostics: ConfigDiagnostics): void {
  const names = [...view.layers.staticBroker.keys()];
  const ignored = names.filter((name) => {
    const key = brokerKeyNamed(name);
    if (guardKeys.has(key?.name ?? name.toLowerCase())) return false;
    return key === undefined ? isIgnoredBrokerKey(name) : key.status === 'accepted';
  });
  if (ignored.length === 0) return;
  const labels = ignored.map((name) => {
    const successor = foreignBrokerKeys.get(name.toLowerCase())?.successor ?? null;
    return successor === null || view.isSetByName(successor) ? name : `${name} (use ${successor})`;
  });
  diagnostics.warn(
    `these settings have no effect in Jackdaw and are ignored (see docs/reference/configuration.md): ${labels.join(', ')}`,
  );
}

function checkClusterId(view: ConfigView, diagnostics: ConfigDiagnostics): void {
  const id = view.string('cluster.id');
  if (id === null) return;
  if (id === '' || id.length > maxClusterIdLength || /[^\x21-\x7e]/.test(id)) {
    diagnostics.error('cluster.id', `it must be 1 to ${maxClusterIdLength} printable ASCII characters without spaces`);
  }
}

function atMost(
  view: ConfigView,
  diagnostics: ConfigDiagnostics,
  [low, high, reason]: readonly [NumberKey, NumberKey, string],
): void {
  if (view.number(low) <= view.number(high)) return;
  diagnostics.error(low, `it must be at most ${high}=${view.text(high)}, ${reason}`);
}

function warnAboutReplication(view: ConfigView, network: NetworkConfig, diagnostics: ConfigDiagnostics): void {
  const factor = view.number('default.replication.factor');
  const minIsr = view.number('min.insync.replicas');
  const voters = network.voters.length;
  for (const [name, max] of [
    ['replica.fetch.max.bytes', maxReadBytes],
    ['replica.fetch.response.max.bytes', maxPushBytes],
  ] as const) {
    if (view.isSet(name) && view.number(name) > max) {
      diagnostics.warn(`${name}=${view.number(name)} is capped at ${max}: followers never receive more at once`);
    }
  }
  if (view.isSet('default.replication.factor') && voters > 0 && factor > voters) {
    diagnostics.warn(
      `default.replication.factor=${factor} exceeds the ${voters} broker(s) in controller.quorum.voters: topics can be ` +
        'created only while that many brokers are registered',
    );
  }
  if (!view.isSet('min.insync.replicas')) return;
  // A broker without the key uses the controller's replication factor, which is not known here.
  if (!view.isSet('default.replication.factor') && !view.list('process.roles').includes('controller')) return;
  if (minIsr > factor) {
    diagnostics.warn(
      `min.insync.replicas=${minIsr} exceeds default.replication.factor=${factor}: writes with acks=all to such topics ` +
        'fail when any replica is down',
    );
  } else if (minIsr === factor && factor > 1) {
    diagnostics.warn(
      `min.insync.replicas=${minIsr} equals default.replication.factor: writes with acks=all fail when one broker is ` +
        `down; set it to ${factor - 1} to tolerate one failure`,
    );
  }
}

function warnAboutTimeouts(view: ConfigView, diagnostics: ConfigDiagnostics): void {
  const heartbeat = view.number('broker.heartbeat.interval.ms');
  const session = view.number('broker.session.timeout.ms');
  if (heartbeat * 2 > session) {
    diagnostics.warn(
      `broker.heartbeat.interval.ms=${heartbeat} is more than half of broker.session.timeout.ms=${session}: ` +
        'one late heartbeat fences the broker',
    );
  }
}

function warnAboutAddresses(network: NetworkConfig, diagnostics: ConfigDiagnostics): void {
  for (const { name, host, port, advertised } of network.listeners) {
    if (advertised === null || isLoopbackHost(host) || !isLoopbackHost(advertised.host)) continue;
    diagnostics.warn(
      `listener ${name} binds ${addressText({ host: host === '' ? '*' : host, port })} but advertises ` +
        `${addressText(advertised)}: clients on other machines will fail to connect; set advertised.listeners`,
    );
  }
  const { controllerListener, linkProtection } = network;
  if (!isLoopbackHost(controllerListener.host) && linkProtection === 'none') {
    diagnostics.warn(
      `${controllerListener.name} accepts connections from other machines without TLS: keep port ` +
        `${controllerListener.port} on a network that only brokers can reach`,
    );
  }
}

/** Kafka refuses to start with these values. They are only warnings here, because earlier releases ignored these keys. */
function warnAboutGroups(view: ConfigView, diagnostics: ConfigDiagnostics): void {
  warnAboutLimits('consumer', view, diagnostics);
  warnAboutLimits('share', view, diagnostics);
  warnAboutLimits('streams', view, diagnostics);
  const unknown = unknownAssignors(view.list('group.consumer.assignors'));
  if (unknown.length > 0) {
    diagnostics.warn(
      `group.consumer.assignors: ${unknown.join(', ')} cannot be used; the supported assignors are uniform and range`,
    );
  }
}

function warnAboutLimits(kind: 'consumer' | 'share' | 'streams', view: ConfigView, diagnostics: ConfigDiagnostics): void {
  const key = `group.${kind}` as const;
  for (const name of limitedGroupKeys.filter((one) => one.startsWith(`${kind}.`))) {
    const [valueKey, minKey, maxKey] = [groupBrokerKey(name), groupBrokerKey(name, 'min'), groupBrokerKey(name, 'max')];
    const [value, min, max] = [view.number(valueKey), view.number(minKey), view.number(maxKey)];
    if (value >= min && value <= max) continue;
    diagnostics.warn(
      `${valueKey}=${value} is not between ${minKey}=${min} and ${maxKey}=${max}: it ` +
        'applies to groups without an override, but cannot be set as an override',
    );
  }
  const [heartbeat, session] = [view.number(`${key}.heartbeat.interval.ms`), view.number(`${key}.session.timeout.ms`)];
  if (heartbeat < session) return;
  diagnostics.warn(
    `${key}.heartbeat.interval.ms=${heartbeat} is not less than ${key}.session.timeout.ms=${session}: members of ` +
      `${kind} groups will time out between heartbeats`,
  );
}

function warnAboutSmallSegments(view: ConfigView, diagnostics: ConfigDiagnostics): void {
  for (const { name, settings } of allCoordinatorTopics) {
    const bytes = view.number(settings.segmentBytes);
    if (bytes >= minCoordinatorSegmentBytes) continue;
    diagnostics.warn(
      `${settings.segmentBytes}=${bytes} is below the smallest segment size, so ${name} is created with ` +
        `segment.bytes=${minCoordinatorSegmentBytes}. Set the key to at least that.`,
    );
  }
}
