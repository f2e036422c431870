/**
 * Turns a store's URL, its options and the AWS environment variables into complete settings. It performs no I/O, so the
 * configuration can be checked without contacting anything.
 */
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { validateKey } from './object-keys.ts';
import { awsLocationOf, dualStackVariable, fipsVariable, s3EndpointOf } from './s3/aws-endpoints.ts';
import { findCredentialSource, type CredentialOptions, type CredentialSource } from './s3/credential-source.ts';
import { parseEndpoint, readVariable, SettingError, type Environment } from './s3/endpoints.ts';

export type StoreSettings = DirectorySettings | S3Settings;

export interface DirectorySettings {
  readonly kind: 'directory';
  /** An absolute path. */
  readonly path: string;
}

export interface S3Settings {
  readonly kind: 's3';
  readonly bucket: string;
  /** The folder that holds all objects, without slashes at its ends. Empty for the whole bucket. */
  readonly prefix: string;
  readonly region: string;
  /** The server's URL. */
  readonly endpoint: string;
  /** True if no endpoint was configured, so that the server is known to be Amazon's. */
  readonly isAmazon: boolean;
  /** Whether the bucket is named in the path instead of the host name. */
  readonly isPathStyle: boolean;
  readonly credentials: CredentialSource;
}

/** The settings as the user gave them. An option that is absent or null falls back on the environment. */
export interface StoreOptions extends CredentialOptions {
  /** `s3://bucket/prefix`, `file:///path` or a path. */
  readonly url: string;
  readonly region?: string | null;
  readonly endpoint?: string | null;
  readonly isPathStyle?: boolean | null;
}

export type ResolvedSettings =
  | { readonly ok: true; readonly settings: StoreSettings }
  | { readonly ok: false; readonly option: keyof StoreOptions; readonly error: string };

/** The region that S3-compatible servers expect unless they are configured otherwise. */
const defaultRegion = 'us-east-1';

/** `warn` is called for each environment variable that is set but has no effect. */
export function resolveStoreSettings(
  options: StoreOptions,
  env: Environment,
  warn: (message: string) => void = () => undefined,
): ResolvedSettings {
  try {
    return {
      ok: true,
      settings: /^s3:\/\//i.test(options.url) ? s3Settings(options, env, warn) : directorySettings(options.url),
    };
  } catch (error) {
    if (!(error instanceof SettingError)) throw error;
    return { ok: false, option: error.option, error: error.message };
  }
}

function directorySettings(url: string): DirectorySettings {
  const malformed = new SettingError('url', 'it must be s3://BUCKET/PREFIX, file:///PATH or the path of a directory');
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

function s3Settings(options: StoreOptions, env: Environment, warn: (message: string) => void): S3Settings {
  const [bucket = '', ...folders] = options.url.slice('s3://'.length).split('/');
  if (!/^[a-z0-9][\w.-]{1,253}[a-z0-9]$/i.test(bucket)) {
    throw new SettingError('url', 'the bucket name must be 3 to 255 letters, digits, dots, hyphens and underscores');
  }
  const prefix = folders.filter((folder) => folder !== '').join('/');
  const prefixError = prefix === '' ? null : validateKey(prefix);
  if (prefixError !== null) throw new SettingError('url', `the prefix is invalid: ${prefixError}`);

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
