/**
 * Authenticates requests to the API port by client certificate, password, bearer token or console session cookie. If the
 * cluster has no authentication, callers are anonymous. Cross-origin requests are rejected unless CORS allows them.
 *
 * Programs send their password with each request, and verifying one deliberately takes milliseconds of CPU. Successful logins
 * are therefore cached briefly, under a keyed hash. Tokens share that cache and its queue.
 */
import { createHmac, randomBytes } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { TLSSocket } from 'node:tls';
import { expectDefined, LruMap, type Clock, type Timers } from '@jackdaw/base';
import type { ConsoleUser } from '@jackdaw/console';
import { ApiError, expectOwnHost, expectOwnPage, isPrivateName, onClosed, type HttpUser } from '@jackdaw/http';
import type { ConsoleLogins } from '../console/console-logins.ts';
import { loginCheckRunner, type LoginCheckRunner } from '../console/login-checks.ts';
import type { HttpConnections } from '../../core/net/http-connections.ts';
import { anonymous } from '../../core/security/principal.ts';
import type { Cors } from './cors.ts';

export interface WebCallersOptions {
  /** Whether callers must authenticate. */
  readonly hasUsers: boolean;
  readonly logins: Pick<ConsoleLogins, 'logIn' | 'logInWithToken' | 'acceptsTokens' | 'userOfCertificate'>;
  /** Returns the user of the request's console session, if any. */
  readonly userOfSession: (request: IncomingMessage) => ConsoleUser | null;
  /** Returns the host names accepted in the Host header. */
  readonly hostNames: () => readonly string[];
  readonly onAuthenticated: (request: IncomingMessage, user: ConsoleUser) => void;
  readonly connections: Pick<HttpConnections, 'capacity'>;
  readonly cors: Cors;
  readonly clock: Clock;
  readonly timers: Timers;
}

interface Login {
  readonly user: string;
  readonly principal: ConsoleUser['principal'];
  /** The monotonic time at which a token expires. Infinity for a password. */
  readonly expiresMs: number;
}

interface CachedLogin extends Login {
  readonly untilMs: number;
}

const loginCacheMs = 60_000;
const maxCachedLogins = 1_000;
/**
 * The login queue's key for re-checking credentials that were recently valid. They queue separately, so that failed logins from
 * the same proxy address cannot delay them.
 */
const renewals = 'renewals';
const challenge = 'Basic realm="Jackdaw", charset="UTF-8"';
const tokenChallenge = 'Bearer realm="Jackdaw"';
const tokenExpired = new ApiError(401, 'LOGIN_REQUIRED', 'the bearer token has expired; send a new one');
/** The longest delay that a timer supports, about 25 days. */
const maxTimerMs = 2 ** 31 - 1;
const named = { name: 'the schema registry', remedy: 'add it to schema.registry.names' };

export class WebCallers {
  readonly #options: WebCallersOptions;
  readonly #secret = randomBytes(32);
  /** The cached logins, keyed by a hash of the credentials. */
  readonly #known = new LruMap<string, CachedLogin>(maxCachedLogins);
  /** The checks in progress, keyed by the same hash. */
  readonly #checks = new Map<string, Promise<Login | null>>();
  readonly #runCheck: LoginCheckRunner;
  /**
   * Incremented on each password change. A check that overlaps a change is not cached, because it may have used the old
   * password.
   */
  #changes = 0;
  readonly #responses = new WeakMap<IncomingMessage, ServerResponse>();

  constructor(options: WebCallersOptions) {
    this.#options = options;
    this.#runCheck = loginCheckRunner(options.connections);
  }

  /** Registers the response before `userOf` is called, so that it can add a WWW-Authenticate header. */
  expect(request: IncomingMessage, response: ServerResponse): void {
    this.#responses.set(request, response);
  }

  /** Returns the authenticated user, or throws an `ApiError`. */
  async userOf(request: IncomingMessage): Promise<HttpUser> {
    const { hasUsers, cors, hostNames } = this.#options;
    if (!cors.isAllowed(request)) expectOwnPage(request, { publicUrl: null });
    const address = (request.socket.remoteAddress ?? 'unknown').replace(/^::ffff:/, '');
    if (!hasUsers) {
      if (!isPrivateName(request)) expectOwnHost(request, { publicUrl: null, hostNames }, named);
      return { principal: anonymous, address };
    }
    const user = this.#userOfCertificate(request, address) ?? (await this.#userOfHeader(request, address));
    const found = user ?? this.#options.userOfSession(request);
    if (found !== null) {
      this.#options.onAuthenticated(request, found);
      return found;
    }
    const response = this.#responses.get(request);
    const { acceptsTokens } = this.#options.logins;
    if (response?.headersSent === false)
      response.setHeader('www-authenticate', acceptsTokens ? [challenge, tokenChallenge] : challenge);
    const remedy = `send a username and password${acceptsTokens ? ', or a valid bearer token' : ''}`;
    throw new ApiError(401, 'LOGIN_REQUIRED', `Unauthorized: ${remedy}`);
  }

