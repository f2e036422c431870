/**
 * A node's security setup: the certificates and authentication of its listeners, and the protection of inter-broker links.
 *
 * Certificate files are polled every few seconds and dynamic configs are checked when they change, so new certificates take
 * effect without a restart. Upcoming expiry is reported in the log and as a metric.
 */
import type { Server } from 'node:tls';
import { setRepeating, type NodeId, type Timer } from '@jackdaw/base';
import { subjectOf } from '@jackdaw/pki';
import type { MetadataImage } from '@jackdaw/metadata';
import { usesTls, type BrokerConfig, type HttpPortName } from '../../runtime/config/broker-config.ts';
import type { ListenerConfig } from '../../runtime/config/network-config.ts';
import type { Platform } from '../../runtime/platform/platform.ts';
import { hostOf, type PeerDirectory } from '../../runtime/rpc/checked-peers.ts';
import type { LinkSecurity } from '../../runtime/rpc/link-security.ts';
import { revocationListIgnored } from './certificate-rules.ts';
import type { ConfiguredUsers } from './configured-users.ts';
import { linkSecurityOf } from './link-settings.ts';
import type { ListenerGuard, SecurityLog } from './listener-guard.ts';
import { ListenerSettings } from './listener-settings.ts';
import { openGuard } from './open-guard.ts';
import { TlsContexts } from './tls-contexts.ts';
import type { TlsIdentity } from './tls-identity.ts';

const refreshMs = 5_000;
const dayMs = 86_400_000;
/** A daily warning is logged once a certificate expires within this time. */
const expiryWarningMs = 30 * dayMs;
/** The listener names of the HTTP ports. */
const adminName = 'admin';
export const apiName = 'schema.registry';

/** The TLS setup of an HTTPS port. */
export interface HttpTls {
  readonly requiresClientCertificate: boolean;
  /** True if the operator has not asked for TLS. Callers that still use plain HTTP then get a response without any names. */
  readonly isInherited: boolean;
  /** Installs the current certificates on the server, and updates them when they are replaced. */
  serve(server: Server): void;
}

export interface CertificateStats {
  readonly listener: string;
  /** The earliest expiry of the listener's certificates, in wall-clock ms. */
  readonly expiresMs: number;
}

/** The addresses of the metadata quorum's voters. */
interface KnownVoters {
  readonly addresses: ReadonlyMap<NodeId, string>;
  readonly areInLog: boolean;
}

export class BrokerSecurity {
  readonly links: LinkSecurity | null;
  /** Null if the admin server uses plain HTTP. */
  readonly adminTls: HttpTls | null;
  /** Null if the API port uses plain HTTP. */
  readonly apiTls: HttpTls | null;
  readonly #config: BrokerConfig;
  readonly #platform: Platform;
  readonly #log: SecurityLog;
  readonly #contexts = new Map<string, TlsContexts>();
  readonly #lastExpiryWarningMs = new Map<string, number>();
  readonly #timers: Timer[] = [];
  readonly #closed = new AbortController();
  #layers: object;

