/**
 * The sessions that began on this broker. Other brokers query them, so that only this broker ever uses a session's refresh token.
 */
import { setMaxListeners } from 'node:events';
import { Ledger, limitTable, type Timer } from '@jackdaw/base';
import { ownerOf } from '@jackdaw/http';
import type { ConsoleHost, ConsoleUser, SessionAction, SessionState, TokenGrant } from '../host.ts';

const idleMs = 60 * 60_000;
export const sessionLifetimeMs = 12 * 60 * 60_000;
const secretBytes = 32;
const refreshBackoffMs = 5_000;

interface Session {
  user: ConsoleUser;
  readonly beganMs: number;
  usedMs: number;
  /** Null for a password session. */
  tokens: Tokens | null;
  /** Aborts the session's open requests and streams on this broker, on both HTTP ports. */
  readonly ended: AbortController;
  expiryTimer: Timer;
}

interface Tokens {
  readonly refreshToken: string | null;
  /** The monotonic time at which the access token expires. */
  readonly expiresMs: number;
  refreshAtMs: number;
  /** Concurrent requests share one refresh, because providers revoke a session whose refresh token is used twice. */
  refreshing: Promise<void> | null;
}

export class SessionStore {
  readonly #host: ConsoleHost;
  /** The sessions by secret, least recently used first. */
  readonly #sessions = new Map<string, Session>();
  readonly #ledger = new Ledger(limitTable.consoleSessions.value);

  constructor(host: ConsoleHost) {
    this.#host = host;
  }

  /** Returns the new session's secret. `grant` is null for a password login. */
  begin(user: ConsoleUser, grant: TokenGrant | null): string {
    const now = this.#host.clock.monotonicMs();
    const secret = Buffer.from(this.#host.random.bytes(secretBytes)).toString('base64url');
    if (this.#ledger.free <= 0) this.#evictOne();
    this.#ledger.add(ownerOf(user), 1);
    const ended = new AbortController();
    // Lift Node's limit on listeners, because every open request of the session adds one to this signal.
    setMaxListeners(0, ended.signal);
    const expiryTimer = this.#checkExpiryIn(secret, idleMs);
    const tokens = grant === null ? null : tokensOf(grant, now);
    this.#sessions.set(secret, { user, beganMs: now, usedMs: now, tokens, ended, expiryTimer });
    return secret;
  }

  /** Returns null if the session had ended, or if its access token has expired and cannot be refreshed at the moment. */
  async query(secret: string, action: SessionAction): Promise<SessionState | null> {
    const { clock } = this.#host;
    const session = this.#sessions.get(secret);
    if (session === undefined) return null;
    const now = clock.monotonicMs();
    if (action === 'end' || now >= expiryOf(session)) {
      this.#end(secret);
      // A logout does not wait for the provider.
      if (action === 'end') this.#revoke(session).catch((error: unknown) => this.#host.onError(error));
      return action === 'end' ? { principal: session.user.principal, tokenLifetimeMs: 0 } : null;
    }
    const { tokens, ended } = session;
    if (tokens !== null && now >= tokens.refreshAtMs) {
      tokens.refreshing ??= this.#refresh(secret, session, tokens).catch((error: unknown) => this.#host.onError(error));
    }
    if (action === 'use') {
      session.usedMs = now;
      this.#sessions.delete(secret);
      this.#sessions.set(secret, session);
      if (tokens !== null && now >= tokens.expiresMs) await tokens.refreshing;
    }
    const tokenLifetimeMs = (session.tokens?.expiresMs ?? Infinity) - clock.monotonicMs();
    if (ended.signal.aborted || tokenLifetimeMs <= 0) return null;
    return { principal: session.user.principal, tokenLifetimeMs, ended: ended.signal };
  }

  /** Ends the password sessions of these users. */
  endSessionsOf(names: ReadonlySet<string>): void {
    for (const [secret, { user, tokens }] of this.#sessions)
      if (tokens === null && names.has(user.principal.name)) this.#end(secret);
  }

  close(): void {
    for (const secret of this.#sessions.keys()) this.#end(secret);
  }

  async #revoke(session: Session): Promise<void> {
    // A refresh in progress may replace the token.
    await session.tokens?.refreshing;
    const refreshToken = session.tokens?.refreshToken ?? null;
    if (refreshToken !== null) await this.#host.identityProvider?.revoke(refreshToken);
  }

  async #refresh(secret: string, session: Session, tokens: Tokens): Promise<void> {
    const { identityProvider, clock } = this.#host;
    if (identityProvider === null || tokens.refreshToken === null) return;
    const result = await identityProvider.refresh(tokens.refreshToken, session.user);
    if (result === 'unreachable') {
      tokens.refreshAtMs = clock.monotonicMs() + refreshBackoffMs;
      tokens.refreshing = null;
    } else if (typeof result === 'string' || result.principal.name !== session.user.principal.name) {
      const error = 'the access token could not be refreshed';
      this.#host.audit(session.user, {
        action: 'Logout',
        resourceType: 'listener',
        resource: 'admin',
        outcome: 'success',
        error,
      });
      this.#end(secret);
    } else {
      session.user = { ...session.user, principal: result.principal };
      session.tokens = tokensOf(result, clock.monotonicMs());
    }
  }

  /**
   * Makes room for a login by ending the least recently used session of the user who has the most sessions. Rejecting the login
   * instead would lock the user out for an hour, until a session expires.
   */
  #evictOne(): void {
    const [owner] = [...this.#ledger.usedByOwner].reduce((most, held) => (held[1] > most[1] ? held : most), ['', 0]);
    for (const [secret, { user }] of this.#sessions) if (ownerOf(user) === owner) return this.#end(secret);
  }

  #checkExpiryIn(secret: string, delayMs: number): Timer {
    return this.#host.scheduler.setTimer(delayMs, () => {
      const session = this.#sessions.get(secret);
      if (session === undefined) return;
      const remainingMs = expiryOf(session) - this.#host.clock.monotonicMs();
      if (remainingMs > 0) session.expiryTimer = this.#checkExpiryIn(secret, remainingMs);
      else this.#end(secret);
    });
  }

  #end(secret: string): void {
    const session = this.#sessions.get(secret);
    if (session === undefined) return;
    this.#sessions.delete(secret);
    this.#ledger.add(ownerOf(session.user), -1);
    session.expiryTimer.cancel();
    session.ended.abort();
  }
}

function tokensOf({ refreshToken, lifetimeMs }: TokenGrant, nowMs: number): Tokens {
  return { refreshToken, expiresMs: nowMs + lifetimeMs, refreshAtMs: nowMs + lifetimeMs / 2, refreshing: null };
}

function expiryOf({ beganMs, usedMs }: Session): number {
  return Math.min(usedMs + idleMs, beganMs + sessionLifetimeMs);
}
