/**
 * Fetches temporary credentials, caches them, and renews them in the background before they expire. An outage of the credential
 * service therefore affects no request until the cached credentials have expired.
 */
import { readFile } from 'node:fs/promises';
import { errorMessageOf } from '@jackdaw/base';
import { StoreError } from '../object-store.ts';
import { StoreCalls, type StoreCall } from '../store-calls.ts';
import {
  isHeaderText,
  type ContainerSource,
  type Credentials,
  type CredentialSource,
  type InstanceSource,
  type StaticSource,
  type WebIdentitySource,
} from './credential-source.ts';
import { exchange, type HttpRequest } from './http-exchange.ts';
import { describeErrorDocument, textOf } from './xml.ts';

interface TemporaryCredentials extends Credentials {
  readonly expiresMs: number;
}

const renewBeforeExpiryMs = 5 * 60_000;
/** Credentials that expire sooner than this are not used, because they might expire on the way to the server. */
const minValidityMs = 10_000;
/** The shortest interval between background renewals, in case the service fails or returns the same credentials. */
const renewBackoffMs = 10_000;
const stallTimeoutMs = 10_000;
const maxResponseBytes = 64 * 1024;
/** Error codes of STS that come with status 400 although a retry may succeed. */
const retriableErrors: ReadonlySet<string | null> = new Set([
  'IDPCommunicationError',
  'Throttling',
  'ThrottlingException',
  'RequestLimitExceeded',
]);

export class CredentialProvider {
  readonly #source: CredentialSource;
  readonly #wallMs: () => number;
  readonly #calls = new StoreCalls(stallTimeoutMs);
  #cached: TemporaryCredentials | null = null;
  #renewal: Promise<TemporaryCredentials> | null = null;
  #lastRenewalMs = Number.NEGATIVE_INFINITY;

  constructor(source: CredentialSource, wallMs: () => number = Date.now) {
    this.#source = source;
    this.#wallMs = wallMs;
  }

  /** Rejects with a `denied` or `unavailable` StoreError. */
  async get(): Promise<Credentials> {
    const source = this.#source;
    if (source.kind === 'static') return source;
    const nowMs = this.#wallMs();
    const cached = this.#cached;
    if (cached === null || cached.expiresMs - nowMs < minValidityMs) return await this.#renew(source);
    if (cached.expiresMs - nowMs < renewBeforeExpiryMs && nowMs - this.#lastRenewalMs >= renewBackoffMs) {
      // Renew in the background, and ignore a failure while the cached credentials are valid. If renewal keeps failing, the first
      // call after they expire reports the error.
      this.#renew(source).catch(() => undefined);
    }
    return cached;
  }

  /** Discards credentials that the server has rejected as expired or unknown. */
  invalidate(credentials: Credentials): void {
    if (this.#cached === credentials) this.#cached = null;
  }

  close(): void {
    this.#calls.close();
  }

  #renew(source: Exclude<CredentialSource, StaticSource>): Promise<TemporaryCredentials> {
    this.#lastRenewalMs = this.#wallMs();
    const { origin } = new URL(source.kind === 'webIdentity' ? source.stsUrl : source.url);
    this.#renewal ??= this.#calls
      .run(`the request for credentials to ${origin}`, {}, async (call) => {
        if (source.kind === 'webIdentity') this.#cached = await assumeRole(source, call);
        else this.#cached = source.kind === 'container' ? await askContainer(source, call) : await askInstance(source, call);
        return this.#cached;
      })
      .finally(() => (this.#renewal = null));
    return this.#renewal;
  }
}

async function assumeRole(source: WebIdentitySource, call: StoreCall): Promise<TemporaryCredentials> {
  const form = new URLSearchParams({
    Action: 'AssumeRoleWithWebIdentity',
    Version: '2011-06-15',
    RoleArn: source.roleArn,
    RoleSessionName: source.sessionName,
    WebIdentityToken: await readToken(source.tokenFile),
  });
  const headers = { 'content-type': 'application/x-www-form-urlencoded' };
  const xml = await fetchText({ method: 'POST', url: new URL(source.stsUrl), headers, body: Buffer.from(form.toString()) }, call);
  const fields = ['AccessKeyId', 'SecretAccessKey', 'SessionToken', 'Expiration'].map((name) => textOf(xml, name)?.trim());
  return parseCredentials(fields, call);
}

async function askContainer({ url, token, tokenFile }: ContainerSource, call: StoreCall): Promise<TemporaryCredentials> {
  const authorization = tokenFile === null ? token : await readToken(tokenFile);
  const headers = authorization === null ? {} : { authorization };
  return parseJsonCredentials(await fetchText({ method: 'GET', url: new URL(url), headers }, call), call);
}

async function askInstance({ url }: InstanceSource, call: StoreCall): Promise<TemporaryCredentials> {
  const lifetime = { 'x-aws-ec2-metadata-token-ttl-seconds': '60' };
  const token = await fetchText({ method: 'PUT', url: new URL(`${url}/latest/api/token`), headers: lifetime }, call);
  const headers = { 'x-aws-ec2-metadata-token': token.trim() };
  const roles = `${url}/latest/meta-data/iam/security-credentials/`;
  const [role = ''] = (await fetchText({ method: 'GET', url: new URL(roles), headers }, call)).trim().split('\n');
  const json = await fetchText({ method: 'GET', url: new URL(roles + encodeURIComponent(role)), headers }, call);
  return parseJsonCredentials(json, call);
}

/**
 * Reads the token that is exchanged for S3 credentials. The file is read again for every renewal, because Kubernetes rotates the
 * token.
 */
async function readToken(path: string): Promise<string> {
  try {
    return (await readFile(path, 'utf8')).trim();
  } catch (cause) {
    throw new StoreError('denied', `cannot read the token for S3 credentials: ${errorMessageOf(cause)}`, { cause });
  }
}

async function fetchText(request: Omit<HttpRequest, 'agent' | 'maxResponseBytes'>, call: StoreCall): Promise<string> {
  const { status, body } = await exchange({ ...request, agent: false, maxResponseBytes }, call);
  if (status === 200) return body.toString();
  const isRetriable = status >= 500 || status === 408 || status === 429 || retriableErrors.has(textOf(body.toString(), 'Code'));
  throw new StoreError(isRetriable ? 'unavailable' : 'denied', `${call.name} failed: ${describeErrorDocument(status, body)}`);
}

function parseJsonCredentials(json: string, call: StoreCall): TemporaryCredentials {
  let fields: unknown[] = [];
  try {
    const { AccessKeyId, SecretAccessKey, Token, Expiration } = JSON.parse(json) as Record<string, unknown>;
    fields = [AccessKeyId, SecretAccessKey, Token, Expiration];
  } catch {
    // Drop the JSON parser's error, because its message quotes the response, which may contain a secret. `parseCredentials`
    // reports the missing fields instead.
  }
  return parseCredentials(fields, call);
}

function parseCredentials(fields: readonly unknown[], call: StoreCall): TemporaryCredentials {
  const texts = fields.map((field) => (typeof field === 'string' && isHeaderText(field) ? field : null));
  const [accessKeyId = null, secretAccessKey = null, sessionToken = null, expiration = null] = texts;
  const expiresMs = Date.parse(expiration ?? '');
  if (accessKeyId === null || secretAccessKey === null || Number.isNaN(expiresMs)) {
    throw new StoreError('unavailable', `${call.name} failed: the response has no access key, secret key or expiration`);
  }
  return { accessKeyId, secretAccessKey, sessionToken, expiresMs };
}
