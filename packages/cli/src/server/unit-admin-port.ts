/**
 * Binds a unit's admin port, and passes each connection to a broker, or to the supervisor's own server if none responds.
 *
 * Console sessions live in a broker's memory, so connections go to the first broker whenever it can take them.
 */
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import type { BrokerConfig, SharedAdminServer } from '@jackdaw/broker';
import { fromBroker } from '../broker-package.ts';
import type { BrokerChild } from './broker-child.ts';

export interface UnitAdminPort {
  readonly port: number;
  close(): void;
}

/** The limit on connections that wait while the brokers are asked who can take them. */
const maxWaitingConnections = 256;

/** Rejects with the system error if the port is in use. `admin` is the configured address. */
export async function openUnitAdminPort(
  { view }: BrokerConfig,
  admin: { readonly host: string; readonly port: number },
  targets: { readonly children: () => readonly BrokerChild[]; readonly standby: SharedAdminServer },
): Promise<UnitAdminPort> {
  let waiting = 0;
  const onConnection = async (socket: Socket): Promise<void> => {
    socket.on('error', () => undefined);
    if (waiting >= maxWaitingConnections) return void socket.destroy();
    waiting++;
    const child = await firstToAccept(targets.children());
    waiting--;
    if (child !== null) return child.passConnection(socket);
    targets.standby.accept(socket);
    socket.resume();
  };
  const bind = (port: number): Promise<Server> =>
    new Promise((resolve, reject) => {
      const server = createServer({ pauseOnConnect: true }, (socket) => void onConnection(socket));
      // Keep this listener attached: a later accept failure also emits an error, which must not crash the supervisor.
      server.on('error', reject);
      server.listen({ host: admin.host === '' ? undefined : admin.host, port }, () => resolve(server));
    });
  const server = await (view.isSet('admin.port') ? bind(admin.port) : (await fromBroker('bindNearby'))(admin.port, bind));
  return { port: (server.address() as AddressInfo).port, close: () => void server.close() };
}

/** Asks all brokers at once, so that several hung ones cost only one timeout. */
async function firstToAccept(children: readonly BrokerChild[]): Promise<BrokerChild | null> {
  const asked = children.map((child) => ({ child, canAccept: child.canAccept() }));
  for (const { child, canAccept } of asked) if (await canAccept) return child;
  return null;
}
