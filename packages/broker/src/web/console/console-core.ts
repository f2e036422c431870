/**
 * The broker's console components: the services for other brokers' consoles and, if the admin port is enabled, the local
 * console.
 *
 * While no page is open, the only cost is sampling the counters every few seconds for the 15-minute charts.
 */
import { limitTable, setRepeating, type Timer } from '@jackdaw/base';
import { Console, HistoryRing, historyStepMs, type HealthSurveys } from '@jackdaw/console';
import { LargeBatches } from '@jackdaw/http';
import { usesTls } from '../../runtime/config/broker-config.ts';
import { addressText } from '../../runtime/config/endpoints.ts';
import { rpcAddressOf } from '../../core/quorum/rpc-address.ts';
import type { ClientListeners } from '../../core/net/client-listeners.ts';
import type { ConnectionHandler } from '../../core/net/connection.ts';
import type { HttpApplication } from '../observability/admin-server.ts';
import type { BrokerLog } from '../observability/broker-log.ts';
import type { RecentRequests } from '../observability/recent-requests.ts';
import type { Platform } from '../../runtime/platform/platform.ts';
import type { RpcHandlers } from '../../runtime/rpc/rpc-network.ts';
import { passwordSourcesOf } from '../../core/security/http-login.ts';
import { ListenerSettings } from '../../core/security/listener-settings.ts';
import { principalMapping } from '../../core/security/principal-mapping.ts';
import { signOnSettings } from '../../core/security/sign-on-settings.ts';
import { ClientLinks } from './client-links.ts';
import type { ConsoleBroker } from './console-broker.ts';
import { consoleHostOf, type ShownNode } from './console-host.ts';
import { ConsoleLogins } from './console-logins.ts';
import { newConversionThread, type ConversionThread } from './conversion-thread.ts';
import { consoleProvider } from './console-provider.ts';
import { HeaderLogins } from './header-logins.ts';
import { SessionLinks } from './session-links.ts';
import { StatsLinks } from './stats-links.ts';
import { countersOf } from './own-stats.ts';
import { ScanThread } from './scan-thread.ts';

export interface ConsoleCoreOptions {
  readonly services: ConsoleBroker;
  readonly core: ShownNode;
  readonly platform: Platform;
  readonly listeners: ClientListeners;
  readonly handler: ConnectionHandler;
  readonly health: HealthSurveys;
  readonly requests: RecentRequests;
  /** Whether the admin port requests client certificates. */
  readonly isClientAsked: boolean;
  readonly log: BrokerLog;
}

/** A console connection usually has one request in flight, but more while pages wait for records. */
const maxOpenRequests = 16;
const maxQueuedResponseBytes = 16 * 1024 * 1024;

export class ConsoleCore {
  /** Null if the admin port or the console is disabled. */
  readonly console: Console | null;
  /** Shared with the HTTP gateway. */
  readonly conversions: ConversionThread;
  readonly largeBatches: LargeBatches;
  readonly #options: ConsoleCoreOptions;
  readonly #history = new HistoryRing();
  readonly #clients: ClientLinks;
  readonly #stats: StatsLinks;
  readonly #sessions: SessionLinks;
  readonly #scans: ScanThread;
  readonly #timer: Timer | null;
  #adminPort = 0;

