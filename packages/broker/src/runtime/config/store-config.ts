/**
 * Reads the object store's settings from the `jackdaw.store.*` keys, their aliases and the AWS environment variables.
 *
 * The aliases are the keys of Aiven's plug-in for Kafka. As in Kafka, they alone do not turn anything on: they apply only if
 * tiered storage is enabled or `jackdaw.store.url` is set.
 */
import type { BrokerKey, ConfigView } from '@jackdaw/metadata';
import { resolveStoreSettings, type StoreOptions, type StoreSettings } from '@jackdaw/store';
import type { ConfigDiagnostics } from './diagnostics.ts';
import type { Settings } from './settings.ts';

const optionKeys = {
  url: 'jackdaw.store.url',
  region: 'jackdaw.store.region',
  endpoint: 'jackdaw.store.endpoint',
  isPathStyle: 'jackdaw.store.path.style',
  accessKeyId: 'jackdaw.store.access.key.id',
  secretAccessKey: 'jackdaw.store.secret.access.key',
  sessionToken: 'jackdaw.store.session.token',
  instanceMetadataUrl: 'jackdaw.store.instance.metadata.url',
} as const satisfies Record<keyof StoreOptions, BrokerKey>;

const bucketAlias = 'rsm.config.storage.s3.bucket.name';
const prefixAlias = 'rsm.config.key.prefix';
const aliasedKeys: ReadonlyMap<BrokerKey, BrokerKey> = new Map([
  [bucketAlias, optionKeys.url],
  ['rsm.config.storage.s3.region', optionKeys.region],
  ['rsm.config.storage.s3.endpoint.url', optionKeys.endpoint],
  ['rsm.config.storage.s3.path.style.access.enabled', optionKeys.isPathStyle],
  ['rsm.config.storage.aws.access.key.id', optionKeys.accessKeyId],
  ['rsm.config.storage.aws.secret.access.key', optionKeys.secretAccessKey],
  ['rsm.config.storage.aws.session.token', optionKeys.sessionToken],
  ['rsm.config.upload.rate.limit.bytes.per.second', 'remote.log.manager.copy.max.bytes.per.second'],
]);

/** Copies each alias to its key, unless that key is set too. Call this before the settings become a ConfigView. */
export function applyStoreAliases(settings: Settings): void {
  const { values, origins } = settings;
  const isTierEnabled = values.get('remote.log.storage.system.enable')?.trim().toLowerCase() === 'true';
  if (!isTierEnabled && !values.has(optionKeys.url)) {
    const ignored = [...aliasedKeys.keys(), prefixAlias].filter((alias) => values.has(alias));
    if (ignored.length > 0)
      settings.warn(`these settings are ignored without remote.log.storage.system.enable=true: ${ignored.join(', ')}`);
    return;
  }
  if (values.has(prefixAlias) && !values.has(bucketAlias)) settings.warn(`${prefixAlias} is ignored without ${bucketAlias}`);
  for (const [alias, key] of aliasedKeys) {
    const [given, origin] = [values.get(alias), origins.get(alias)];
    if (given === undefined || origin === undefined) continue;
    const value = alias === bucketAlias ? `s3://${given.trim()}/${values.get(prefixAlias)?.trim() ?? ''}` : given;
    if (!values.has(key)) {
      values.set(key, value);
      origins.set(key, { source: origin.source, place: `${alias} in ${origin.place}` });
    } else if (values.get(key) !== value) settings.warn(`${alias} is ignored, because ${key} is also set`);
  }
}

/** Returns null if no store is configured, or after recording an error. */
export function storeSettingsOf(
  view: ConfigView,
  env: Readonly<Record<string, string | undefined>>,
  diagnostics: ConfigDiagnostics,
): StoreSettings | null {
  // Treat an empty value as unset, because config templates often write one for a missing variable.
  const text = (option: Exclude<keyof StoreOptions, 'isPathStyle'>): string | null => view.string(optionKeys[option]) || null;
  const url = text('url');
  const s3Keys = Object.values(optionKeys).filter((key) => key !== optionKeys.url && Boolean(view.text(key)));
  if (url === null) {
    if (s3Keys.length > 0) diagnostics.warn(`these settings are ignored without ${optionKeys.url}: ${s3Keys.join(', ')}`);
    if (view.boolean('remote.log.storage.system.enable') && view.list('process.roles').join() !== 'controller')
      diagnostics.warn(`remote.log.storage.system.enable is ignored without ${optionKeys.url}, so topics cannot be tiered`);
    return null;
  }
  const resolved = resolveStoreSettings(
    {
      url,
      region: text('region'),
      endpoint: text('endpoint'),
      isPathStyle: view.isSet(optionKeys.isPathStyle) ? view.boolean(optionKeys.isPathStyle) : null,
      accessKeyId: text('accessKeyId'),
      secretAccessKey: text('secretAccessKey'),
      sessionToken: text('sessionToken'),
      instanceMetadataUrl: text('instanceMetadataUrl'),
    },
    env,
    (message) => diagnostics.warn(message),
  );
  if (!resolved.ok) {
    diagnostics.error(optionKeys[resolved.option], resolved.error);
    return null;
  }
  if (resolved.settings.kind === 'directory' && s3Keys.length > 0) {
    diagnostics.warn(`these settings are ignored, because ${optionKeys.url} is a directory: ${s3Keys.join(', ')}`);
  }
  return resolved.settings;
}
