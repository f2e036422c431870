/**
 * Authenticates the connections of one listener with TLS, client certificates and SASL.
 *
 * The guard is created at startup from the listener's settings. Each connection must complete the handshakes of the listener's
 * protocol before it is served. A PLAINTEXT listener has no guard.
 */
import type { Buffer } from 'node:buffer';
import { Socket } from 'node:net';
import { assert, type Clock, type Timers } from '@jackdaw/base';
import { subjectOf } from '@jackdaw/pki';
import type { ClientSocket } from '../../runtime/platform/socket-network.ts';
import type { Notices } from '../../runtime/logging/notices.ts';
import { anonymous, userPrincipal, type Principal } from './principal.ts';
import type { PrincipalMapping } from './principal-mapping.ts';
import { SaslLogin, type LoginEvents, type SaslMechanism } from './sasl-login.ts';
import { sliceWrites } from './sliced-writes.ts';
import { dropSecured, type TlsAcceptor } from './tls-acceptor.ts';

export interface ListenerGuardOptions {
  readonly listener: string;
  /** Null if the listener has no TLS. */
  readonly acceptor: TlsAcceptor | null;
  /** Maps client certificates to principal names. Null if no certificate is requested or SASL determines the principal. */
  readonly mapping: PrincipalMapping | null;
  /** Null if the listener has no SASL. */
  readonly mechanisms: ReadonlyMap<string, SaslMechanism> | null;
  /** The maximum frame size before authentication. */
  readonly maxLoginFrameBytes: number;
  /** The time within which a connection must authenticate. */
  readonly loginTimeoutMs: number;
  /** The value of `connection.failed.authentication.delay.ms`. */
  readonly failureDelayMs: number;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: LoginLog;
}

/** The details of an authentication attempt that are written to the log. */
export interface LoginReport {
  readonly listener: string;
  readonly client: string;
  readonly mechanism: string | null;
  readonly user: string | null;
  /** The `sub` claim of a rejected access token, if its signature is valid. */
  readonly tokenSubject?: string | undefined;
}

export interface LoginLog {
  onLogin(login: LoginReport): void;
  onLoginFailed(login: LoginReport, reason: string): void;
}

/** The logger for all listener security events. */
export interface SecurityLog extends LoginLog, Notices {
  onKeySetFailure(listener: string, error: unknown): void;
}

export interface LoginCounts {
  accepted: number;
  rejected: number;
  acceptedAgain: number;
  refusedAgain: number;
  /** The number of connections that sent a request after their SASL session had expired. */
  expired: number;
}

export interface SecuredSocket {
  readonly socket: ClientSocket;
  readonly principal: Principal;
}

/** A connection that has not authenticated yet. */
interface UnauthenticatedConnection {
  readonly remoteAddress: string;
  markAuthenticated(principal: Principal): void;
  /** Closes the connection after sending the responses to earlier requests. */
  closeAfterResponses(reason: string): void;
}

export class ListenerGuard {
  readonly counts: LoginCounts = { accepted: 0, rejected: 0, acceptedAgain: 0, refusedAgain: 0, expired: 0 };
  readonly maxLoginFrameBytes: number;
  readonly loginTimeoutMs: number;
  readonly #options: ListenerGuardOptions;

  constructor(options: ListenerGuardOptions) {
    this.#options = options;
    this.maxLoginFrameBytes = options.maxLoginFrameBytes;
    this.loginTimeoutMs = options.loginTimeoutMs;
  }

  get hasSasl(): boolean {
    return this.#options.mechanisms !== null;
  }

  /** The SASL mechanisms enabled on this listener. */
  get mechanisms(): ReadonlyMap<string, SaslMechanism> {
    return this.#options.mechanisms ?? new Map();
  }

  /** Performs the TLS handshake if the listener has TLS. Calls `done` with null if it fails. */
  secure(socket: ClientSocket, done: (secured: SecuredSocket | null) => void): void {
    const { acceptor } = this.#options;
    if (acceptor === null) return done({ socket, principal: anonymous });
    assert(socket instanceof Socket, 'TLS needs a socket of the system');
    const client = socket.remoteAddress ?? '-';
    acceptor.accept(socket, {
      onFailed: ({ reason, certificate }) => {
        this.#recordFailure({ client, mechanism: 'TLS', user: certificate === null ? null : subjectOf(certificate) }, reason);
        done(null);
      },
      onSecure: (secured) => {
        const principal = this.#principalOf(secured.getPeerX509Certificate()?.raw ?? null, client);
        if (principal === null) dropSecured(secured);
        else sliceWrites(secured);
        done(principal === null ? null : { socket: secured, principal });
      },
    });
  }

  /** Creates a connection's SASL authenticator. Returns null if the listener has no SASL. */
  loginOf(connection: UnauthenticatedConnection): SaslLogin | null {
    const { mechanisms, failureDelayMs, clock, timers } = this.#options;
    if (mechanisms === null) return null;
    const onAuthenticated = (principal: Principal): void => connection.markAuthenticated(principal);
    const end = (reason: string): void => connection.closeAfterResponses(reason);
    return new SaslLogin({ mechanisms, failureDelayMs, clock, timers, events: this.#eventsOf(connection), onAuthenticated, end });
  }

  onLoginTimeout(connection: UnauthenticatedConnection): void {
    this.#recordFailure(
      { client: connection.remoteAddress, mechanism: null, user: null },
      `the client did not authenticate within ${this.loginTimeoutMs} ms`,
    );
  }

  #eventsOf({ remoteAddress: client }: UnauthenticatedConnection): LoginEvents {
    return {
      onAccepted: ({ mechanism, principal, isAgain }) => {
        if (isAgain) this.counts.acceptedAgain++;
        else this.counts.accepted++;
        this.#options.log.onLogin({ listener: this.#options.listener, client, mechanism, user: principal.name });
      },
      onRejected: ({ mechanism, user, tokenSubject, reason, isAgain }) => {
        if (isAgain) this.counts.refusedAgain++;
        this.#recordFailure({ client, mechanism, user, tokenSubject }, reason);
      },
      onExpired: () => {
        this.counts.expired++;
      },
    };
  }

  /** Returns null if no principal mapping rule matches the certificate. */
  #principalOf(certificate: Buffer | null, client: string): Principal | null {
    const { mapping, log, listener } = this.#options;
    if (this.hasSasl) return anonymous;
    const subject = certificate === null || mapping === null ? null : subjectOf(certificate);
    const name = subject === null ? anonymous.name : (mapping?.(subject) ?? null);
    if (name === null) {
      this.#recordFailure(
        { client, mechanism: 'TLS', user: subject },
        'no rule in ssl.principal.mapping.rules matches its certificate',
      );
      return null;
    }
    this.counts.accepted++;
    log.onLogin({ listener, client, mechanism: 'TLS', user: name });
    return userPrincipal(name);
  }

  #recordFailure(login: Omit<LoginReport, 'listener'>, reason: string): void {
    this.counts.rejected++;
    this.#options.log.onLoginFailed({ listener: this.#options.listener, ...login }, reason);
  }
}
