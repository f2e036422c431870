/**
 * Authenticates HTTP requests by the password or the bearer token in their Authorization header.
 *
 * Programs send their credentials with each request, and verifying a password deliberately takes milliseconds of CPU. Successful
 * logins are therefore cached briefly, under a keyed hash.
 */
import { createHmac, randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { LruMap, type Clock, type Ledger, type Timers } from '@jackdaw/base';
import type { ConsoleUser } from '@jackdaw/console';
import { ApiError, onClosed, type Exchange, type HttpUser } from '@jackdaw/http';
import { basicLogin } from '../../core/security/http-login.ts';
import type { ConsoleLogins } from './console-logins.ts';
import { loginCheckRunner, type LoginCheckRunner } from './login-checks.ts';

export interface HeaderLoginsOptions {
  readonly logins: Pick<ConsoleLogins, 'logIn' | 'logInWithToken'>;
  readonly connections: Pick<Ledger, 'capacity'>;
  readonly clock: Clock;
  readonly timers: Timers;
}

type Scheme = 'basic' | 'bearer';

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
const tokenExpired = new ApiError(401, 'LOGIN_REQUIRED', 'the bearer token has expired; send a new one');

export class HeaderLogins {
  readonly #options: HeaderLoginsOptions;
  readonly #secret = randomBytes(32);
  /** The cached logins, keyed by a hash of the credentials. */
  readonly #known = new LruMap<string, CachedLogin>(maxCachedLogins);
  /** The checks in progress, keyed by the same hash. */
  readonly #checks = new Map<string, Promise<Login | null>>();
  /** Tokens have their own queue, so that passwords do not wait for an unresponsive identity provider. */
  readonly #runCheck: Readonly<Record<Scheme, LoginCheckRunner>>;
  /**
   * Incremented on each password change. A check that overlaps a change is not cached, because it may have used the old
   * password.
   */
  #changes = 0;

  constructor(options: HeaderLoginsOptions) {
    this.#options = options;
    this.#runCheck = { basic: loginCheckRunner(options.connections), bearer: loginCheckRunner(options.connections) };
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

  async userOfPassword(request: IncomingMessage, address: string): Promise<HttpUser | null> {
    const basic = basicLogin(request.headers.authorization ?? '');
    if (basic === null) return null;
    const login = await this.#cachedLogin('basic', `${basic.user}\0${basic.password}`, address, async () => {
      const found = await this.#options.logins.logIn({ ...basic, address });
      return found === null ? null : { user: basic.user, principal: found.principal, expiresMs: Infinity };
    });
    return login === null ? null : { principal: login.principal, address };
  }

  /** The returned user's `sessionEnded` aborts the request when the token expires. */
  async userOfToken(exchange: Exchange, address: string): Promise<HttpUser | null> {
    const { logins, clock, timers } = this.#options;
    const token = /^bearer +([\w~+/.-]+=*)$/i.exec(exchange.request.headers.authorization ?? '')?.[1];
    if (token === undefined) return null;
    const login = await this.#cachedLogin('bearer', token, address, async () => {
      const found = await logins.logInWithToken(token, address);
      if (found.kind === 'rejected') return null;
      return { user: found.principal.name, principal: found.principal, expiresMs: clock.monotonicMs() + found.lifetimeMs };
    });
    if (login === null) return null;
    const { principal, expiresMs } = login;
    const expired = new AbortController();
    const timer = timers.setTimer(Math.max(0, expiresMs - clock.monotonicMs()), () => expired.abort(tokenExpired));
    onClosed(exchange, () => timer.cancel());
    return { principal, address, expiresMs, sessionEnded: expired.signal };
  }

  /** Concurrent requests with the same credentials share one check. */
  async #cachedLogin(
    scheme: Scheme,
    credentials: string,
    address: string,
    verify: () => Promise<Login | null>,
  ): Promise<Login | null> {
    const key = createHmac('sha256', this.#secret).update(`${scheme} ${credentials}`).digest('base64');
    const known = this.#known.get(key);
    if (known !== undefined && known.untilMs > this.#options.clock.monotonicMs()) return known;
    let check = this.#checks.get(key);
    if (check === undefined) {
      const source = known === undefined ? address : renewals;
      check = this.#runCheck[scheme](source, () => this.#check(key, verify)).finally(() => this.#checks.delete(key));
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
