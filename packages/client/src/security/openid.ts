/**
 * The entry point `@jackdaw/client/openid`: an OpenID Connect client for the console and for `jackdaw login`. Import it lazily.
 *
 * `openid-client` implements the flows, and validates the state, the nonce and the ID token. The broker validates access tokens.
 */
import { Buffer } from 'node:buffer';
import type { ConnectionOptions } from 'node:tls';
import { printableReason, secretsOf, type HttpProxy } from '@jackdaw/proxy';
import * as oidc from 'openid-client';
import { HttpError, reasonNoteOf, requestText } from './http-json.ts';
import type { LoginParameters } from './login-parameters.ts';

export interface OpenIdSettings {
  readonly issuer: string;
  readonly clientId: string;
  /** Null for a public client. */
  readonly clientSecret: string | null;
  /** Space-separated. `openid` is always added. */
  readonly scope: string;
  /** Added to the request that begins a login. */
  readonly parameters?: LoginParameters;
  readonly tls: ConnectionOptions;
  readonly proxy?: HttpProxy | undefined;
}

/** The values that tie the provider's redirect to the login that caused it. All are in base64url. */
export interface LoginSecrets {
  readonly state: string;
  readonly nonce: string;
  /** PKCE's code verifier (RFC 7636). */
  readonly verifier: string;
}

export interface PendingLogin extends LoginSecrets {
  /** The provider's login page. */
  readonly url: string;
}

export interface OpenIdTokens {
  readonly accessToken: string;
  readonly refreshToken: string | null;
  /** Null if the provider does not state it. */
  readonly lifetimeMs: number | null;
}

/** The message never contains a token. */
export class OpenIdError extends Error {
  override readonly name = 'OpenIdError';
  /** The provider did not respond properly, it returned an OAuth error, or its response failed validation. */
  readonly kind: 'unreachable' | 'denied' | 'rejected';

  constructor(kind: OpenIdError['kind'], message: string) {
    super(message);
    this.kind = kind;
  }
}

const timeoutMs = 10_000;

/** All methods reject with {@link OpenIdError}. */
export class OpenIdClient {
  readonly #settings: OpenIdSettings;
  readonly #scope: string;
  #config: oidc.Configuration | null = null;
  #discovery: Promise<oidc.Configuration> | null = null;

  constructor(settings: OpenIdSettings) {
    this.#settings = settings;
    this.#scope = [...new Set(`openid ${settings.scope}`.trim().split(/\s+/))].join(' ');
  }

