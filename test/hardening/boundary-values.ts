/** The boundary values of config keys, and the keys that depend on each other. */
import { adjustableNames, limitTable } from '@jackdaw/base';
import { parseConfigValue, type ConfigKey } from '@jackdaw/metadata';

const integerBits: Readonly<Record<string, bigint>> = { short: 15n, int: 31n, long: 63n };

/** Valid values of keys whose syntax no boundary value has. */
const examples: Readonly<Record<string, readonly string[]>> = {
  'max.connections.per.ip.overrides': ['127.0.0.1:0', '127.0.0.1:99999999999999999999'],
  'leader.replication.throttled.replicas': ['0:1', '99999999999:99999999999'],
  'follower.replication.throttled.replicas': ['0:1', '99999999999:99999999999'],
  'jackdaw.retry.delays': ['1ms', '365d'],
  'share.auto.offset.reset': ['earliest', 'by_duration:PT0S', 'by_duration:P9999999999D', 'by_duration:P1W'],
  match: ['client_id=.*', 'client_id=('],
};

export function boundaryValues({ name, type, rule, status }: ConfigKey): string[] {
  const values = [...(examples[name] ?? [])];
  const bits = integerBits[type];
  if (type === 'boolean') values.push('true', 'false');
  else if (type === 'double') values.push('-1e999', '-1', '0', '5e-324', '1', '1e308', '1e999', 'NaN');
  else if (bits === undefined) values.push('', '*', '1', ',', ...(rule !== null && 'values' in rule ? rule.values : []));
  else {
    const limit = adjustableNames.map((one) => limitTable[one]).find(({ key }) => key === name);
    const edges = [limit?.dynamicMin, ...(rule?.kind === 'range' ? [rule.min, rule.max] : [])];
    // 2^31 is the shortest delay that overflows a timer.
    const numbers = [-(2n ** bits), -2, -1, 0, 1, 2 ** 31 - 1, 2 ** 31, 2n ** bits - 1n];
    values.push(
      ...[...numbers, ...edges.flatMap((edge) => (typeof edge === 'number' ? [edge - 1, edge, edge + 1] : []))].map(String),
    );
  }
  // No code reads a key that is only accepted for compatibility.
  return status === 'accepted' ? values.slice(-2) : [...new Set(values)];
}

/** The values of a key for use in a pair: the two lowest and the highest valid number, or else all valid values. */
export function extremeValues(key: ConfigKey): string[] {
  const valid = boundaryValues(key).filter((value) => parseConfigValue(key, value).ok);
  if (integerBits[key.type] === undefined) return valid;
  const sorted = valid.toSorted((a, b) => Number(a) - Number(b));
  const lowest = sorted.filter((value) => Number(value) >= 0).slice(0, 2);
  return [...new Set([...sorted.slice(0, 1), ...lowest, ...sorted.slice(-1)])];
}

type Pair = readonly [string, string];

/** Topic configs. Their broker-level synonyms form pairs too. */
export const topicPairs: readonly Pair[] = [
  ['segment.ms', 'segment.jitter.ms'],
  ['segment.bytes', 'max.message.bytes'],
  ['segment.index.bytes', 'index.interval.bytes'],
  ['min.compaction.lag.ms', 'max.compaction.lag.ms'],
  ['cleanup.policy', 'max.compaction.lag.ms'],
  ['cleanup.policy', 'delete.retention.ms'],
  ['retention.ms', 'local.retention.ms'],
  ['retention.bytes', 'local.retention.bytes'],
  ['flush.ms', 'flush.messages'],
  ['max.message.bytes', 'max.decompressed.message.bytes'],
  ['message.timestamp.after.max.ms', 'message.timestamp.before.max.ms'],
  ['compression.type', 'compression.gzip.level'],
  ['compression.type', 'compression.zstd.level'],
  ['message.timestamp.type', 'jackdaw.delivery.delay.ms'],
  ['retention.ms', 'jackdaw.dedup.window.ms'],
];

export const brokerPairs: readonly Pair[] = [
  ['max.connections.per.ip', 'max.connections.per.ip.overrides'],
  ['max.connections', 'jackdaw.max.logins.per.ip'],
  ['jackdaw.max.batch.bytes', 'jackdaw.response.memory.max.bytes'],
  ['jackdaw.max.batch.bytes', 'message.max.bytes'],
  ['jackdaw.http.max.request.bytes', 'jackdaw.http.max.bytes'],
  ['jackdaw.http.max.request.bytes', 'jackdaw.console.max.bytes'],
  ['log.cleaner.backoff.ms', 'log.cleaner.io.max.bytes.per.second'],
  ['jackdaw.balance.drain', 'jackdaw.balance.fill'],
];

export const groupPairs: readonly Pair[] = [
  ['consumer.session.timeout.ms', 'consumer.heartbeat.interval.ms'],
  ['share.session.timeout.ms', 'share.heartbeat.interval.ms'],
  ['share.delivery.rate.limit', 'share.delivery.rate.interval.ms'],
  ['share.release.backoff.ms', 'share.release.backoff.max.ms'],
  ['share.release.backoff.mode', 'share.release.backoff.ms'],
  ['share.delivery.count.limit', 'errors.deadletterqueue.topic.name'],
];
