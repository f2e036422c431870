/**
 * The admin server of a supervisor (`server start --brokers`). It answers while none of the brokers can, with their TLS settings.
 */
import type { BrokerConfig } from '../runtime/config/broker-config.ts';
import type { Logger } from '../runtime/logging/logger.ts';
import { Loggers } from '../runtime/logging/loggers.ts';
import type { HttpApplication } from '../web/observability/admin-server.ts';
import { BrokerLog } from '../web/observability/broker-log.ts';
import { nameAccess } from '../web/observability/name-access.ts';
import { publicRequests } from '../web/observability/public-requests.ts';
import { startSharedAdminServer, type AdminEndpoints, type SharedAdminServer } from '../web/observability/shared-admin-server.ts';
import { systemPlatform } from '../runtime/platform/system-platform.ts';
import { BrokerSecurity } from '../core/security/broker-security.ts';

/** Throws if the certificates cannot be read. */
export function startStandbyAdminServer(config: BrokerConfig, logger: Logger, unit: AdminEndpoints): SharedAdminServer {
  const log = new BrokerLog(new Loggers(logger), { clock: systemPlatform.clock, timers: systemPlatform.scheduler });
  const security = new BrokerSecurity(config, systemPlatform, log);
  const server = startSharedAdminServer(
    {
      host: config.admin?.host ?? '',
      port: config.admin?.port ?? 0,
      tls: security.adminTls,
      isPublic: publicRequests(config),
      nameAccess: nameAccess(config),
      applications: config.view.string('jackdaw.console') === 'off' ? [] : [unavailableConsole],
      onError: (error) => log.error(error, 'admin request failed'),
    },
    unit,
  );
  return {
    ...server,
    close: () => {
      security.close();
      log.end();
      return server.close();
    },
  };
}

const unavailableConsole: HttpApplication = {
  name: 'the console',
  maxConnections: 64,
  takes: () => true,
  handle: (_request, response) => {
    // Close the connection, so that the client's next request can go to a broker.
    response.shouldKeepAlive = false;
    response.writeHead(503, { 'content-type': 'application/json; charset=utf-8', 'retry-after': '1' });
    response.end(`${JSON.stringify({ error: 'no broker on this machine is running; see /health/ready' })}\n`);
    return Promise.resolve();
  },
  onListening: () => undefined,
};
