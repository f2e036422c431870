/**
 * A broker's HTTP gateway, which serves records and topics on the API port in the format of Confluent's REST Proxy.
 *
 * It is a Kafka client of its own cluster. Each user gets a separate client, so ACLs, quotas and the audit log apply as usual.
 * Nothing runs while there are no requests.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { during, FairBudget, settleWork } from '@jackdaw/base';
import {
  decodedPart,
  expectNoDryRun,
  methodNotAllowed,
  parametersIn,
  setErrorHeaders,
  unavailable,
  UserClients,
  type Exchange,
  type HttpUser,
  type RequestScope,
  type RequestScopes,
} from '@jackdaw/http';
import { consumerRoutes } from './consume/consumer-routes.ts';
import { Consumers } from './consume/consumers.ts';
import { eventRoutes } from './events/follow.ts';
import type { GatewayHost } from './host.ts';
import { responseSent, type RouteResponse, type Call, type Parts, type Route } from './http/call.ts';
import { responseContentType, plainJson } from './http/media-types.ts';
import { restProblemOf, restCodes, RestError, statusOf } from './http/rest-error.ts';
import { produceRoutes } from './produce/produce-records.ts';
import { isEndlessPath, streamRoutes } from './produce/produce-stream.ts';
import { Producers } from './produce/producers.ts';
import { QueueReceivers } from './queues/queue-receivers.ts';
import { queueRoutes } from './queues/queue-routes.ts';
import { PrefetchBuffers } from './records/prefetch-buffers.ts';
import { partitionReadRoutes } from './records/read-partition.ts';
import { RecordDecoder } from './records/record-decoder.ts';
import { SchemaCodecs } from './records/schema-codecs.ts';
import { topicRoutes } from './topics/topic-routes.ts';
import { aclRoutes } from './v3/acls.ts';
import { clusterRoutes } from './v3/clusters.ts';
import { configRoutes } from './v3/configs.ts';
import { consumerGroupRoutes } from './v3/consumer-groups.ts';
import { consumerLagRoutes } from './v3/consumer-lags.ts';
import { partitionRoutes } from './v3/partitions.ts';

export const routes: readonly Route[] = [
  ...topicRoutes,
  ...produceRoutes,
  ...partitionReadRoutes,
  ...eventRoutes,
  ...consumerRoutes,
  ...queueRoutes,
  ...clusterRoutes,
  ...partitionRoutes,
  ...configRoutes,
  ...aclRoutes,
  ...consumerGroupRoutes,
  ...consumerLagRoutes,
  ...streamRoutes,
];

const firstParts: ReadonlySet<string> = new Set(['topics', 'brokers', 'consumers', 'queues', 'v3']);
/**
 * How long the connection stays open after an error response if the client is still sending its body. Closing it immediately
 * could discard the response.
 */
const lingerMs = 1_000;

export const gatewayClientId = 'jackdaw-http';

export class Gateway {
  readonly #host: GatewayHost;
  readonly #parts: Parts;
  readonly #scopes: RequestScopes;
  /** Incremented whenever a user's credentials change. */
  #credentialChanges = 0;

