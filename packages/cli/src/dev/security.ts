/**
 * Sets up security for a development cluster (`dev up --secure`): a CA and an initial user, stored next to the brokers' data.
 * Secrets are passed to brokers in a file, because process arguments are visible to all local users.
 *
 * The `dev` commands have their own SASL/PLAIN credentials, which the brokers read from that file. Changes to SCRAM users and
 * passwords therefore cannot lock these commands out.
 */
import { existsSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { ClientOptions } from '@jackdaw/client';
import {
  brokerSecurity,
  clientLogin,
  clientProperties,
  authorizerEntries,
  newAuthority,
  newCertificate,
  newLogin,
  plainModule,
} from '@jackdaw/client/security';
import { retryIfDenied, removeFile } from '@jackdaw/log/system-files';
import { parseProperties } from '../input/properties.ts';
import { securityOptions } from '../input/security.ts';
import { propertiesText, writeSecretFiles } from '../security/secret-files.ts';
import type { DevState } from './state-format.ts';
import { bootstrapOf } from './state.ts';

const hosts = ['localhost', '127.0.0.1', '::1'];
export const administrator = 'admin';
/** The user name with which the `dev` commands authenticate. */
const ownName = 'jackdaw-dev';

const files = ['ca.pem', 'ca.key', 'broker.properties', 'client.properties', 'dev.properties'] as const;

/** Returns the path of a file in the cluster's `security` directory. */
export function securityFile(directory: string, name: (typeof files)[number]): string {
  return join(directory, 'security', name);
}

/** Creates any missing security files, and updates client.properties with the current ports. */
export function prepareSecurity(directory: string, state: DevState): void {
  const file = securityFile(directory, 'client.properties');
  const bootstrap = bootstrapOf(state);
  if (existsSync(file)) {
    replaceProperties(file, parseProperties(readFileSync(file, 'utf8')).set('bootstrap.servers', bootstrap));
    if (!existsSync(securityFile(directory, 'dev.properties'))) addOwnLogin(directory);
    return;
  }
  const nowMs = Date.now();
  const authority = newAuthority(nowMs);
  const own = newCertificate(authority, { name: 'localhost', hosts, nowMs });
  const login = newLogin(administrator);
  const ofBrokers = [...brokerSecurity(authority.certificate, own, login), ...authorizerEntries([administrator])];
  writeSecretFiles(
    dirname(file),
    new Map([
      ['ca.pem', authority.certificate],
      ['ca.key', authority.key],
      ['broker.properties', propertiesText([], ofBrokers)],
      ['client.properties', propertiesText([], clientProperties(bootstrap, authority.certificate, login))],
    ]),
  );
  addOwnLogin(directory);
}

/** Adds the `dev` commands' credentials to broker.properties, which may date from 0.2.0 or have been edited. */
function addOwnLogin(directory: string): void {
  const login = newLogin(ownName);
  const file = securityFile(directory, 'broker.properties');
  const entries = parseProperties(readFileSync(file, 'utf8'));
  const jaasKey = 'listener.name.sasl_ssl.plain.sasl.jaas.config';
  const line = (entries.get(jaasKey) ?? `${plainModule} required;`).replace(/;\s*$/, '');
  entries.set(jaasKey, `${line} user_${ownName}="${login.password}";`);
  for (const [key, value] of entries) entries.set(key, withOwnLogin(`${key}=${value}`).slice(key.length + 1));
  replaceProperties(file, entries);
  const authority = readFileSync(securityFile(directory, 'ca.pem'), 'utf8');
  writeSecretFiles(dirname(file), new Map([['dev.properties', propertiesText([], clientLogin('PLAIN', authority, login))]]));
}

function replaceProperties(file: string, entries: ReadonlyMap<string, string>): void {
  writeFileSync(file, propertiesText([], [...entries]), { mode: 0o600 });
}

/** Whether the brokers have an authorizer, configured in broker.properties or with `--set`. */
export function hasAuthorizer(directory: string, { sets }: DevState): boolean {
  const isSet = (value: string | undefined): boolean => (value ?? '').trim() !== '';
  const set = sets.findLast((one) => one.startsWith('authorizer.class.name='));
  if (set !== undefined) return isSet(set.slice(set.indexOf('=') + 1));
  return isSet(parseProperties(readFileSync(securityFile(directory, 'broker.properties'), 'utf8')).get('authorizer.class.name'));
}

/**
 * Extends a `key=value` setting so that the `dev` commands keep access: adds their super user or the PLAIN mechanism where
 * relevant.
 */
export function withOwnLogin(setting: string): string {
  const [key = '', value = ''] = setting.split(/=(.*)/s);
  const added = (separator: string, item: string): string =>
    value
      .split(separator)
      .map((one) => one.trim())
      .includes(item)
      ? setting
      : `${key}=${[value, item].filter((one) => one !== '').join(separator)}`;
  if (key === 'super.users') return added(';', `User:${ownName}`);
  return /(^|\.)sasl\.enabled\.mechanisms$/.test(key) ? added(',', 'PLAIN') : setting;
}

/** Returns the TLS and SASL options from client.properties. */
export function loginOfClients(directory: string): Pick<ClientOptions, 'tls' | 'sasl'> {
  return securityOptions(parseProperties(readFileSync(securityFile(directory, 'client.properties'), 'utf8')));
}

/** Returns the TLS and SASL options for the `dev` commands. Falls back to the initial user for brokers started by 0.2.0. */
export function clientSecurity(state: DevState): Pick<ClientOptions, 'tls' | 'sasl'> {
  const [broker] = state.brokers;
  if (state.isSecure !== true || broker === undefined) return {};
  const directory = dirname(broker.dataDir);
  const own = securityFile(directory, 'dev.properties');
  return existsSync(own) ? securityOptions(parseProperties(readFileSync(own, 'utf8'))) : loginOfClients(directory);
}

/**
 * Removes the files that `prepareSecurity` created. Returns the directory's path if other files remain in it, and otherwise
 * null.
 */
export function removeSecurity(directory: string): string | null {
  const path = join(directory, 'security');
  if (!existsSync(path)) return null;
  for (const name of files) retryIfDenied(() => removeFile(join(path, name)));
  if (readdirSync(path).length > 0) return path;
  retryIfDenied(() => rmdirSync(path));
  return null;
}
