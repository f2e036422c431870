/**
 * The schema registry client. By default it uses the cluster's own registry, with the address from the brokers' configs and the
 * same credentials and certificates as for the brokers. An external registry receives the cluster's credentials only if
 * Confluent's client properties request that.
 */
import type { ClientOptions } from '@jackdaw/client';
import {
  noProxy,
  openRequest,
  printableReason,
  reasonIn,
  routeNoteOf,
  secretsOf,
  type HttpProxy,
} from '@jackdaw/client/security';
import { settingsOfBrokers } from '../broker-settings.ts';
import type { Context } from '../command.ts';
import { CommandError, exitCodes, UsageError } from '../failure.ts';
import { text } from '../input/options.ts';
import { connectionSettings } from '../settings.ts';

export interface RegistryRequest {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly body?: unknown;
  /** Ignores a `/contexts/NAME` at the end of the registry's URL. */
  readonly isWithoutContext?: boolean;
}

export interface RegistryClient {
  /** The registry's URL, without credentials. */
  readonly url: string;
  /** Sends a request and returns the parsed JSON response. Throws a CommandError with the registry's message on failure. */
  request<Result>(path: string, request?: RegistryRequest): Promise<Result>;
}

/** An error response from the registry. `registryCode` is the registry's error code, such as 40401. */
export class RegistryError extends CommandError {
  readonly registryCode: number;

  constructor(registryCode: number, message: string) {
    super(message.includes(' is ambiguous: ') ? 'AMBIGUOUS_SCHEMA' : errorNameOf(registryCode), message, {
      ...hintOf(registryCode),
    });
    this.registryCode = registryCode;
  }
}

export const registryOption = text(
  'schema-registry',
  "The schema registry URL, or set JACKDAW_SCHEMA_REGISTRY; default the cluster's own registry",
);

/** Creates the registry client. `given` is the value of {@link registryOption}. */
export async function registryOf(context: Context, given: string | undefined): Promise<RegistryClient> {
  const { client, registryUrl, registryLogin, proxy } = connectionSettings(context.globals, context.env);
  const named = given ?? registryUrl;
  const url = named === undefined ? await urlOfCluster(context) : parsedUrl(named);
  const isOwn = named === undefined || registryLogin.isInherited || hostsOf(client.bootstrapServers).includes(url.hostname);
  // If the Kafka connection uses TLS, never send its password to another host in cleartext.
  const isSafe = url.protocol === 'https:' || client.tls === undefined || loopback.test(url.hostname);
  const logins = {
    userInfo: registryLogin.userInfo,
    sasl: isOwn && isSafe ? client.sasl : undefined,
  };
  const baseUrl = `${url.protocol}//${url.host}${url.pathname.replace(/\/$/, '')}`;
  const rootUrl = baseUrl.replace(/(?<!\/)\/contexts\/[^/]+$/, '');
  return {
    url: baseUrl,
    request: (path, request = {}) =>
      ask(`${request.isWithoutContext === true ? rootUrl : baseUrl}${path}`, request, {
        // A command can run for longer than a token is valid.
        authorize: (rejected) => authorizationFor(url, logins, rejected),
        tls: client.tls,
        // An address from the brokers' configs is a broker's, which the CLI has just reached directly.
        proxy: named === undefined ? noProxy : proxy,
        timeoutMs: context.timeoutMs,
      }),
  };
}

interface RequestSettings {
  /** Returns the Authorization header, if any. `rejected` is a bearer token to replace. */
  readonly authorize: (rejected?: string) => Promise<string | null>;
  readonly tls: ClientOptions['tls'];
  readonly proxy: HttpProxy | undefined;
  readonly timeoutMs: number;
}

interface RegistryResponse {
  readonly status: number;
  readonly text: string;
  /** The credentials that the request contained. */
  readonly secrets: readonly string[];
}

function parsedUrl(given: string): URL {
  if (given === 'off')
    throw new UsageError('this command needs the schema registry', 'omit --schema-registry off, or give a URL');
  const withProtocol = /^https?:\/\//.test(given) ? given : `http://${given}`;
  if (URL.canParse(withProtocol)) return new URL(withProtocol);
  throw new UsageError(`--schema-registry: "${given}" is not a URL`, 'for example http://localhost:8081');
}

/**
 * Returns the schema registry URL of the first broker that responds and serves a registry. Reading the two configs that this
 * needs requires no ACL.
 */
async function urlOfCluster(context: Context): Promise<URL> {
  const cluster = await context.connect();
  const [portKey, protocolKey] = ['schema.registry.port', 'schema.registry.security.protocol'];
  const hasRegistry = (settings: ReadonlyMap<string, string>): boolean => Number(settings.get(portKey)) > 0;
  const described = await settingsOfBrokers(cluster, [portKey, protocolKey], hasRegistry);
  for (const [id, settings] of described) {
    const host = cluster.brokers.get(id)?.host ?? '';
    if (!hasRegistry(settings) || host === '') continue;
    const protocol = settings.get(protocolKey) === 'SSL' ? 'https' : 'http';
    return new URL(`${protocol}://${host.includes(':') ? `[${host}]` : host}:${settings.get(portKey)}`);
  }
  if (described.size === 0) {
    const options = { exitCode: exitCodes.unreachable, hint: 'pass --schema-registry' };
    throw new CommandError(
      'CANNOT_CONNECT',
      'no broker responded to the request for the address of the schema registry',
      options,
    );
  }
  throw new CommandError('NO_SCHEMA_REGISTRY', `no broker at ${context.bootstrap} serves a schema registry`, {
    hint: 'set schema.registry.port=8081 on the brokers, or pass --schema-registry',
  });
}

