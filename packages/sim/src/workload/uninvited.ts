/**
 * A client that sends requests without authenticating, or after failing to. Every broker must close the connection without
 * responding.
 */
import { apiNameOf, apis, type AnyApi, type Connection } from '@jackdaw/client';
import { AclOperation, AclPattern, AclPermission, AclResource } from '@jackdaw/protocol';
import { administrator } from '../node/logins.ts';
import { pauseOf, pick, singleAttempt, type WorkloadContext } from './context.ts';

const meanPauseMs = 250;

type Step = (connection: Connection) => Promise<unknown>;

/** The ways to start a connection: no SASL at all, only the handshake, or a wrong password. */
const beginnings: readonly Step[] = [
  () => Promise.resolve(),
  (connection) => connection.call(apis.saslHandshake, { mechanism: 'PLAIN' }),
  async (connection) => {
    await connection.call(apis.saslHandshake, { mechanism: 'PLAIN' });
    await connection.call(apis.saslAuthenticate, { authBytes: Buffer.from(`\0${administrator.username}\0wrong`) });
  },
];

const everything = {
  resourceType: AclResource.TOPIC,
  resourceName: '*',
  resourcePatternType: AclPattern.LITERAL,
  principal: 'User:*',
  host: '*',
  operation: AclOperation.ALL,
  permissionType: AclPermission.ALLOW,
};

const requests: readonly (readonly [api: AnyApi, ask: Step])[] = [
  [apis.metadata, (connection) => connection.call(apis.metadata, { topics: null })],
  [apis.describeCluster, (connection) => connection.call(apis.describeCluster, { includeClusterAuthorizedOperations: false })],
  [apis.createAcls, (connection) => connection.call(apis.createAcls, { creations: [everything] })],
  [apis.listGroups, (connection) => connection.call(apis.listGroups, {})],
];

export function startUninvited(context: WorkloadContext): void {
  const client = context.newClient('uninvited', singleAttempt);
  context.run(client, 'ask without a login', async () => {
    const { prng } = client;
    while (!context.isDraining) {
      const [api, send] = pick(prng, requests);
      const begin = pick(prng, beginnings);
      try {
        const connection = await client.connectWithoutLogin(pick(prng, context.cluster.bootstrap));
        await begin(connection);
        await send(connection);
        context.recorder.add({ op: 'intruded', process: client.name, request: apiNameOf(api) });
        connection.close();
      } catch (error) {
        context.recordError(client.name, error, 'ask without a login');
      }
      await client.sleep(pauseOf(prng, meanPauseMs));
    }
  });
}
