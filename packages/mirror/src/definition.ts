/**
 * Parses a mirror's config: how to connect to the source cluster, and what to copy.
 */
import { Cluster, type ClientOptions, type ClientPlatform } from '@jackdaw/client';
import { clientSecurity, type HttpProxy } from '@jackdaw/client/security';
import { schemasTopic } from '@jackdaw/protocol';
import type { Selection } from './names.ts';

export interface MirrorDefinition {
  readonly name: string;
  /** The mirror's configs, from which the Kafka client properties are read. */
  readonly properties: ReadonlyMap<string, string>;
  readonly topics: Selection;
  readonly groups: Selection;
  readonly prefix: string;
  readonly isPaused: boolean;
  /** The throttle rate, or null if there is none. */
  readonly bytesPerSecond: number | null;
  readonly refreshMs: number;
  /** How long a source topic must go without writes before it is promoted. */
  readonly promotionIdleMs: number;
  readonly copiesOffsets: boolean;
  readonly copiesAcls: boolean;
  /** `selected` limits the copied ACLs to those of the selected topics and groups. */
  readonly aclScope: 'all' | 'selected';
  readonly copiesQuotas: boolean;
}

/** Builds the definition. `textOf` returns a config's value or default, or '' if it has neither. */
export function definitionOf(
  name: string,
  { overrides, textOf }: { readonly overrides: ReadonlyMap<string, string>; readonly textOf: (key: string) => string },
): MirrorDefinition {
  const list = (key: string): string[] =>
    textOf(key)
      .split(',')
      .flatMap((item) => item.trim() || []);
  const isOn = (key: string): boolean => textOf(key).toLowerCase() === 'true';
  const bytesPerSecond = Number(textOf('bytes.per.second'));
  const prefix = textOf('prefix');
  return {
    name,
    properties: overrides,
    // Records cannot be decoded without their schemas. With a prefix, the registry would not read the copy.
    topics: { included: list('topics'), excluded: list('topics.exclude'), implied: prefix === '' ? [schemasTopic] : [] },
    groups: { included: list('groups'), excluded: list('groups.exclude') },
    prefix,
    isPaused: textOf('mirror.state') === 'paused',
    bytesPerSecond: bytesPerSecond > 0 ? bytesPerSecond : null,
    refreshMs: Number(textOf('refresh.interval.ms')),
    promotionIdleMs: Number(textOf('promotion.idle.ms')),
    copiesOffsets: isOn('consumer.offset.sync.enable'),
    copiesAcls: isOn('acl.sync.enable'),
    aclScope: textOf('acl.sync.scope').trim() === 'selected' ? 'selected' : 'all',
    copiesQuotas: isOn('quota.sync.enable'),
  };
}

/**
 * Connects to the source cluster. The proxy is only for its OAuth token endpoint. Rejects with a client error, or with a
 * ClientSecurityError that names the invalid config.
 */
export async function connectTo(
  { name, properties }: MirrorDefinition,
  platform: ClientPlatform,
  proxy?: HttpProxy,
): Promise<Cluster> {
  return Cluster.connect(sourceOptions(name, properties, platform, proxy));
}

export function sourceOptions(
  name: string,
  properties: ReadonlyMap<string, string>,
  platform: ClientPlatform,
  proxy?: HttpProxy,
): ClientOptions {
  return {
    bootstrapServers: properties.get('bootstrap.servers') ?? '',
    clientId: `jackdaw-mirror-${name}`,
    // Limit how long a silent source broker can stall the mirror. A response that keeps arriving may take longer.
    requestTimeoutMs: 15_000,
    deadlineMs: 20_000,
    // An older Jackdaw cluster does not mark its queues, so their copies would be ordinary topics whose jobs never run.
    rejectsOldClusters: true,
    ...clientSecurity(properties, { ignoresJaasTls: true, proxy }),
    platform,
  };
}
