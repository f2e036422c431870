/**
 * Resolves the connection settings from flags, environment variables, a profile and a properties file.
 *
 * A profile is a properties file in $XDG_CONFIG_HOME/jackdaw (or ~/.config/jackdaw).
 */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { ClientOptions } from '@jackdaw/client';
import type { OpenIdSettings } from '@jackdaw/client/openid';
import { parseProxySetting, proxyKey, readTextFile, type HttpProxy } from '@jackdaw/client/security';
import { UsageError } from './failure.ts';
import type { GlobalArgs } from './global-args.ts';
import { chooseBootstrap } from './input/bootstrap-choice.ts';
import { effectiveProperties, knownProperties, type KnownProperties } from './input/client-properties.ts';
import { addJaasFileLogin } from './input/jaas-file.ts';
import { parseProperties } from './input/properties.ts';
import { parsePairs } from './input/quantities.ts';
import { securityOptions } from './input/security.ts';
import { SavedLogin } from './login/saved-login.ts';

export interface ConnectionSettings {
  readonly bootstrap: string;
  /** True if the user gave no address. */
  readonly isDefaultAddress: boolean;
  readonly client: Pick<ClientOptions, 'bootstrapServers' | 'tls' | 'sasl'>;
  /** Null unless the properties configure single sign-on. */
  readonly login: SavedLogin | null;
  /** The client properties of all sources, under their Java client names. */
  readonly properties: ReadonlyMap<string, string>;
  /** The schema registry's URL. If undefined, the cluster's own registry is used. */
  readonly registryUrl: string | undefined;
  /**
   * The registry credentials from Confluent's `basic.auth.*` properties. `isInherited` means that the SASL credentials are
   * reused.
   */
  readonly registryLogin: { readonly userInfo: string | undefined; readonly isInherited: boolean };
  /** The value of `jackdaw.http.proxy`, or undefined if it is not set. */
  readonly proxySetting: string | undefined;
  readonly proxy: HttpProxy | undefined;
  /** Warnings about properties that have no effect. */
  readonly warnings: readonly string[];
}

type Env = Readonly<Record<string, string | undefined>>;

const proxyVariable = 'JACKDAW_HTTP_PROXY';

export function connectionSettings(
  args: Pick<GlobalArgs, 'bootstrap-server' | 'profile' | 'command-config' | 'command-property'>,
  env: Env,
): ConnectionSettings {
  const profileName = args.profile ?? env['JACKDAW_PROFILE'];
  const profile = profileProperties(profileName, env);
  const configFile = args['command-config'] === undefined ? nothing : readProperties(args['command-config'], '--command-config');
  const commandLine = knownProperties(parsePairs(args['command-property'] ?? [], '--command-property'), '--command-property');
  const sources = [profile, configFile, commandLine];
  const secrets = { env, readFile: readTextFile };
  const properties = effectiveProperties(sources, secrets);
  addJaasFileLogin(properties, secrets);
  const { bootstrap, isDefaultAddress, warnings } = chooseBootstrap({
    option: args['bootstrap-server'],
    env,
    commandLine,
    configFile,
    profile,
    property: properties.get('bootstrap.servers'),
  });
  const proxyFromEnv = commandLine.properties.has(proxyKey) ? undefined : nonEmpty(env[proxyVariable]);
  const proxySetting = proxyFromEnv ?? properties.get(proxyKey);
  const parsedProxy = parseProxySetting(proxySetting, env);
  if (!parsedProxy.ok) throw new UsageError(`${proxyFromEnv === undefined ? proxyKey : proxyVariable}: ${parsedProxy.error}`);
  const { proxy } = parsedProxy;
  const securityWarnings = [...parsedProxy.warnings];
  const onWarning = (warning: string): void => void securityWarnings.push(warning);
  let login: SavedLogin | null = null;
  const signOnTokens = (provider: OpenIdSettings): SavedLogin['accessToken'] => {
    login = new SavedLogin(provider, configDirectory(env), nonEmpty(profileName) ?? 'default');
    return login.accessToken.bind(login);
  };
  const client = { bootstrapServers: bootstrap, ...securityOptions(properties, { proxy, onWarning, signOnTokens }) };
  const registryFromEnv = commandLine.properties.has('schema.registry.url') ? undefined : env['JACKDAW_SCHEMA_REGISTRY'];
  const registryUrl = nonEmpty(registryFromEnv) ?? nonEmpty(properties.get('schema.registry.url')?.split(',')[0]);
  const ofRegistry = (name: string): string | undefined => properties.get(`schema.registry.${name}`) ?? properties.get(name);
  const registryLogin = {
    userInfo: nonEmpty(ofRegistry('basic.auth.user.info')),
    isInherited: ofRegistry('basic.auth.credentials.source')?.trim() === 'SASL_INHERIT',
  };
  return {
    bootstrap,
    isDefaultAddress,
    client,
    login,
    properties,
    registryUrl,
    registryLogin,
    proxySetting,
    proxy,
    warnings: [...sources.flatMap((source) => source.warnings), ...warnings, ...securityWarnings],
  };
}

/** Returns the servers to connect to. If the user gave no address, these may be a development cluster's other brokers. */
export async function resolveBootstrap(
  settings: ConnectionSettings,
  env: Env,
  notify?: (notice: string) => void,
): Promise<string> {
  if (!settings.isDefaultAddress) return settings.bootstrap;
  const { findFallback } = await import('./dev/fallback-brokers.ts');
  const fallback = await findFallback(env);
  if (fallback !== undefined) notify?.(fallback.notice);
  return fallback?.bootstrapServers ?? settings.bootstrap;
}

export function expectLogin({ login }: ConnectionSettings): SavedLogin {
  if (login !== null) return login;
  throw new UsageError(
    'the client properties do not configure single sign-on',
    'use a --profile with security.protocol=SASL_SSL, sasl.mechanism=OAUTHBEARER, jackdaw.oidc.issuer.url and ' +
      'jackdaw.oidc.client.id, and without sasl.oauthbearer.token.endpoint.url',
  );
}

function nonEmpty(value: string | undefined): string | undefined {
  return value === undefined || value.trim() === '' ? undefined : value.trim();
}

/** Returns the client properties of a mirror's source cluster, given as a properties file or as bootstrap addresses. */
export function sourceProperties(source: string, env: Env): Map<string, string> {
  if (!existsSync(source) && /^[\w.[\]:-]+:\d+(,[\w.[\]:-]+:\d+)*$/.test(source)) return new Map([['bootstrap.servers', source]]);
  const properties = effectiveProperties([readProperties(source, '--source')], { env, readFile: readTextFile });
  if ((properties.get('bootstrap.servers') ?? '') === '')
    throw new UsageError(`--source ${source}: bootstrap.servers is missing`);
  return properties;
}

const nothing: KnownProperties = { origin: '', properties: new Map(), ignoredAddresses: [], warnings: [] };

function profileProperties(name: string | undefined, env: Env): KnownProperties {
  if (name === undefined || name === '') return nothing;
  if (!/^[A-Za-z0-9_-]+$/.test(name)) throw new UsageError(`--profile: "${name}" is not a valid profile name`);
  return readProperties(join(configDirectory(env), `${name}.properties`), `--profile ${name}`);
}

function configDirectory(env: Env): string {
  return join(env['XDG_CONFIG_HOME'] ?? join(homedir(), '.config'), 'jackdaw');
}

function readProperties(file: string, option: string): KnownProperties {
  if (!existsSync(file)) throw new UsageError(`${option}: file not found: ${file}`);
  const origin = `${option} ${file}`;
  return knownProperties(parseProperties(readTextFile(file), origin), origin);
}
