/** Provides S3 credentials, and requests temporary ones from STS, a container's endpoint or the instance metadata service. */
import { noProxy, type HttpProxy } from '@jackdaw/proxy';
import {
  CredentialCache,
  postForm,
  readSecretFile,
  type CredentialCall,
  type CredentialService,
} from '../http/credential-cache.ts';
import type { HttpResponse } from '../http/http-exchange.ts';
import { parseJsonObject } from '../http/responses.ts';
import { describeErrorDocument, textOf } from '../http/xml.ts';
import { StoreError } from '../object-store.ts';
import { isHeaderText } from '../setting-values.ts';
import type { StoreCall } from '../store-calls.ts';
import type {
  ContainerSource,
  Credentials,
  CredentialSource,
  InstanceSource,
  StaticSource,
  WebIdentitySource,
} from './credential-source.ts';

interface TemporaryCredentials extends Credentials {
  readonly expiresMs: number;
}

/** Error codes of STS that come with status 400 although a retry may succeed. */
const retriableErrors: ReadonlySet<string | null> = new Set([
  'IDPCommunicationError',
  'Throttling',
  'ThrottlingException',
  'RequestLimitExceeded',
]);

export class CredentialProvider {
  readonly #supply: StaticSource | CredentialCache<TemporaryCredentials>;

  constructor(source: CredentialSource, wallMs: () => number = Date.now, proxy?: HttpProxy) {
    this.#supply = source.kind === 'static' ? source : new CredentialCache(serviceOf(source, proxy), wallMs);
  }

  /** Rejects with a `denied` or `unavailable` StoreError. */
  async get(): Promise<Credentials> {
    return this.#supply instanceof CredentialCache ? await this.#supply.get() : this.#supply;
  }

  /** Null for an access key, which cannot be renewed. */
  get cache(): CredentialCache<TemporaryCredentials> | null {
    return this.#supply instanceof CredentialCache ? this.#supply : null;
  }

  close(): void {
    this.cache?.close();
  }
}

function serviceOf(
  source: Exclude<CredentialSource, StaticSource>,
  proxy: HttpProxy | undefined,
): CredentialService<TemporaryCredentials> {
  if (source.kind === 'webIdentity') return { url: source.stsUrl, proxy, request: (call) => assumeRole(source, call) };
  if (source.kind === 'container') return { url: source.url, proxy: noProxy, request: (call) => askContainer(source, call) };
  return { url: source.url, proxy: noProxy, request: (call) => askInstance(source, call) };
}

async function assumeRole(source: WebIdentitySource, call: CredentialCall): Promise<TemporaryCredentials> {
  const form = {
    Action: 'AssumeRoleWithWebIdentity',
    Version: '2011-06-15',
    RoleArn: source.roleArn,
    RoleSessionName: source.sessionName,
    WebIdentityToken: await readSecretFile(source.tokenFile),
  };
  const xml = bodyOf(await postForm(source.stsUrl, form, call), call);
  const fields = ['AccessKeyId', 'SecretAccessKey', 'SessionToken', 'Expiration'].map((name) => textOf(xml, name)?.trim());
  return parseCredentials(fields, call);
}

async function askContainer({ url, token, tokenFile }: ContainerSource, call: CredentialCall): Promise<TemporaryCredentials> {
  const authorization = tokenFile === null ? token : await readSecretFile(tokenFile);
  const headers = authorization === null ? {} : { authorization };
  return parseJsonCredentials(await call.send({ method: 'GET', url: new URL(url), headers }), call);
}

async function askInstance({ url }: InstanceSource, call: CredentialCall): Promise<TemporaryCredentials> {
  const lifetime = { 'x-aws-ec2-metadata-token-ttl-seconds': '60' };
  const token = bodyOf(await call.send({ method: 'PUT', url: new URL(`${url}/latest/api/token`), headers: lifetime }), call);
  const headers = { 'x-aws-ec2-metadata-token': token.trim() };
  const roles = `${url}/latest/meta-data/iam/security-credentials/`;
  const names = bodyOf(await call.send({ method: 'GET', url: new URL(roles), headers }), call);
  const [role = ''] = names.trim().split('\n');
  return parseJsonCredentials(await call.send({ method: 'GET', url: new URL(roles + encodeURIComponent(role)), headers }), call);
}

function bodyOf(response: HttpResponse, call: StoreCall): string {
  const { status, body } = response;
  if (status === 200) return body.toString();
  const isRetriable = status >= 500 || status === 408 || status === 429 || retriableErrors.has(textOf(body.toString(), 'Code'));
  throw new StoreError(isRetriable ? 'unavailable' : 'denied', `${call.name} failed: ${describeErrorDocument(response)}`);
}

function parseJsonCredentials(response: HttpResponse, call: StoreCall): TemporaryCredentials {
  const { AccessKeyId, SecretAccessKey, Token, Expiration } = parseJsonObject(bodyOf(response, call));
  return parseCredentials([AccessKeyId, SecretAccessKey, Token, Expiration], call);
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
