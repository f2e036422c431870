/**
 * Reads the object store's settings from the `jackdaw.store.*` keys, their aliases and the clouds' environment variables.
 *
 * The aliases are the keys of Aiven's plug-in for Kafka. As in Kafka, they alone do not turn anything on: they apply only if
 * tiered storage is enabled or `jackdaw.store.url` is set.
 */
import type { HttpProxy } from '@jackdaw/client/security';
import type { BrokerKey, ConfigView } from '@jackdaw/metadata';
import { resolveStoreSettings, storeKindOf, type StoreOptions, type StoreSettings } from '@jackdaw/store';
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
  azureAccountName: 'jackdaw.store.azure.account.name',
  azureAccountKey: 'jackdaw.store.azure.account.key',
  azureSasToken: 'jackdaw.store.azure.sas.token',
  azureConnectionString: 'jackdaw.store.azure.connection.string',
  azureClientId: 'jackdaw.store.azure.client.id',
  gcsCredentialsJson: 'jackdaw.store.gcs.credentials.json',
  gcsCredentialsPath: 'jackdaw.store.gcs.credentials.path',
  gcsUsesDefaultCredentials: 'jackdaw.store.gcs.credentials.default',
} as const satisfies Record<keyof StoreOptions, BrokerKey>;

type BooleanOption = 'isPathStyle' | 'gcsUsesDefaultCredentials';

/** One of the plug-in's storage back ends. */
interface Backend {
  readonly scheme: string;
  /** The name of the plug-in's class, without its package. */
  readonly className: string;
  readonly bucketAlias: BrokerKey;
  readonly aliases: readonly (readonly [alias: BrokerKey, key: BrokerKey])[];
}

/**
 * If the configuration names several buckets, the first of these is used, even if the plug-in's class names another. Following
 * the class would move a running cluster away from its objects.
 */
const backends: readonly Backend[] = [
  {
    scheme: 's3://',
    className: 'S3Storage',
    bucketAlias: 'rsm.config.storage.s3.bucket.name',
    aliases: [
      ['rsm.config.storage.s3.region', optionKeys.region],
      ['rsm.config.storage.s3.endpoint.url', optionKeys.endpoint],
      ['rsm.config.storage.s3.path.style.access.enabled', optionKeys.isPathStyle],
      ['rsm.config.storage.aws.access.key.id', optionKeys.accessKeyId],
      ['rsm.config.storage.aws.secret.access.key', optionKeys.secretAccessKey],
      ['rsm.config.storage.aws.session.token', optionKeys.sessionToken],
    ],
  },
  {
    scheme: 'az://',
    className: 'AzureBlobStorage',
    bucketAlias: 'rsm.config.storage.azure.container.name',
    aliases: [
      ['rsm.config.storage.azure.endpoint.url', optionKeys.endpoint],
      ['rsm.config.storage.azure.account.name', optionKeys.azureAccountName],
      ['rsm.config.storage.azure.account.key', optionKeys.azureAccountKey],
      ['rsm.config.storage.azure.sas.token', optionKeys.azureSasToken],
      ['rsm.config.storage.azure.connection.string', optionKeys.azureConnectionString],
    ],
  },
  {
    scheme: 'gs://',
    className: 'GcsStorage',
    bucketAlias: 'rsm.config.storage.gcs.bucket.name',
    aliases: [
      ['rsm.config.storage.gcs.endpoint.url', optionKeys.endpoint],
      ['rsm.config.storage.gcs.credentials.json', optionKeys.gcsCredentialsJson],
      ['rsm.config.storage.gcs.credentials.path', optionKeys.gcsCredentialsPath],
      ['rsm.config.storage.gcs.credentials.default', optionKeys.gcsUsesDefaultCredentials],
    ],
  },
];
const prefixAlias = 'rsm.config.key.prefix';
const rateAlias = 'rsm.config.upload.rate.limit.bytes.per.second';

const classKey = 'rsm.config.storage.backend.class';
/** The plug-in's sources of S3 credentials that Jackdaw does not read. */
const unreadCredentialKeys = ['rsm.config.storage.aws.credentials.file', 'rsm.config.storage.aws.credentials.provider.class'];

const kindNames = { directory: 'a directory', s3: 'on S3', azure: 'on Azure', gcs: 'on Google Cloud' } as const;