  /** Throws if the certificates cannot be read. */
  constructor(config: BrokerConfig, platform: Platform, log: SecurityLog) {
    this.#config = config;
    this.#platform = platform;
    this.#log = log;
    this.#layers = config.view.layers;
    for (const { name, protocol } of config.listeners) if (protocol.endsWith('SSL')) this.#open(name);
    const { admin, api } = config;
    this.adminTls = admin !== null && usesTls(config, adminName) ? this.#openHttp(adminName) : null;
    this.apiTls = api !== null && usesTls(config, apiName) ? this.#openHttp(apiName) : null;
    this.links = linkSecurityOf(config, () => this.#open(config.controllerListener.name), log);
    for (const name of this.#contexts.keys()) this.#warnIfExpiring(name);
    if (this.#contexts.size > 0) this.#timers.push(setRepeating(platform.scheduler, refreshMs, () => this.#refresh()));
  }

  /** The platform with this node's settings applied to its inter-broker RPC. */
  get platform(): Platform {
    const { configured } = this.#platform.rpc;
    if (configured === undefined) return this.#platform;
    const isReplicationLean = this.#config.view.string('jackdaw.replication.transport') === 'lean';
    const dns = { log: this.#log, threadPoolSize: this.#platform.threadPoolSize };
    return { ...this.#platform, rpc: configured({ security: this.links, isReplicationLean, dns }) };
  }

  guardOf(listener: ListenerConfig, users: ConfiguredUsers): Promise<ListenerGuard | null> {
    const { clock, scheduler } = this.#platform;
    return openGuard(listener, new ListenerSettings(this.#config.view, listener.name), {
      contexts: this.#contexts.get(listener.name) ?? null,
      services: {
        clock,
        timers: scheduler,
        users,
        log: this.#log,
        proxy: this.#config.proxy,
        closed: this.#closed.signal,
      },
    });
  }

  certificates(): CertificateStats[] {
    return Array.from(this.#contexts, ([listener, { expiresMs }]) => ({ listener, expiresMs }));
  }

  /** Returns the certificates that a listener currently presents, which may differ from its files. Null if it has no TLS. */
  identityOf(listener: string): TlsIdentity | null {
    const found = [...this.#contexts].find(([name]) => name.toLowerCase() === listener.toLowerCase());
    return found?.[1].identity ?? null;
  }

  /** Reloads the certificates if a metadata update has changed the dynamic configs. */
  onMetadata(): void {
    if (this.#layers === this.#config.view.layers) return;
    this.#layers = this.#config.view.layers;
    if (this.#contexts.size > 0) this.#refresh();
  }

  /** Returns the directory used to check an inter-broker peer's node id against its certificate. */
  peers(image: () => MetadataImage, members: KnownVoters): PeerDirectory {
    const { linkProtection } = this.#config;
    return {
      hostsOf: (nodeId) => [
        ...hostOf(members.addresses.get(nodeId) ?? ''),
        ...(image()
          .brokers.get(nodeId)
          ?.endPoints.map(({ host }) => host) ?? []),
      ],
      nodeIds: () => [...image().brokers.keys()],
      mayVotersMove: () => members.areInLog,
      areNamesChecked: linkProtection === 'certificates' && this.links?.areNamesChecked === true,
      allowsPlaintextPeers: this.links?.isOptional === true,
      onRejected: (nodeId, certificate) => {
        const fields = { nodeId, certificate: subjectOf(certificate.raw), names: certificate.subjectAltName };
        this.#log.warnRateLimited(
          fields,
          `inter-broker link rejected: the certificate does not match any address of broker ${nodeId}`,
        );
      },
    };
  }

  close(): void {
    this.#closed.abort();
    for (const timer of this.#timers) timer.cancel();
  }

  #openHttp(name: HttpPortName): HttpTls {
    const settings = new ListenerSettings(this.#config.view, name);
    const inheritedFrom = this.#config.inheritedTls.get(name);
    const contexts = this.#open(inheritedFrom ?? name);
    const isInherited = inheritedFrom !== undefined;
    return {
      requiresClientCertificate: !isInherited && settings.string('ssl.client.auth') === 'required',
      isInherited,
      serve: (server) => contexts.serve(server),
    };
  }

  #open(name: string): TlsContexts {
    const contexts = this.#contexts.get(name) ?? new TlsContexts(new ListenerSettings(this.#config.view, name));
    this.#contexts.set(name, contexts);
    return contexts;
  }

  #refresh(): void {
    for (const [name, contexts] of this.#contexts) {
      try {
        if (contexts.refresh(this.#platform.clock.wallMs())) {
          const expires = new Date(contexts.expiresMs).toISOString();
          this.#log.info({ listener: name, expires }, 'reloaded the TLS certificates');
          this.#lastExpiryWarningMs.delete(name);
          if (contexts.identity.hasRevocationList === true) this.#log.warn({}, `listener ${name}: ${revocationListIgnored}`);
        }
      } catch (error) {
        this.#log.error(error, `failed to load the new certificates of listener ${name}; keeping the old ones`);
      }
      this.#warnIfExpiring(name);
    }
  }

  #warnIfExpiring(name: string): void {
    const nowMs = this.#platform.clock.wallMs();
    const expiresMs = this.#contexts.get(name)?.expiresMs ?? Number.POSITIVE_INFINITY;
    if (expiresMs - nowMs > expiryWarningMs || nowMs - (this.#lastExpiryWarningMs.get(name) ?? 0) < dayMs) return;
    this.#lastExpiryWarningMs.set(name, nowMs);
    const fields = { listener: name, expires: new Date(expiresMs).toISOString() };
    if (expiresMs > nowMs)
      this.#log.warn(fields, `a certificate of listener ${name} expires in ${Math.floor((expiresMs - nowMs) / dayMs)} days`);
    else
      this.#log.error(
        new Error(`it expired at ${fields.expires}`),
        `a certificate of listener ${name} has expired: clients will reject it`,
        fields,
      );
  }
}
