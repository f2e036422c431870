/**
 * A node's inter-node, client and admin ports. All are bound before the node joins the cluster.
 */
import type { BoundListener } from '../runtime/config/bound-listener.ts';
import { boundListener } from '../runtime/config/bound-listener.ts';
import { ClientListeners, type ClientListenersOptions } from '../core/net/client-listeners.ts';
import type { Connection } from '../core/net/connection.ts';
import { startAdminServerNearby } from '../web/observability/admin-port.ts';
import { startAdminServer, type AdminServer, type AdminServerOptions } from '../web/observability/admin-server.ts';
import { publicRequests } from '../web/observability/public-requests.ts';
import { endpointsOf, startSharedAdminServer } from '../web/observability/shared-admin-server.ts';
import type { RpcHandlers, RpcServer } from '../runtime/rpc/rpc-network.ts';
import type { NodeEnvironment } from './environment.ts';

export interface PortsOptions {
  readonly onConnectionsFull: (reason: string) => void;
  readonly rpcHandlers: RpcHandlers;
  readonly onRpcBound: (port: number) => void;
  readonly clients: Omit<ClientListenersOptions, 'view' | 'platform' | 'limits' | 'onRejected'>;
  /** Null if the admin server is disabled. */
  readonly admin: Omit<AdminServerOptions, 'host' | 'port' | 'tls' | 'onError'> | null;
}

export class Ports {
  readonly listeners = new ClientListeners();
  readonly #environment: NodeEnvironment;
  #rpc: RpcServer | null = null;
  #admin: AdminServer | null = null;
  #console: AdminServer | null = null;
  #isClosing = false;

  constructor(environment: NodeEnvironment) {
    this.#environment = environment;
  }

  get rpcPort(): number {
    return this.#rpc?.port ?? 0;
  }

  /** The admin server's port, or 0 if it is disabled. */
  get adminPort(): number {
    return this.#admin?.port ?? 0;
  }

  /** The client listeners, followed by the controller listener. */
  get bound(): BoundListener[] {
    return [...this.listeners.bound, boundListener(this.#environment.config.controllerListener, this.rpcPort)];
  }

  get clientConnections(): Connection[] {
    return this.listeners.named.flatMap(({ listener }) => [...listener.connections]);
  }

  /**
   * Binds all ports. Rejects if one is in use or the node stops meanwhile; the close methods then release those already bound.
   */
  async open({ rpcHandlers, onRpcBound, onConnectionsFull, clients, admin }: PortsOptions): Promise<void> {
    const { config, platform, limits, log } = this.#environment;
    const { controllerListener, listeners, view } = config;
    const rpc = await platform.rpc.serve(controllerListener.host, controllerListener.port, rpcHandlers);
    this.#rpc = rpc;
    onRpcBound(rpc.port);
    if (this.#isClosing) {
      // The shutdown ran before this server existed, so close it here.
      await rpc.close();
      throw new Error('the node was stopped during startup');
    }
    await this.listeners.start(listeners, {
      ...clients,
      view,
      platform,
      limits,
      onRejected: (remoteAddress, reason, isFull) => {
        if (isFull === true) onConnectionsFull(reason);
        log.warnRateLimited({ client: remoteAddress, reason }, 'connection rejected');
      },
    });
    if (admin !== null) await this.#openAdmin(admin);
  }

  async closeClients(): Promise<void> {
    this.#isClosing = true;
    await this.listeners.close();
  }

  /** Closes the inter-node and admin ports. They close last, so that operators can observe the shutdown. */
  async closeRest(): Promise<void> {
    await this.#rpc?.close();
    await this.#console?.close();
    await this.#admin?.close();
  }

  async #openAdmin(options: NonNullable<PortsOptions['admin']>): Promise<void> {
    const { config, log, security } = this.#environment;
    const { admin, view } = config;
    if (admin === null) return;
    const serverOptions: AdminServerOptions = {
      ...options,
      host: admin.host,
      port: admin.port,
      tls: security.adminTls,
      isPublic: publicRequests(config),
      onError: (error) => log.error(error, 'admin request failed'),
    };
    if (config.consolePort !== null) await this.#openConsole({ ...serverOptions, port: config.consolePort });
    const { supervision } = this.#environment.options;
    if (supervision !== undefined) {
      const server = startSharedAdminServer({ ...serverOptions, port: supervision.adminPort }, supervision.unit);
      this.#admin = server;
      supervision.onAdminServer(server, endpointsOf(serverOptions));
      return;
    }
    const start = view.isSet('admin.port') ? startAdminServer : startAdminServerNearby;
    this.#admin = await start(serverOptions);
    const { port } = this.#admin;
    if (admin.port !== 0 && port !== admin.port) {
      log.warn({ taken: admin.port, port }, 'the default admin.port is in use, so another port was chosen');
    }
    log.info({ host: admin.host, port }, 'admin server listening');
  }

  /** This port opens before the admin port, so the console's last `onListening` call has the admin port's number. */
  async #openConsole(options: AdminServerOptions): Promise<void> {
    this.#console = await startAdminServer({ ...options, isPublic: () => true });
    this.#environment.log.info({ host: options.host, port: this.#console.port }, 'console port listening');
  }
}
