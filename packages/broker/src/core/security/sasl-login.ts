/**
 * SASL authentication of one connection: the handshake, the token exchange and later re-authentication (KIP-43, KIP-152,
 * KIP-368).
 *
 * Responses, their order and their errors match Kafka's `SaslServerAuthenticator`. A client that fails receives the error after
 * a delay and is then disconnected. Kafka 0.10 clients send tokens as raw frames, which they indicate by their handshake
 * version.
 */
import type { Buffer } from 'node:buffer';
import { minOf, type Clock, type Timers } from '@jackdaw/base';
import { ErrorCode, type SaslAuthenticateResponseDraft, type SaslHandshakeResponseDraft } from '@jackdaw/protocol';
import { sleep } from '../../runtime/time/sleep.ts';
import type { Principal } from './principal.ts';
import { noAuthBytes, saslFailure, type SaslExchange, type SaslFailure, type SaslStep } from './sasl-exchange.ts';
import type { ProviderSettings } from './sasl-settings.ts';

export interface SaslMechanism {
  /** Starts a new authentication exchange. */
  begin(): SaslExchange;
  /** `connections.max.reauth.ms`. If 0, a session lasts as long as the connection, unless the credential expires earlier. */
  readonly maxReauthMs: number;
  /** The identity provider of OAUTHBEARER. Its `tls` is complete, and suits any HTTPS request to that provider. */
  readonly provider?: ProviderSettings;
}

export interface LoginEvents {
  onAccepted(login: { readonly mechanism: string; readonly principal: Principal; readonly isAgain: boolean }): void;
  onRejected(login: {
    readonly mechanism: string | null;
    readonly user: string | null;
    readonly tokenSubject: string | undefined;
    readonly reason: string;
    readonly isAgain: boolean;
  }): void;
  /** Called when a client sends a request after its session has expired. */
  onExpired(): void;
}

export interface SaslLoginOptions {
  readonly mechanisms: ReadonlyMap<string, SaslMechanism>;
  readonly failureDelayMs: number;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly events: LoginEvents;
  /** Called after each successful authentication. A re-authentication keeps the user, but may change its groups. */
  readonly onAuthenticated: (principal: Principal) => void;
  /** Closes the connection after sending the pending responses. */
  readonly end: (reason: string) => void;
}

interface Conversation {
  readonly mechanism: string;
  readonly exchange: SaslExchange;
  readonly hasBareTokens: boolean;
}

interface Session {
  readonly mechanism: string;
  readonly principal: Principal;
  /** When the session expires, in monotonic ms, or null if it never does. */
  readonly endsMs: number | null;
  readonly revocation: SaslExchange['revocation'];
}

/** Limits re-authentication, so that a client cannot keep the broker busy with it. */
const minReauthIntervalMs = 1_000;

export class SaslLogin {
  readonly #options: SaslLoginOptions;
  #conversation: Conversation | null = null;
  #session: Session | null = null;
  /** When the last re-authentication began. The initial authentication does not count. */
  #lastReauthMs = Number.NEGATIVE_INFINITY;
  #hasFailed = false;
  /** True if a rejection has been reported, and the client has yet to acknowledge it. */
  #isRejectionPending = false;

  constructor(options: SaslLoginOptions) {
    this.#options = options;
  }

  /** True if the connection is authenticated, so that non-SASL requests may be served. */
  get isDone(): boolean {
    return this.#session !== null && this.#conversation === null && !this.#hasFailed;
  }

  /** True if the next frame is a raw SASL token without a request header. */
  get expectsBareToken(): boolean {
    return this.#conversation?.hasBareTokens === true;
  }

  /** True if the client has failed to re-authenticate before its session expired. */
  get isExpired(): boolean {
    const endsMs = this.#session?.endsMs ?? null;
    return endsMs !== null && this.#options.clock.monotonicMs() > endsMs;
  }

  /** The reason why the identity of the session, or of an authentication in progress, is no longer valid. Null if it is. */
  get revocation(): string | null {
    return this.#session?.revocation?.() ?? this.#conversation?.exchange.revocation?.() ?? null;
  }

  /** Ends a fetch's wait with the session, so that a user who has left a group gets no records that arrive afterwards. */
  limitFetchWait(maxWaitMs: number): number {
    return this.#session?.principal.groups === undefined ? maxWaitMs : Math.min(maxWaitMs, this.#lifetimeMs());
  }