  constructor(options: ConsoleCoreOptions) {
    this.#options = options;
    const { services, core, platform, requests } = options;
    const { nodeId, clusterId, image, config } = services;
    const addressOf = (id: number): string | undefined => rpcAddressOf(image(), id, config.controllerListener.name);
    const links = { nodeId, clusterId, image, addressOf, rpc: platform.rpc };
    this.#clients = new ClientLinks({
      ...links,
      clock: platform.clock,
      scheduler: platform.scheduler,
      handler: options.handler,
      limits: {
        maxOpenRequests,
        maxQueuedResponseBytes,
        memory: services.responseMemory,
        maxFrameBytes: config.view.number('socket.request.max.bytes'),
      },
    });
    const startedAt = platform.clock.wallMs();
    const sources = {
      broker: services,
      fs: platform.fs,
      requests,
      history: this.#history,
      startedAt,
      consoleUrl: () => this.#url(),
      seenEvents: () => this.console?.seenEvents ?? { appliedIndex: 0, happenings: [] },
    };
    this.#stats = new StatsLinks({ ...links, timers: platform.scheduler, sources });
    this.#sessions = new SessionLinks({
      ...links,
      timers: platform.scheduler,
      queryLocal: (secret, action) => this.console?.querySession(secret, action) ?? Promise.resolve(null),
    });
    const { clock, scheduler: timers, batchMemory } = platform;
    this.#scans = new ScanThread({ clock, timers, batchMemory, memoryBytes: services.limits.memoryBytes });
    this.conversions = newConversionThread(platform.clock, platform.scheduler, services.limits);
    this.largeBatches = new LargeBatches(platform.scheduler, services.responseMemory);
    const isOn = config.admin !== null && config.roles.broker && config.view.string('jackdaw.console') !== 'off';
    this.console = isOn ? this.#newConsole() : null;
    this.#timer = isOn ? setRepeating(platform.scheduler, historyStepMs, () => this.#sampleHistory()) : null;
    const { console } = this;
    if (console !== null) core.metadata.subscribe((delta, cluster) => console.onChange(delta, cluster));
  }

  get rpcHandlers(): Pick<RpcHandlers, 'peerClient' | 'peerStats' | 'peerSessions'> {
    return {
      peerClient: this.#clients.handleClient,
      peerStats: this.#stats.handleStats,
      peerSessions: this.#sessions.handleSessions,
    };
  }

  /** Lets this broker's other HTTP applications connect to any broker's request handlers. */
  get clients(): ClientLinks {
    return this.#clients;
  }

  /** The worker thread for record scans that would block the event loop. */
  get scans(): ScanThread {
    return this.#scans;
  }

  /** The console as an application of the admin server, or null if it is disabled. */
  get application(): HttpApplication | null {
    const { console } = this;
    if (console === null) return null;
    return {
      name: 'the console',
      maxConnections: this.#options.services.limits.ledgerOf('consoleConnections'),
      maxConnectionsKey: limitTable.consoleConnections.key,
      // The console handles every path that no other application claims.
      takes: () => true,
      handle: (request, response, onAuthenticated) => console.handle(request, response, onAuthenticated),
      onListening: (port) => {
        this.#adminPort = port;
      },
    };
  }

  close(): void {
    this.#timer?.cancel();
    this.console?.close();
    this.#clients.close();
    this.#stats.close();
    this.#sessions.close();
    this.#scans.close();
    this.conversions.close();
  }

  #newConsole(): Console {
    const { services, core, platform, listeners, log, isClientAsked } = this.#options;
    const { view } = services.config;
    const rules = new ListenerSettings(view, 'admin').string('ssl.principal.mapping.rules') ?? 'DEFAULT';
    const logins = new ConsoleLogins({
      loginMethod: { listener: 'admin', mechanism: 'console' },
      sources: passwordSourcesOf(view, services.config.listeners, 'admin'),
      listeners,
      credentials: services.credentials,
      certificateNames: isClientAsked ? principalMapping(rules) : null,
      failureDelayMs: view.number('connection.failed.authentication.delay.ms'),
      clock: platform.clock,
      timers: platform.scheduler,
      log,
    });
    const connections = services.limits.ledgerOf('consoleConnections');
    const headerLogins = new HeaderLogins({ logins, connections, clock: platform.clock, timers: platform.scheduler });
    const signOn = signOnSettings(view, services.config.listeners);
    const onError = (error: unknown): void => log.error(error, 'console request failed');
    const parts = {
      services,
      core,
      platform,
      clients: this.#clients,
      stats: this.#stats,
      scans: this.#scans,
      conversions: this.conversions,
      largeBatches: this.largeBatches,
      logins,
      headerLogins,
      health: this.#options.health,
      identityProvider:
        signOn === null ? null : consoleProvider({ ...signOn, proxy: services.config.proxy }, logins, connections, log),
      peerSessions: this.#sessions,
      onError,
    };
    return new Console(consoleHostOf(parts));
  }

  #url(): string {
    const { config } = this.#options.services;
    const { admin, view, listeners } = config;
    if (this.#adminPort === 0 || admin === null) return '';
    const isEverywhere = ['', '0.0.0.0', '::'].includes(admin.host);
    const host = isEverywhere ? (listeners[0]?.advertised?.host ?? 'localhost') : admin.host;
    const protocol = usesTls(config, 'admin') ? 'https' : 'http';
    return view.string('jackdaw.console.url') ?? `${protocol}://${addressText({ host, port: this.#adminPort })}/`;
  }

  #sampleHistory(): void {
    const { services, requests, platform } = this.#options;
    this.#history.add(platform.clock.wallMs(), {
      ...countersOf(services, requests),
      produceMs: requests.produce.observedP99Ms() ?? -1,
      fetchMs: requests.fetch.observedP99Ms() ?? -1,
      topics: topicCounters(services),
    });
  }
}

function* topicCounters({ traffic }: ConsoleBroker): Generator<readonly [string, ReturnType<typeof countersIn>]> {
  for (const counters of traffic.topics()) yield [counters.topic, countersIn(counters)];
}

interface Traffic {
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly messagesIn: number;
  readonly produceRequests: number;
  readonly fetchRequests: number;
}

function countersIn({ bytesIn, bytesOut, messagesIn: recordsIn, produceRequests, fetchRequests }: Traffic) {
  return { bytesIn, bytesOut, recordsIn, requests: produceRequests + fetchRequests };
}
