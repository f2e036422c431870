/**
 * Finds the endpoint and the credentials of a Google Cloud Storage bucket. The options come first, and then the file that
 * GOOGLE_APPLICATION_CREDENTIALS names.
 *
 * Google's SDKs fall back on the machine's metadata service. That would silently give the broker the identity of its host, so
 * here it is used only if an option asks for it.
 */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { errorMessageOf } from '@jackdaw/base';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import {
  expectAtMostOne,
  parseEndpoint,
  readVariable,
  SettingError,
  type BucketLocation,
  type BucketSettings,
  type Environment,
  type OptionName,
  type StoreOptions,
} from '../setting-values.ts';
import { parseGoogleKey, type GoogleKey } from './google-key.ts';

export interface GcsSettings extends BucketSettings {
  readonly kind: 'gcs';
  readonly credentials: GoogleTokenSource | { readonly kind: 'anonymous' };
}

export type GoogleTokenSource =
  /** If the key came from a file, `path` is read again for each token. */
  | { readonly kind: 'googleKey'; readonly key: GoogleKey; readonly path: string | null }
  /** The metadata service of a virtual machine, which GKE's Workload Identity also provides to each pod. */
  | { readonly kind: 'instance'; readonly url: string };

const defaultEndpoint = 'https://storage.googleapis.com';
const defaultMetadataHost = 'metadata.google.internal';

export function gcsSettings(location: BucketLocation, options: StoreOptions, env: Environment): GcsSettings {
  const endpoint = parseEndpoint(options.endpoint ?? defaultEndpoint, 'endpoint');
  return { kind: 'gcs', ...location, endpoint, credentials: credentialsOf(options, env) };
}

function credentialsOf(options: StoreOptions, env: Environment): GcsSettings['credentials'] {
  expectAtMostOne(options, ['gcsCredentialsJson', 'gcsCredentialsPath', 'instanceMetadataUrl']);
  const { gcsCredentialsJson: json = null, gcsCredentialsPath: path = null, instanceMetadataUrl = null } = options;
  if (json !== null) return { kind: 'googleKey', key: keyOf(json, 'gcsCredentialsJson', 'it'), path: null };
  if (path !== null) return keyFile(path, 'the file');
  if (instanceMetadataUrl !== null) return { kind: 'instance', url: parseEndpoint(instanceMetadataUrl, 'instanceMetadataUrl') };
  if (options.gcsUsesDefaultCredentials === false) return { kind: 'anonymous' };
  const variable = readVariable(env, 'GOOGLE_APPLICATION_CREDENTIALS');
  if (variable !== null) return keyFile(variable.value, `the file in ${variable.name}`);
  if (options.gcsUsesDefaultCredentials === true) {
    const host = readVariable(env, 'GCE_METADATA_HOST')?.value ?? defaultMetadataHost;
    return { kind: 'instance', url: parseEndpoint(`http://${host}`, 'gcsUsesDefaultCredentials', 'http://$GCE_METADATA_HOST') };
  }
  // Google serves only HTTPS, so a plain HTTP endpoint is an emulator, which needs no credentials.
  if (options.endpoint?.startsWith('http:') === true) return { kind: 'anonymous' };
  throw new SettingError(
    'gcsCredentialsPath',
    "no Google credentials were found: set a service account's key file, or another source in " +
      'docs/operate/object-storage.md#google-cloud-storage',
  );
}

function keyFile(path: string, subject: string): GoogleTokenSource {
  // The key itself is easily given in place of its path, also in base64, and the error of `readFileSync` would repeat it.
  if (/\{|PRIVATE KEY-|^(ewo|eyJ)[\w+/]{60}/.test(path))
    throw new SettingError('gcsCredentialsPath', `${subject} must be given by its path, not its content`);
  let text: string;
  try {
    text = legacyHookDecode(readFileSync(path));
  } catch (error) {
    throw new SettingError('gcsCredentialsPath', `${subject} cannot be read: ${errorMessageOf(error)}`);
  }
  return { kind: 'googleKey', key: keyOf(text, 'gcsCredentialsPath', subject), path: resolve(path) };
}

function keyOf(text: string, option: OptionName, subject: string): GoogleKey {
  const key = parseGoogleKey(text);
  if (typeof key === 'string') throw new SettingError(option, `${subject} ${key}`);
  return key;
}