  async onHandshake(mechanism: string, version: number): Promise<SaslHandshakeResponseDraft> {
    const { clock, mechanisms } = this.#options;
    const names = [...mechanisms.keys()];
    if (this.isDone && !this.#mayReauthenticate) return { errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [] };
    if (this.#conversation !== null || this.#hasFailed) {
      await this.#fail('received SaslHandshake while authentication was in progress');
      return { errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [] };
    }
    const offered = mechanisms.get(mechanism);
    if (offered === undefined) {
      await this.#fail(`mechanism ${mechanism.slice(0, 40)} is not enabled; this listener supports ${names.join(', ')}`);
      return { errorCode: ErrorCode.UNSUPPORTED_SASL_MECHANISM, mechanisms: names };
    }
    if (this.#session !== null) this.#lastReauthMs = clock.monotonicMs();
    this.#conversation = { mechanism, exchange: this.#exchangeOf(mechanism, offered), hasBareTokens: version === 0 };
    return { errorCode: ErrorCode.NONE, mechanisms: names };
  }

  async onAuthenticate(token: Buffer): Promise<SaslAuthenticateResponseDraft> {
    if (this.isDone) return illegalState('SaslAuthenticate request received after successful authentication');
    if (this.#conversation === null || this.#hasFailed) {
      await this.#fail('received SaslAuthenticate without a SaslHandshake');
      return illegalState('SaslAuthenticate request received without a SaslHandshake');
    }
    const { mechanism } = this.#conversation;
    const step = await this.#step(this.#conversation, token);
    if (step.kind !== 'refused') {
      const sessionLifetimeMs = step.kind === 'accepted' ? this.#lifetimeMs() : 0;
      return { errorCode: ErrorCode.NONE, errorMessage: null, authBytes: step.authBytes, sessionLifetimeMs };
    }
    const errorMessage =
      step.clientMessage ??
      `Authentication failed during ${this.#phase} due to invalid credentials with SASL mechanism ${mechanism}`;
    return { errorCode: ErrorCode.SASL_AUTHENTICATION_FAILED, errorMessage, authBytes: noAuthBytes };
  }

  /** Returns the response bytes, or null to close the connection without a response, as these old clients expect. */
  async onBareToken(token: Buffer): Promise<Uint8Array | null> {
    if (this.#conversation === null) return null;
    const step = await this.#step(this.#conversation, token);
    return step.kind === 'refused' ? null : step.authBytes;
  }

  /** Fails the authentication, because the client sent a request that requires it to be complete. */
  async onOtherRequest(name: string): Promise<void> {
    await this.#fail(`received ${name} before authentication`);
  }

  onExpired(): void {
    this.#options.events.onExpired();
  }

  /** As in Kafka (`KafkaChannel.maybeBeginServerReauthentication`), only a session that expires can be re-authenticated. */
  get #mayReauthenticate(): boolean {
    const endsMs = this.#session?.endsMs ?? null;
    return endsMs !== null && this.#options.clock.monotonicMs() - this.#lastReauthMs >= minReauthIntervalMs;
  }

  get #phase(): string {
    return this.#session === null ? 'authentication' : 're-authentication';
  }

  #exchangeOf(mechanism: string, offered: SaslMechanism): SaslExchange {
    const before = this.#session?.mechanism ?? mechanism;
    if (before === mechanism) return offered.begin();
    const errorMessage =
      `SASL mechanism '${mechanism}' requested by client is not supported ` + `for re-authentication of mechanism '${before}'`;
    return { step: () => saslFailure(null, errorMessage, errorMessage) };
  }

  async #step(conversation: Conversation, token: Buffer): Promise<SaslStep> {
    const step = this.#checkedPrincipal(await conversation.exchange.step(token));
    if (step.kind === 'refused') await this.#fail(step.reason, step);
    else if (step.kind === 'accepted') this.#succeed(conversation, step);
    else if (step.failure !== undefined) {
      // Report the rejection now, because the client may disconnect instead of acknowledging it.
      this.#report(step.failure);
      this.#isRejectionPending = true;
    }
    return step;
  }

  /** Re-authentication must not change the principal, who owns the connection's in-flight requests and fetch session. */
  #checkedPrincipal(step: SaslStep): SaslStep {
    const before = this.#session?.principal;
    if (step.kind !== 'accepted' || before === undefined) return step;
    const { type, name, tokenSubject } = step.principal;
    if (type === before.type && name === before.name) return step;
    const errorMessage = `Cannot change principals during re-authentication from ${before.type}.${before.name}: ${type}.${name}`;
    return { ...saslFailure(name, errorMessage, errorMessage), tokenSubject };
  }

  #succeed({ mechanism, exchange }: Conversation, { principal, expiresMs }: Extract<SaslStep, { kind: 'accepted' }>): void {
    const { clock, mechanisms, events, onAuthenticated } = this.#options;
    const isAgain = this.#session !== null;
    const maxReauthMs = mechanisms.get(mechanism)?.maxReauthMs ?? 0;
    const limits = [
      ...(maxReauthMs > 0 ? [maxReauthMs] : []),
      ...(expiresMs === null ? [] : [Math.max(0, expiresMs - clock.wallMs())]),
    ];
    const endsMs = limits.length === 0 ? null : clock.monotonicMs() + minOf(limits);
    this.#session = { mechanism, principal, endsMs, revocation: exchange.revocation };
    this.#conversation = null;
    events.onAccepted({ mechanism, principal, isAgain });
    onAuthenticated(principal);
  }

  #lifetimeMs(): number {
    const endsMs = this.#session?.endsMs ?? null;
    return endsMs === null ? 0 : Math.max(0, Math.round(endsMs - this.#options.clock.monotonicMs()));
  }

  #report({ reason, user, tokenSubject }: SaslFailure): void {
    const mechanism = this.#conversation?.mechanism ?? null;
    this.#options.events.onRejected({ mechanism, user, tokenSubject, reason, isAgain: this.#session !== null });
  }

  /** The response to the failed request is the last one on the connection. */
  async #fail(reason: string, failure = saslFailure(null, reason)): Promise<void> {
    const { timers, failureDelayMs, end } = this.#options;
    this.#hasFailed = true;
    if (!this.#isRejectionPending) this.#report(failure);
    if (failureDelayMs > 0) await sleep(timers, failureDelayMs);
    end(`authentication failed: ${reason}`);
  }
}

function illegalState(errorMessage: string): SaslAuthenticateResponseDraft {
  return { errorCode: ErrorCode.ILLEGAL_SASL_STATE, errorMessage, authBytes: noAuthBytes };
}