  constructor(host: GatewayHost) {
    this.#host = host;
    this.#scopes = host.scopes;
    const clients = new UserClients(host, gatewayClientId);
    const decoder = new RecordDecoder(host);
    const prefetch = new PrefetchBuffers(decoder, host.limits);
    const consumerSlots = new FairBudget(host.limits.ledgerOf('httpConsumers'));
    this.#parts = {
      host,
      clients,
      decoder,
      prefetch,
      producers: new Producers(host),
      consumers: new Consumers(host, clients, prefetch, consumerSlots),
      receivers: new QueueReceivers(host, clients, consumerSlots),
      streams: new FairBudget(host.limits.ledgerOf('eventStreams')),
      schemas: new SchemaCodecs(host),
    };
  }

  takes(path: string): boolean {
    return firstParts.has(path.split('/', 2)[1] ?? '');
  }

  /** Whether the request's body may be an unbounded stream. */
  isEndless({ method, url = '' }: IncomingMessage): boolean {
    return method === 'POST' && isEndlessPath(pathOf(url));
  }

  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const path = pathOf(request.url ?? '');
    const contentType = path.startsWith('/v3') ? plainJson : responseContentType(request);
    try {
      const user = await this.#authenticate(request);
      const { route, parameters } = findRoute(routes, request.method ?? '', path);
      await this.#scopes.run({ request, response }, user, async (scope) => {
        const call = this.#callOf(scope, { user, parameters });
        // The label under which event-loop stalls caused by this request are logged.
        const work = `${route.method} ${route.path} of the HTTP gateway`;
        const result = await scope.respond(async () => {
          const built = await during(work, () => route.handle(call));
          return built === responseSent ? null : built;
        });
        if (result !== null) this.#write(request, response, { contentType, ...result });
        else if (!response.writableEnded) this.#end(scope);
        settleWork(work);
      });
    } catch (error) {
      this.#sendError(request, response, { error, contentType });
    }
  }

  /** Returns the numbers of open event streams and consumers. */
  stats(): { readonly eventStreams: number; readonly consumers: number } {
    return { eventStreams: this.#parts.streams.used, consumers: this.#parts.consumers.size };
  }

  /** Ends the requests, streams and consumers of users who were deleted or have a new password. */
  abortUsers(names: ReadonlySet<string>): void {
    this.#credentialChanges++;
    this.#scopes.abortUsers(names);
    this.#parts.consumers.endThoseOf(names);
    this.#parts.receivers.endThoseOf(names);
  }

  close(): void {
    this.#scopes.abortAll(unavailable('the broker is stopping'));
    this.#parts.consumers.close();
    this.#parts.receivers.close();
    this.#parts.clients.close();
  }

  /**
   * Authenticates the request, and repeats that if any credentials changed meanwhile, because the password may have been revoked
   * while it was being verified.
   */
  async #authenticate(request: IncomingMessage): Promise<HttpUser> {
    for (;;) {
      const changes = this.#credentialChanges;
      const user = await this.#host.userOf(request);
      if (changes === this.#credentialChanges) return user;
    }
  }

  #callOf(scope: RequestScope, { user, parameters }: Pick<Call, 'user' | 'parameters'>): Call {
    const { request, response, signal } = scope;
    const url = `http://gateway${request.url ?? '/'}`;
    if (!URL.canParse(url)) throw new RestError(restCodes.badRequest, 'the request path is invalid');
    const query = new URL(url).searchParams;
    const dryRuns = 'only POST /topics and configs:alter of v3 have a dry run, with "validate_only": true in the body';
    if (request.method !== 'GET') expectNoDryRun(query, dryRuns);
    return {
      ...this.#parts,
      user,
      parameters,
      request,
      response,
      scope,
      signal,
      may: this.#host.mayDo(user),
      schemas: this.#parts.schemas.forUser(user),
      query,
      withClient: (action) => scope.resumeAfter(this.#parts.clients.withinRequest(scope, user, action)),
    };
  }

  #sendError(
    request: IncomingMessage,
    response: ServerResponse,
    { error, contentType }: { readonly error: unknown; readonly contentType: string },
  ): void {
    if (response.destroyed) return;
    const restError = restProblemOf(error);
    if (restError === null) this.#host.onError(error);
    if (response.headersSent) {
      response.destroy();
      return;
    }
    setErrorHeaders(response, error);
    const { code, message } = restError ?? { code: 500, message: "internal error; see the broker's log" };
    this.#write(request, response, { status: statusOf(code), text: JSON.stringify({ error_code: code, message }), contentType });
  }

  #write(request: IncomingMessage, response: ServerResponse, { status, text, contentType }: RouteResponse): void {
    if (response.destroyed) return;
    const bytes = typeof text === 'string' ? Buffer.from(text) : text;
    const isWhole = request.complete;
    if (!isWhole) response.shouldKeepAlive = false;
    response.writeHead(status, {
      ...(bytes.length > 0 && { 'content-type': contentType, 'content-length': bytes.length }),
      'cache-control': 'no-store',
      'x-content-type-options': 'nosniff',
    });
    if (isWhole) {
      response.end(request.method === 'HEAD' ? undefined : bytes);
      return;
    }
    response.write(bytes);
    this.#end({ request, response });
  }

  /** Ends the response. If the client is still sending, the connection is closed once it has had time to read the response. */
  #end({ request, response }: Exchange): void {
    if (request.complete || response.destroyed) {
      response.end();
      return;
    }
    request.resume();
    const timer = this.#host.scheduler.setTimer(lingerMs, () => {
      response.end();
      request.socket.destroySoon();
    });
    request.on('end', () => {
      timer.cancel();
      response.end();
    });
  }
}

function pathOf(url: string): string {
  return url.split('?', 1)[0] ?? '';
}

interface FoundRoute {
  readonly route: Route;
  readonly parameters: Readonly<Record<string, string>>;
}

/** Matches a path to a route, ignoring a trailing slash. Throws 404 for an unknown path, or 405 with the allowed methods. */
function findRoute(routes: readonly Route[], method: string, pathname: string): FoundRoute {
  const parts = pathname.replace(/\/$/, '').split('/').map(decodedPart);
  const found = routes.flatMap((route) => {
    const parameters = parametersIn(route.path.split('/'), parts);
    return parameters === null ? [] : [{ route, parameters }];
  });
  const served = found.find(({ route }) => route.method === (method === 'HEAD' ? 'GET' : method));
  if (served !== undefined) return served;
  if (found.length === 0) throw new RestError(404, `path ${pathname.slice(0, 200)} not found`);
  const methods = [...new Set(found.map(({ route }) => route.method))];
  throw methodNotAllowed(`method ${method} is not allowed; use ${methods.join(', ')}`, methods);
}
