/**
 * Makes DescribeConfigs report the effective value of a limit's config, which can differ from the configured one. The synonyms
 * still show the configured value.
 */
import { adjustableNames, limitTable } from '@jackdaw/base';
import { configSources, type ConfigEntry, type DescribedResource } from '@jackdaw/metadata';
import type { BrokerServices } from '../dispatch/broker-services.ts';

const limitByKey = new Map(adjustableNames.map((name) => [limitTable[name].key, name]));
const batchSizeKeys: ReadonlySet<string> = new Set(['max.message.bytes', 'message.max.bytes', 'max.decompressed.message.bytes']);

export function withAppliedValue(
  { limits, config }: Pick<BrokerServices, 'limits' | 'config'>,
  type: DescribedResource['type'],
  entry: ConfigEntry,
): ConfigEntry {
  if (type !== 'broker' && type !== 'topic') return entry;
  const limit = limitByKey.get(entry.name);
  // A dynamic config is reported as it was set, because tools such as Terraform expect to read back what they wrote.
  if (limit !== undefined && entry.configSource !== configSources.dynamicBroker)
    return { ...entry, value: String(limits.valueOf(limit)) };
  if (!batchSizeKeys.has(entry.name)) return entry;
  // Report the `batchBytes` ceiling if it is what really limits a batch. If `socket.request.max.bytes` is the lower limit, report
  // the configured value, as Kafka does.
  const ceilingBytes = limits.valueOf('batchBytes');
  const isCapped = ceilingBytes < Math.min(Number(entry.value), config.view.number('socket.request.max.bytes'));
  return isCapped ? { ...entry, value: String(ceilingBytes) } : entry;
}