  /** Evicts the cached logins of users whose credentials were changed or deleted. */
  forget(names: ReadonlySet<string>): void {
    this.#changes++;
    for (const [key, { user }] of this.#known) if (names.has(user)) this.#known.delete(key);
  }

  /** Evicts all cached logins. Called on config changes, because configs can define users. */
  forgetAll(): void {
    this.#changes++;
    this.#known.clear();
  }

  #userOfCertificate({ socket }: IncomingMessage, address: string): ConsoleUser | null {
    const certificate = socket instanceof TLSSocket ? socket.getPeerX509Certificate()?.raw : undefined;
    return certificate === undefined ? null : this.#options.logins.userOfCertificate(certificate, address);
  }

  async #userOfHeader(request: IncomingMessage, address: string): Promise<HttpUser | null> {
    const { authorization = '' } = request.headers;
    const token = /^bearer +([\w~+/.-]+=*)$/i.exec(authorization)?.[1];
    if (token !== undefined) return this.#userOfToken(request, token, address);
    const basic = basicLogin(authorization);
    if (basic === null) return null;
    const login = await this.#cachedLogin(`basic ${basic.user}\0${basic.password}`, address, async () => {
      const found = await this.#options.logins.logIn({ ...basic, address });
      return found === null ? null : { user: basic.user, principal: found.principal, expiresMs: Infinity };
    });
    return login === null ? null : { principal: login.principal, address };
  }

  /** The returned user's `sessionEnded` aborts the request when the token expires. */
  async #userOfToken(request: IncomingMessage, token: string, address: string): Promise<HttpUser | null> {
    const { logins, clock, timers } = this.#options;
    const login = await this.#cachedLogin(`bearer ${token}`, address, async () => {
      const found = await logins.logInWithToken(token, address);
      if (found.kind === 'rejected') return null;
      return { user: found.principal.name, principal: found.principal, expiresMs: clock.monotonicMs() + found.lifetimeMs };
    });
    if (login === null) return null;
    const { principal, expiresMs } = login;
    const expired = new AbortController();
    const timer = timers.setTimer(Math.min(maxTimerMs, Math.max(0, expiresMs - clock.monotonicMs())), () =>
      expired.abort(tokenExpired),
    );
    const response = expectDefined(this.#responses.get(request), 'the server registers each response');
    onClosed({ request, response }, () => timer.cancel());
    return { principal, address, expiresMs, sessionEnded: expired.signal };
  }

  /** Concurrent requests with the same credentials share one check. */
  async #cachedLogin(credentials: string, address: string, verify: () => Promise<Login | null>): Promise<Login | null> {
    const key = createHmac('sha256', this.#secret).update(credentials).digest('base64');
    const known = this.#known.get(key);
    if (known !== undefined && known.untilMs > this.#options.clock.monotonicMs()) return known;
    let check = this.#checks.get(key);
    if (check === undefined) {
      const source = known === undefined ? address : renewals;
      check = this.#runCheck(source, () => this.#check(key, verify)).finally(() => this.#checks.delete(key));
      this.#checks.set(key, check);
    }
    return check;
  }

  async #check(key: string, verify: () => Promise<Login | null>): Promise<Login | null> {
    const changes = this.#changes;
    const login = await verify();
    if (login === null) this.#known.delete(key);
    else if (changes === this.#changes) this.#remember(key, login);
    return login;
  }

  #remember(key: string, login: Login): void {
    this.#known.set(key, { ...login, untilMs: Math.min(login.expiresMs, this.#options.clock.monotonicMs() + loginCacheMs) });
  }
}

/** Parses Basic credentials (RFC 7617), or returns null if the header has none. */
function basicLogin(authorization: string): { readonly user: string; readonly password: string } | null {
  const [, encoded] = /^basic +([\w+/=-]+)$/i.exec(authorization) ?? [];
  if (encoded === undefined) return null;
  const text = Buffer.from(encoded, 'base64').toString();
  const colon = text.indexOf(':');
  return colon < 0 ? null : { user: text.slice(0, colon), password: text.slice(colon + 1) };
}