/** Copies each alias to its key, unless that key is set too. Call this before the settings become a ConfigView. */
export function applyStoreAliases(settings: Settings): void {
  const { values, origins } = settings;
  const warnIgnored = (aliases: readonly string[], reason: string): void => {
    const ignored = aliases.filter((alias) => values.has(alias));
    if (ignored.length > 0) settings.warn(`these settings are ignored${reason}: ${ignored.join(', ')}`);
  };
  const copy = (alias: BrokerKey, key: BrokerKey, convert = (given: string): string => given): void => {
    const [given, origin] = [values.get(alias), origins.get(alias)];
    if (given === undefined || origin === undefined) return;
    if (!values.has(key)) {
      values.set(key, convert(given));
      origins.set(key, { source: origin.source, place: `${alias} in ${origin.place}` });
    } else if (values.get(key) !== convert(given)) settings.warn(`${alias} is ignored, because ${key} is also set`);
  };
  const isTierEnabled = values.get('remote.log.storage.system.enable')?.trim().toLowerCase() === 'true';
  if (!isTierEnabled && !values.has(optionKeys.url)) {
    const all = backends.flatMap(({ bucketAlias, aliases }) => [bucketAlias, ...aliases.map(([alias]) => alias)]);
    return warnIgnored([...all, rateAlias, prefixAlias], ' without remote.log.storage.system.enable=true');
  }
  if (!backends.some(({ bucketAlias }) => values.has(bucketAlias))) warnIgnored([prefixAlias], ' without the name of a bucket');
  const prefix = values.get(prefixAlias)?.trim() ?? '';
  const hasOwnUrl = values.has(optionKeys.url);
  for (const { scheme, bucketAlias } of backends)
    copy(bucketAlias, optionKeys.url, (name) => `${scheme}${name.trim()}/${prefix}`);
  const kind = storeKindOf(values.get(optionKeys.url)?.trim() ?? '');
  for (const { scheme, aliases } of backends) {
    if (storeKindOf(scheme) === kind) for (const [alias, key] of aliases) copy(alias, key);
    else
      warnIgnored(
        aliases.map(([alias]) => alias),
        `, because ${optionKeys.url} does not begin with ${scheme}`,
      );
  }
  copy(rateAlias, 'remote.log.manager.copy.max.bytes.per.second');
  if (!hasOwnUrl) warnIfClassDiffers(settings);
}

function warnIfClassDiffers(settings: Settings): void {
  const className = settings.values.get(classKey)?.trim().split('.').at(-1);
  const named = backends.find((backend) => backend.className === className);
  const used = backends.find(({ bucketAlias }) => settings.values.has(bucketAlias));
  if (named === undefined || used === undefined || named === used) return;
  settings.warn(
    `${classKey} names ${named.className}, but the store is ${kindNames[storeKindOf(used.scheme)]}, because ` +
      `${used.bucketAlias} is set. If this cluster has no objects there yet, remove that key and set ${named.bucketAlias}; ` +
      'otherwise remove the class',
  );
}

/** Returns null if no store is configured, or after recording an error. */
export function storeSettingsOf(
  view: ConfigView,
  env: Readonly<Record<string, string | undefined>>,
  proxy: HttpProxy | undefined,
  diagnostics: ConfigDiagnostics,
): StoreSettings | null {
  // Treat an empty value as unset, because config templates often write one for a missing variable.
  const text = (option: Exclude<keyof StoreOptions, BooleanOption>): string | null => view.string(optionKeys[option]) || null;
  const flag = (option: BooleanOption): boolean | null =>
    view.isSet(optionKeys[option]) ? view.boolean(optionKeys[option]) : null;
  const url = text('url');
  const givenKeys = Object.values(optionKeys).filter((key) => key !== optionKeys.url && Boolean(view.text(key)));
  if (url === null) {
    if (givenKeys.length > 0) diagnostics.warn(`these settings are ignored without ${optionKeys.url}: ${givenKeys.join(', ')}`);
    if (view.boolean('remote.log.storage.system.enable') && view.list('process.roles').join() !== 'controller')
      diagnostics.warn(`remote.log.storage.system.enable is ignored without ${optionKeys.url}, so topics cannot be tiered`);
    return null;
  }
  const resolved = resolveStoreSettings(
    {
      url,
      region: text('region'),
      endpoint: text('endpoint'),
      isPathStyle: flag('isPathStyle'),
      accessKeyId: text('accessKeyId'),
      secretAccessKey: text('secretAccessKey'),
      sessionToken: text('sessionToken'),
      instanceMetadataUrl: text('instanceMetadataUrl'),
      azureAccountName: text('azureAccountName'),
      azureAccountKey: text('azureAccountKey'),
      azureSasToken: text('azureSasToken'),
      azureConnectionString: text('azureConnectionString'),
      azureClientId: text('azureClientId'),
      gcsCredentialsJson: text('gcsCredentialsJson'),
      gcsCredentialsPath: text('gcsCredentialsPath'),
      gcsUsesDefaultCredentials: flag('gcsUsesDefaultCredentials'),
    },
    env,
    (message) => diagnostics.warn(message),
  );
  if (!resolved.ok) {
    const unread = unreadCredentialKeys.filter((key) => resolved.option === 'accessKeyId' && diagnostics.isGiven(key));
    const note = unread.length === 0 ? '' : `Jackdaw does not read ${unread.join(' or ')}; `;
    diagnostics.error(optionKeys[resolved.option], note + resolved.error);
    return null;
  }
  const { settings } = resolved;
  const ignored = givenKeys.filter((key) => !appliesTo(settings.kind, key));
  if (ignored.length > 0) {
    diagnostics.warn(
      `these settings are ignored, because ${optionKeys.url} is ${kindNames[settings.kind]}: ${ignored.join(', ')}`,
    );
  }
  return settings.kind === 'directory' || proxy === undefined ? settings : { ...settings, proxy };
}

function appliesTo(kind: StoreSettings['kind'], key: string): boolean {
  if (key === optionKeys.endpoint || key === optionKeys.instanceMetadataUrl) return kind !== 'directory';
  return kind === (/^jackdaw\.store\.(azure|gcs)\./.exec(key)?.[1] ?? 's3');
}
