/**
 * One of the two clusters being compared: connections to its brokers, and its cluster-specific ids.
 */
import { ApiKey, apiDefinitions, encodeRequestFrame, zeroUuid, type MessageSchema } from '@jackdaw/protocol';
import { RawConnection } from '../../hardening/raw-connection.ts';

/** A topic id that does not exist. */
export const unknownId = 'unknownUnknownUnknownA';
const chosenIds: ReadonlySet<string> = new Set([unknownId, zeroUuid, '']);

const closed = 'the connection is closed';
const silent = 'no response arrives';

export interface ApiRequest {
  readonly request: MessageSchema;
  readonly version: number;
  readonly body: unknown;
}

export class Side {
  readonly title: string;
  readonly clusterId: string;
  /** The brokers' ports, ordered by broker id starting at 1. */
  readonly ports: readonly number[];
  readonly logDirs: readonly string[];
  /** Topic ids, keyed by topic name. */
  readonly topicIds = new Map<string, string>();
  /** The broker that coordinates all groups. */
  coordinator = 1;
  transactionCoordinator = 1;
  readonly #connections = new Map<number, RawConnection>();
  #address: string | undefined;

  constructor(title: string, cluster: { clusterId: string; ports: readonly number[]; logDirs: readonly string[] }) {
    this.title = title;
    this.clusterId = cluster.clusterId;
    this.ports = cluster.ports;
    this.logDirs = cluster.logDirs;
  }

  /** Returns a view of the same cluster whose connections come from another source address. */
  from(address: string): Side {
    const side = new Side(this.title, this);
    for (const [name, id] of this.topicIds) side.topicIds.set(name, id);
    side.coordinator = this.coordinator;
    side.transactionCoordinator = this.transactionCoordinator;
    side.#address = address;
    return side;
  }

  close(): void {
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
  }

  /** Whether this is the id of a known topic, or one of the fixed ids that the test requests use. */
  knows(id: string): boolean {
    return chosenIds.has(id) || [...this.topicIds.values()].includes(id);
  }

  topicId(name: string): string {
    const id = this.topicIds.get(name);
    if (id === undefined) throw new Error(`${this.title} has no topic ${name}`);
    return id;
  }

  /** Sends a request to a broker. Returns the decoded response, or a marker if the connection closes or times out. */
  async request(brokerId: number, { request, version, body }: ApiRequest): Promise<unknown> {
    const definition = apiDefinitions.get(request.key ?? -1);
    if (definition === undefined) throw new Error(`${request.name} is no request to a broker`);
    const connection = await this.#connectionTo(brokerId);
    const header = { apiKey: definition.key, apiVersion: version, correlationId: version, clientId: 'answers' };
    const { versions } = request;
    // Encode an unsupported future version like the newest one.
    const schema = { ...request, versions: [versions[0], Math.max(versions[1], version)] as const };
    connection.send(...encodeRequestFrame({ schema, header, body }));
    const frame = await connection.nextFrame().catch(() => undefined);
    if (frame === undefined) {
      // The close event comes later, so remove the connection now to keep the next request from using it.
      connection.close();
      this.#connections.delete(brokerId);
      return silent;
    }
    if (frame === null) return closed;
    // ApiVersions responds to an unsupported version in version 0. All other APIs close the connection.
    const responseVersion = definition.key === ApiKey.ApiVersions && version > versions[1] ? 0 : version;
    return connection.decode(frame, { response: definition.response, version: responseVersion, correlationId: version });
  }

  async #connectionTo(brokerId: number): Promise<RawConnection> {
    const known = this.#connections.get(brokerId);
    if (known !== undefined && !known.isEnded) return known;
    const connection = await RawConnection.open(this.ports[brokerId - 1] ?? 0, '127.0.0.1', this.#address);
    this.#connections.set(brokerId, connection);
    return connection;
  }
}