const loopback = /^(localhost|127\.[\d.]+|\[::1\])$/;

function hostsOf(bootstrapServers: ClientOptions['bootstrapServers']): readonly string[] {
  return [bootstrapServers].flat().flatMap((list) => list.split(',').map((server) => server.trim().replace(/:\d+$/, '')));
}

interface Logins {
  /** Basic auth credentials in the form `user:password`. */
  readonly userInfo: string | undefined;
  readonly sasl: ClientOptions['sasl'];
}

async function authorizationFor(
  { username, password }: URL,
  { userInfo, sasl }: Logins,
  rejected?: string,
): Promise<string | null> {
  if (username !== '') return basic(decodeURIComponent(username), decodeURIComponent(password));
  if (userInfo !== undefined) return `Basic ${Buffer.from(userInfo).toString('base64')}`;
  if (sasl === undefined) return null;
  return sasl.mechanism === 'OAUTHBEARER' ? `Bearer ${await sasl.token(rejected)}` : basic(sasl.username, sasl.password);
}

function basic(user: string, password: string): string {
  return `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
}

async function ask<Result>(url: string, request: RegistryRequest, settings: RequestSettings): Promise<Result> {
  const login = await settings.authorize();
  let response = await exchange(url, request, login, settings);
  if (response.status === 401 && login?.startsWith('Bearer ') === true) {
    response = await exchange(url, request, await settings.authorize(login.slice('Bearer '.length)), settings);
  }
  if (response.status === 200) return parsed(response.text) as Result;
  throw errorOf(response);
}

function errorOf({ status, text, secrets }: RegistryResponse): RegistryError {
  const { error_code: code, message } = (parsed(text) ?? {}) as { error_code?: number; message?: unknown };
  // The registry's own messages are kept whole, because they list a schema's problems. Only a failed login may quote a secret.
  if (code !== undefined && typeof message === 'string' && status !== 401) return new RegistryError(code, message);
  return new RegistryError(code ?? status, printableReason(reasonIn(text), secrets) || `status ${status}`);
}

function exchange(
  url: string,
  { method = 'GET', body }: RegistryRequest,
  login: string | null,
  { tls, proxy, timeoutMs }: RequestSettings,
): Promise<RegistryResponse> {
  const headers = {
    accept: 'application/vnd.schemaregistry.v1+json',
    ...(login !== null && { authorization: login }),
    ...(body !== undefined && { 'content-type': 'application/vnd.schemaregistry.v1+json' }),
  };
  return new Promise((resolve, reject) => {
    const fail = (error: Error): void => {
      const options = {
        exitCode: exitCodes.unreachable,
        cause: error,
        hint: 'check the URL, or specify another one with --schema-registry',
      };
      const reason = `${error.message}${routeNoteOf(new URL(url), proxy)}`;
      reject(new CommandError('CANNOT_CONNECT', `the schema registry at ${url} cannot be reached: ${reason}`, options));
    };
    const sent = openRequest(new URL(url), { method, headers, timeoutMs, agent: false, tls, proxy });
    sent.on('response', (response) => {
      let text = '';
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => (text += chunk));
      response.on('error', fail);
      response.on('end', () =>
        resolve({ status: response.statusCode ?? 0, text, secrets: secretsOf({ url: new URL(url), headers }) }),
      );
    });
    sent.on('timeout', () => sent.destroy(new Error(`no response within ${timeoutMs} ms`)));
    sent.on('error', fail);
    sent.end(body === undefined ? undefined : JSON.stringify(body));
  });
}

/** Parses a response body. Returns null if it is not JSON, in which case the server is not a registry. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

const errorNames: ReadonlyMap<number, string> = new Map([
  [401, 'NOT_LOGGED_IN'],
  [403, 'NOT_ALLOWED'],
  [409, 'INCOMPATIBLE_SCHEMA'],
  [40401, 'SUBJECT_NOT_FOUND'],
  [40402, 'VERSION_NOT_FOUND'],
  [40403, 'SCHEMA_NOT_FOUND'],
  [40404, 'SUBJECT_DELETED'],
  [40405, 'SUBJECT_NOT_DELETED'],
  [40406, 'VERSION_DELETED'],
  [40407, 'VERSION_NOT_DELETED'],
  [40901, 'INCOMPATIBLE_SCHEMA'],
  [42201, 'INVALID_SCHEMA'],
  [42205, 'READ_ONLY'],
  [42206, 'SCHEMA_IN_USE'],
]);

const hints: ReadonlyMap<number, string> = new Map([
  [401, 'provide credentials with --command-config, or in the --schema-registry URL'],
  [403, "ask an administrator for an ACL on the subject's topic (`jackdaw acl allow`)"],
  [40401, 'see `jackdaw schema list`'],
  [40402, 'see `jackdaw schema versions SUBJECT`'],
  [40405, 'delete it first without --permanent'],
  [40407, 'delete it first without --permanent'],
  [40901, 'run `jackdaw schema check SUBJECT FILE` for the reasons, and `jackdaw schema compat SUBJECT` for the level'],
  [42206, 'first delete the schemas that reference it'],
]);

function errorNameOf(code: number): string {
  return errorNames.get(code) ?? `REGISTRY_${code}`;
}

function hintOf(code: number): { readonly hint?: string } {
  const hint = hints.get(code);
  return hint === undefined ? {} : { hint };
}
