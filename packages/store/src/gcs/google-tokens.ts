/** Requests access tokens for Google Cloud Storage, with a key or from the metadata service. */
import { sign } from 'node:crypto';
import { noProxy, type HttpProxy } from '@jackdaw/proxy';
import { accessTokenOf, type AccessToken } from '../http/access-token.ts';
import { postForm, readSecretFile, type CredentialCall, type CredentialService } from '../http/credential-cache.ts';
import { StoreError } from '../object-store.ts';
import type { GoogleTokenSource } from './gcs-settings.ts';
import { defaultTokenUrl, parseGoogleKey, type GoogleKey } from './google-key.ts';

const scope = 'https://www.googleapis.com/auth/devstorage.read_write';
/** Google accepts an assertion that is valid for at most an hour. */
const assertionSeconds = 3_600;
/** A token in a file has no known lifetime. This short one makes the cache read the file again every few seconds. */
const fileTokenLifetimeMs = 60_000;

export function googleTokenService(source: GoogleTokenSource, proxy: HttpProxy | undefined): CredentialService<AccessToken> {
  if (source.kind === 'instance') {
    const url = new URL(`${source.url}/computeMetadata/v1/instance/service-accounts/default/token`);
    const request = async (call: CredentialCall): Promise<AccessToken> =>
      accessTokenOf(await call.send({ method: 'GET', url, headers: { 'metadata-flavor': 'Google' } }), call);
    return { url: source.url, proxy: noProxy, request };
  }
  const { key, path } = source;
  const url = key.type === 'accessToken' ? defaultTokenUrl : key.tokenUrl;
  return { url, proxy, request: async (call) => await tokenFor(path === null ? key : await readKey(path), call) };
}

async function readKey(path: string): Promise<GoogleKey> {
  const key = parseGoogleKey(await readSecretFile(path));
  if (typeof key === 'string') throw new StoreError('denied', `${path} ${key}`);
  return key;
}

async function tokenFor(key: GoogleKey, call: CredentialCall): Promise<AccessToken> {
  if (key.type === 'accessToken') return { token: key.token, expiresMs: Date.now() + fileTokenLifetimeMs };
  const form =
    key.type === 'user' ? key.form : { grant_type: 'urn:ietf:params:oauth:grant-type:jwt-bearer', assertion: assertionOf(key) };
  return accessTokenOf(await postForm(key.tokenUrl, form, call), call);
}

/** Signs the JWT with which a service account asks for a token (RFC 7523). */
function assertionOf({ email, privateKey }: Extract<GoogleKey, { type: 'serviceAccount' }>): string {
  const iat = Math.floor(Date.now() / 1_000);
  const parts = [
    { alg: 'RS256', typ: 'JWT' },
    // Google accepts only its public URL as the audience, even at a private endpoint.
    { iss: email, scope, aud: defaultTokenUrl, iat, exp: iat + assertionSeconds },
  ];
  const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${text}.${sign('sha256', Buffer.from(text), privateKey).toString('base64url')}`;
}
