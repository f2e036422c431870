/**
 * Turns a store's URL, its options and the cloud's environment variables into complete settings. It contacts no server, so the
 * configuration can be checked anywhere.
 */
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { azureSettings, type AzureSettings } from './azure/azure-settings.ts';
import { gcsSettings, type GcsSettings } from './gcs/gcs-settings.ts';
import { validateKey } from './object-keys.ts';
import { awsLocationOf, dualStackVariable, fipsVariable, s3EndpointOf } from './s3/aws-endpoints.ts';
import { findCredentialSource, type CredentialSource } from './s3/credential-source.ts';
import {
  parseEndpoint,
  readVariable,
  SettingError,
  type BucketLocation,
  type BucketSettings,
  type Environment,
  type StoreOptions,
} from './setting-values.ts';

export type StoreSettings = DirectorySettings | S3Settings | AzureSettings | GcsSettings;

export interface DirectorySettings {
  readonly kind: 'directory';
  /** An absolute path. */
  readonly path: string;
}

export interface S3Settings extends BucketSettings {
  readonly kind: 's3';
  readonly region: string;
  /** True if no endpoint was configured, so that the server is known to be Amazon's. */
  readonly isAmazon: boolean;
  /** Whether the bucket is named in the path instead of the host name. */
  readonly isPathStyle: boolean;
  readonly credentials: CredentialSource;
}

export type ResolvedSettings =
  | { readonly ok: true; readonly settings: StoreSettings }
  | { readonly ok: false; readonly option: keyof StoreOptions; readonly error: string };

/** The region that S3-compatible servers expect unless they are configured otherwise. */
const defaultRegion = 'us-east-1';

const kindsByScheme: ReadonlyMap<string, StoreSettings['kind']> = new Map([
  ['s3://', 's3'],
  ['az://', 'azure'],
  ['gs://', 'gcs'],
]);
const schemeLength = 's3://'.length;

/** `warn` is called for each environment variable that is set but has no effect, and for an expired SAS token. */
export function resolveStoreSettings(
  options: StoreOptions,
  env: Environment,
  warn: (message: string) => void = () => undefined,
): ResolvedSettings {
  try {
    const kind = storeKindOf(options.url);
    if (kind === 'directory') return { ok: true, settings: directorySettings(options.url) };
    // Released configs may have an S3 prefix with a question mark.
    if (kind !== 's3' && options.url.includes('?'))
      throw new SettingError('url', 'it must not have a query; credentials such as a SAS token have their own settings');
    const settingsOf = { s3: s3Settings, azure: azureSettings, gcs: gcsSettings }[kind];
    return { ok: true, settings: settingsOf(locationOf(options.url), options, env, warn) };
  } catch (error) {
    if (!(error instanceof SettingError)) throw error;
    return { ok: false, option: error.option, error: error.message };
  }
}

/** A URL with an unknown scheme counts as a directory, whose settings then reject it. */
export function storeKindOf(url: string): StoreSettings['kind'] {
  return kindsByScheme.get(url.slice(0, schemeLength).toLowerCase()) ?? 'directory';
}

function directorySettings(url: string): DirectorySettings {
  const malformed = new SettingError(
    'url',
    'it must be s3://BUCKET/PREFIX, az://CONTAINER/PREFIX, gs://BUCKET/PREFIX, file:///PATH or the path of a directory',
  );
  if (/^file:/i.test(url)) {
    try {
      return { kind: 'directory', path: resolve(fileURLToPath(url)) };
    } catch {
      throw malformed;
    }
  }
  // Reject an unknown URL scheme. A scheme has at least two characters, because a single letter before the colon is a Windows
  // drive.
  if (url.trim() === '' || url.includes('\0') || /^[a-z][a-z0-9+.-]+:/i.test(url)) throw malformed;
  return { kind: 'directory', path: resolve(url) };
}

function locationOf(url: string): BucketLocation {
  const [bucket = '', ...folders] = url.slice(schemeLength).split('/');
  if (!/^[a-z0-9][\w.-]{1,253}[a-z0-9]$/i.test(bucket)) {
    throw new SettingError('url', 'the bucket name must be 3 to 255 letters, digits, dots, hyphens and underscores');
  }
  const prefix = folders.filter((folder) => folder !== '').join('/');
  const prefixError = prefix === '' ? null : validateKey(prefix);
  if (prefixError !== null) throw new SettingError('url', `the prefix is invalid: ${prefixError}`);
  return { bucket, prefix };
}

function s3Settings(
  { bucket, prefix }: BucketLocation,
  options: StoreOptions,
  env: Environment,
  warn: (message: string) => void,
): S3Settings {
  const given = options.endpoint ?? null;
  const variable = readVariable(env, 'AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL');
  const configured =
    given === null ? variable && parseEndpoint(variable.value, 'endpoint', variable.name) : parseEndpoint(given, 'endpoint');
  const isAmazon = configured === null;
  const region = regionOf(options, env, !isAmazon);
  const location = awsLocationOf(region, env, warn);
  const endpoint = configured ?? s3EndpointOf(location);
  if (!isAmazon && location.isFips) warn(`${fipsVariable} does not apply to the store, because its endpoint is set`);
  if (!isAmazon && location.isDualStack) warn(`${dualStackVariable} does not apply to the store, because its endpoint is set`);
  // Default to path-style addressing for servers other than Amazon's, most of which have no DNS name for each bucket. Also use it
  // for a bucket name with dots, which Amazon's certificate does not cover.
  const isPathStyle = options.isPathStyle ?? (!isAmazon || !/^[a-z0-9-]+$/.test(bucket));
  if (!isPathStyle && !URL.canParse(`http://${bucket}.${new URL(endpoint).host}`)) {
    throw new SettingError('isPathStyle', 'it must be true if the endpoint is an IP address');
  }
  const credentials = findCredentialSource(options, env, location);
  return { kind: 's3', bucket, prefix, region, endpoint, isAmazon, isPathStyle, credentials };
}

function regionOf(options: StoreOptions, env: Environment, hasEndpoint: boolean): string {
  const variable = readVariable(env, 'AWS_REGION', 'AWS_DEFAULT_REGION');
  const region = options.region ?? variable?.value ?? (hasEndpoint ? defaultRegion : null);
  if (region === null) {
    throw new SettingError(
      'region',
      "Amazon S3 needs the bucket's region: set it or AWS_REGION, or set another server's endpoint",
    );
  }
  if (/^[a-z0-9][\w-]{0,62}$/i.test(region)) return region;
  throw new SettingError('region', `${options.region === region ? 'it' : variable?.name} must be a region such as eu-west-1`);
}