  /**
   * Begins the authorization code flow. It repeats the discovery, so that no browser is sent to a provider that is down. See
   * {@link needsConsent} for `asksForConsent`.
   */
  async begin(callback: URL, { asksForConsent = false } = {}): Promise<PendingLogin> {
    await this.#discover();
    return this.#call(async (config) => {
      const [state, nonce, verifier] = [oidc.randomState(), oidc.randomNonce(), oidc.randomPKCECodeVerifier()];
      const params = await this.#loginRequest(verifier, { redirect_uri: callback.href, state, nonce });
      if (asksForConsent) params.set('prompt', 'consent');
      return { url: oidc.buildAuthorizationUrl(config, params).href, state, nonce, verifier };
    });
  }

  /** `callback` includes the parameters of the provider's redirect. */
  complete(callback: URL, { state, nonce, verifier }: LoginSecrets): Promise<OpenIdTokens> {
    const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier };
    return this.#call(async (config) => tokensOf(await oidc.authorizationCodeGrant(config, callback, checks, this.#resources())));
  }

  /**
   * Whether to repeat a login with `asksForConsent`, to get a refresh token. A strict provider ignores `offline_access` without
   * `prompt=consent` (OpenID Connect Core, section 11). The first attempt omits it, because other providers would show a consent
   * page at every login, and Microsoft Entra ID would turn away users who may not consent for themselves.
   */
  needsConsent({ refreshToken }: OpenIdTokens): boolean {
    const hasPrompt = this.#settings.parameters?.some(([name]) => name === 'prompt') === true;
    return refreshToken === null && !hasPrompt && this.#scope.split(' ').includes('offline_access');
  }

  /** Runs the device flow (RFC 8628). `prompt` tells the user where to enter the code. */
  logInWithDevice(prompt: (url: string, code: string) => void): Promise<OpenIdTokens> {
    return this.#call(async (config) => {
      if (config.serverMetadata().device_authorization_endpoint === undefined)
        throw new OpenIdError('rejected', 'the identity provider does not offer logins with a device code; use a browser');
      // If a client requires PKCE, Keycloak requires it in this flow too.
      const verifier = oidc.randomPKCECodeVerifier();
      const device = await oidc.initiateDeviceAuthorization(config, await this.#loginRequest(verifier));
      prompt(device.verification_uri_complete ?? device.verification_uri, device.user_code);
      return tokensOf(await oidc.pollDeviceAuthorizationGrant(config, device, this.#resources({ code_verifier: verifier })));
    });
  }

  /** The caller must use the returned refresh token next, because the provider may have rotated it. */
  refresh(refreshToken: string): Promise<OpenIdTokens> {
    return this.#call(async (config) => {
      // Microsoft Entra ID needs the scope again. A provider that granted only a part of it may reject it, and needs none.
      const response = await oidc
        .refreshTokenGrant(config, refreshToken, this.#resources({ scope: this.#scope }))
        .catch((error: unknown) => {
          if (!(error instanceof oidc.ResponseBodyError) || error.error !== 'invalid_scope') throw error;
          return oidc.refreshTokenGrant(config, refreshToken, this.#resources());
        });
      return tokensOf(response, refreshToken);
    });
  }

  /** Revokes the token, if the provider supports that (RFC 7009). */
  revoke(refreshToken: string): Promise<void> {
    return this.#call(async (config) => {
      if (config.serverMetadata().revocation_endpoint === undefined) return;
      await oidc.tokenRevocation(config, refreshToken, { token_type_hint: 'refresh_token' });
    });
  }

  async #loginRequest(verifier: string, more: Readonly<Record<string, string>> = {}): Promise<URLSearchParams> {
    const challenge = { code_challenge: await oidc.calculatePKCECodeChallenge(verifier), code_challenge_method: 'S256' };
    return new URLSearchParams([
      ...(this.#settings.parameters ?? []),
      ...Object.entries({ scope: this.#scope, ...challenge, ...more }),
    ]);
  }

  /** Returns the parameters of a token request, which repeats the login's `resource` (RFC 8707). */
  #resources(more: Readonly<Record<string, string>> = {}): URLSearchParams {
    const resources = this.#settings.parameters?.filter(([name]) => name === 'resource') ?? [];
    return new URLSearchParams([...resources, ...Object.entries(more)]);
  }

  async #call<T>(call: (config: oidc.Configuration) => Promise<T>): Promise<T> {
    const config = this.#config ?? (await this.#discover());
    try {
      return await call(config);
    } catch (error) {
      throw openIdErrorOf(error);
    }
  }

  async #discover(): Promise<oidc.Configuration> {
    const { issuer, clientId, clientSecret } = this.#settings;
    try {
      this.#discovery ??= oidc.discovery(new URL(issuer), clientId, undefined, clientAuthOf(clientSecret), {
        [oidc.customFetch]: withBasicFallback(fetchWith(this.#settings)),
        execute: issuer.startsWith('http:') ? [oidc.allowInsecureRequests] : [],
      });
      this.#config = await this.#discovery;
      return this.#config;
    } catch (error) {
      throw new OpenIdError('unreachable', `cannot read the OpenID configuration of ${issuer}: ${openIdErrorOf(error).message}`);
    } finally {
      this.#discovery = null;
    }
  }
}

/** Prefers to send the secret in the body, because providers disagree on how it is encoded in a Basic header. */
function clientAuthOf(secret: string | null): oidc.ClientAuth {
  if (secret === null) return oidc.None();
  return (server, ...request) => {
    const canPost = server.token_endpoint_auth_methods_supported?.includes('client_secret_post') === true;
    (canPost ? oidc.ClientSecretPost(secret) : oidc.ClientSecretBasic(secret))(server, ...request);
  };
}

/**
 * Repeats a request with the secret in a Basic header, if the provider rejected it in the body. The discovery lists the
 * provider's methods, but a client may be registered for only one of them.
 */
function withBasicFallback(send: oidc.CustomFetch): oidc.CustomFetch {
  return async (url, request) => {
    const response = await send(url, request);
    const { body, headers } = request;
    if (response.ok || !(body instanceof URLSearchParams) || !body.has('client_secret')) return response;
    if (oauthErrorIn(await response.clone().text())?.code !== 'invalid_client') return response;
    const login = ['client_id', 'client_secret'].map((name) => encodeURIComponent(body.get(name) ?? '')).join(':');
    const rest = new URLSearchParams([...body].filter(([name]) => name !== 'client_id' && name !== 'client_secret'));
    return send(url, {
      ...request,
      body: rest,
      headers: { ...headers, authorization: `Basic ${Buffer.from(login).toString('base64')}` },
    });
  };
}

/** Replaces the global `fetch`, which cannot be given CA certificates. */
function fetchWith({ tls, proxy }: OpenIdSettings): oidc.CustomFetch {
  return async (url, { headers, body }) => {
    const form = body instanceof URLSearchParams && ({ method: 'POST', body: body.toString() } as const);
    const request = { url, headers, ...form, timeoutMs, tls, proxy };
    const { status, text } = await requestText(request);
    const responseWith = (json: string): Response =>
      new Response(json, { status, headers: { 'content-type': 'application/json' } });
    if (status === 200) return responseWith(text);
    const error = oauthErrorIn(text);
    // OAuth's errors have one of these statuses. Any other is an outage or a wrong URL, and must not end a session.
    // Auth0 uses 429 for the device flow's slow_down, and also for its rate limits.
    if (error === null || !([400, 401, 403].includes(status) || (status === 429 && error.code === 'slow_down')))
      throw new HttpError(`${url} responded with status ${status}${reasonNoteOf(request, text)}`, status);
    const description = printableReason(
      error.description,
      secretsOf({ url: new URL(url), headers, form: form ? form.body : '' }),
    );
    return responseWith(JSON.stringify({ error: error.code, error_description: description }));
  };
}

/** Parses the error response of RFC 6749, section 5.2. Returns null for any other, such as a firewall's page. */
function oauthErrorIn(responseText: string): { readonly code: string; readonly description: string } | null {
  try {
    const { error: code, error_description: description } = JSON.parse(responseText) as Record<string, unknown>;
    return typeof code === 'string' ? { code, description: typeof description === 'string' ? description : '' } : null;
  } catch {
    return null;
  }
}

function tokensOf(response: oidc.TokenEndpointResponse, previousRefreshToken: string | null = null): OpenIdTokens {
  const { access_token: accessToken, refresh_token: refreshToken = previousRefreshToken, expires_in: seconds } = response;
  return { accessToken, refreshToken, lifetimeMs: seconds === undefined ? null : seconds * 1_000 };
}

function openIdErrorOf(error: unknown): OpenIdError {
  if (error instanceof OpenIdError) return error;
  if (error instanceof oidc.ResponseBodyError || error instanceof oidc.AuthorizationResponseError) {
    const reason = [error.error, error.error_description].filter(Boolean).join(': ');
    return new OpenIdError('denied', `the identity provider responded with ${JSON.stringify(reason.slice(0, 300))}`);
  }
  if (error instanceof HttpError) return new OpenIdError('unreachable', error.message);
  if (!(error instanceof Error)) return new OpenIdError('rejected', String(error));
  // The library wraps specific errors in general ones. Stop before a JSON syntax error, which quotes the response.
  const hasDetail = error.cause instanceof Error && !(error.cause instanceof SyntaxError);
  return hasDetail ? openIdErrorOf(error.cause) : new OpenIdError('rejected', error.message);
}
