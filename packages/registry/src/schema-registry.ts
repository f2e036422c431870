/**
 * A broker's schema registry: Confluent's REST API, backed by the topic `_schemas`. Every broker serves reads, and writes are
 * forwarded to the topic's leader.
 */
import { hash } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { during } from '@jackdaw/base';
import {
  ApiError,
  badRequest,
  expectListLength,
  problemOf,
  expectNoDryRun,
  readJson,
  setErrorHeaders,
  type RequestScope,
} from '@jackdaw/http';
import {
  errorCodes,
  RegistryError,
  RegistryState,
  scopeOf,
  type Formats,
  type Md5,
  type SchemaReference,
  objectOrNull,
  type SchemaType,
  type Steps,
  type StoredSchema,
} from '@jackdaw/schemas';
import { resolveAlias, withAliasResolved } from './aliases.ts';
import { expectAuthorized, ForbiddenError } from './authorization.ts';
import { DeferredSchemas, WorkNeededError } from './deferred-schemas.ts';
import { subjectOf, type Call, type ReadRoute, type Route, type WriteRoute } from './call.ts';
import type { Caller, RegistryResponse, RegistryHost, RegistryRequest } from './host.ts';
import { errorResponse, expectJson, lengthOf, successResponse, writeResponse } from './http-messages.ts';
import { parsePath } from './paths.ts';
import { checkedQuery, expectTargetInPath } from './query.ts';
import { schemaStatusOf, type SchemaStatus, type TopicSubjects } from './record-validation.ts';
import { findRoute } from './routes/routes.ts';
import { NotLeaderError, SchemaLog } from './schema-log.ts';
import { expectInTime, withinSizeLimit } from './size-limit.ts';
import { StateRefresher } from './state-refresher.ts';
import { matchVersion, schemaWithId, storedSchemaOf } from './stored-schema.ts';
import { topicScopeOf } from './topic-context.ts';
import { changesOf, settingsOf, type ScopeSettings } from './audit.ts';

/** A schema to register. */
export interface NewSchema {
  readonly type: SchemaType;
  readonly text: string;
  readonly references: readonly SchemaReference[];
}

export interface RegistryStats {
  /** The number of new versions that this broker has committed since it started. */
  readonly registrations: number;
  /** Includes soft-deleted subjects. */
  readonly subjects: number;
  readonly schemas: number;
}

export class SchemaRegistry {
  readonly #host: RegistryHost;
  readonly #log: SchemaLog;
  readonly #refresher: StateRefresher;
  readonly #deferred = new DeferredSchemas();
  #registrations = 0;

  constructor(host: RegistryHost, formats: Formats) {
    this.#host = host;
    const used = host.work === undefined ? formats : this.#deferred.formats(formats);
    this.#log = new SchemaLog(host, () => new RegistryState({ ...used, md5, firstId: () => host.firstId() }));
    this.#refresher = new StateRefresher(host, this.#log);
  }

  /** `authenticate` calls `serve` with the caller and the request's scope, or rejects with an `ApiError`. */
  async handle(
    request: IncomingMessage,
    response: ServerResponse,
    authenticate: (serve: (caller: Caller, scope: RequestScope) => Promise<void>) => Promise<void>,
  ): Promise<void> {
    try {
      await authenticate(async (caller, scope) => {
        const { method = 'GET', url = '/' } = request;
        const hasBody = method === 'POST' || method === 'PUT';
        if (hasBody) expectJson(request);
        const registryRequest = {
          method: method === 'HEAD' ? 'GET' : method,
          url,
          body: hasBody ? await readJson(scope) : undefined,
        };
        const result = await scope.respond(() => this.#dispatch(registryRequest, caller, { mayForward: true, scope }));
        writeResponse(request, response, result);
      });
    } catch (error) {
      setErrorHeaders(response, error);
      writeResponse(request, response, this.#errorResponseFor(error));
    }
  }

  /** Handles a request that another broker has forwarded to this one as the topic's leader. */
  async handleForwarded(request: RegistryRequest, caller: Caller): Promise<RegistryResponse> {
    try {
      return await this.#dispatch(request, caller, { mayForward: false });
    } catch (error) {
      return this.#errorResponseFor(error);
    }
  }

  /**
   * Handles an in-process request from another component of this broker. If `scope` is given, a read that had to wait for the
   * topic is resumed through that scope, which schedules work fairly among users.
   */
  async execute(request: RegistryRequest, caller: Caller, scope?: RequestScope): Promise<RegistryResponse> {
    try {
      return await this.#dispatch(request, caller, { mayForward: true, scope });
    } catch (error) {
      return this.#errorResponseFor(error);
    }
  }

  /** Resolves once the state has caught up with the topic. */
  readAll(): Promise<void> {
    return this.#log.read(() => undefined);
  }

  /** Starts catching up with the topic in the background. If the topic is unavailable, the cached state is kept. */
  refresh(): void {
    this.#refresher.refresh();
  }

  /** Returns statistics as of the last read or write, or null until the topic has been fully read. */
  stats(): RegistryStats | null {
    const { sizes } = this.#log;
    return sizes === null ? null : { registrations: this.#registrations, ...sizes };
  }

  /**
   * Looks up a schema by id or GUID, and returns null if it is not registered. `subject` selects the context. Rejects with status
   * 403 if the caller may not read the schema.
   *
   * The result reflects every registration before the monotonic time `asOfMs`, which is when the caller received the record. The
   * lookup catches up with the topic only if the cached state is older than that, and either lacks the schema or has it only
   * under another subject. Lookups with the same `asOfMs` therefore share one read of the topic.
   */
  schemaOf(id: number | string, caller: Caller, subject = '', asOfMs = Infinity): Promise<StoredSchema | null> {
    const scope = topicScopeOf(this.#host, subject);
    const find = (state: RegistryState): StoredSchema | null => schemaWithId(state, id, scope, caller);
    return audited(caller, async () => {
      await this.#refresher.whenFresh();
      const { known, syncedAtMs } = this.#log;
      if (known !== null && syncedAtMs !== null && syncedAtMs > asOfMs) return find(known);
      const cached = this.#fromKnownState(find);
      return cached === null || cached.isFallback === true ? this.#log.read(find) : cached;
    });
  }

  /**
   * Returns an undeleted version of the subject, or null if there is none. Rejects with status 403 if the caller may not
   * read it.
   */
  versionOf(subject: string, version: number | 'latest', caller: Caller): Promise<StoredSchema | null> {
    return audited(caller, async () => {
      expectAuthorized({ caller }, 'read', subject);
      return this.#log.read((state) => {
        const target = resolveAlias(state, topicScopeOf(this.#host, subject).subject, { caller, right: 'read' });
        const match = matchVersion(state, target, version);
        if (match === null) return null;
        // The subject may have been found in another context. The error must not reveal its name.
        if (!caller.may('read', match.version.subject)) {
          throw new ForbiddenError('read', match.version.subject, `The user is not authorized to read subject ${subject}`);
        }
        return storedSchemaOf(state, match, caller);
      });
    });
  }

  /**
   * Checks whether the schema with this id or GUID is registered for a topic. Every schema that was registered before the
   * monotonic time `asOfMs` is found, so lookups with the same time share one read of the topic.
   */
  statusOf(schema: number | string, subjects: TopicSubjects, asOfMs: number): Promise<SchemaStatus> {
    const scope = topicScopeOf(this.#host, subjects.subject);
    const check = (state: RegistryState): SchemaStatus => schemaStatusOf(state, schema, scope, subjects);
    return this.#withWork(null, async () => {
      await this.#refresher.whenFresh();
      const { known, syncedAtMs } = this.#log;
      if (known === null || syncedAtMs === null) return this.#log.read(check);
      const cached = check(known);
      return cached === 'registered' || syncedAtMs > asOfMs ? cached : this.#log.read(check);
    });
  }

  /**
   * Returns the schema's id, registering the schema if it is new. Throws an `ApiError` with the registry's message on failure.
   */
  async idFor(subject: string, schema: NewSchema, caller: Caller): Promise<number> {
    const { type: schemaType, text, references } = schema;
    const url = `/subjects/${encodeURIComponent(subject)}/versions?useTopicContext=true`;
    const request = { method: 'POST', url, body: { schemaType, schema: text, references } };
    const result = await this.execute(request, caller);
    const { id, message = '' } = JSON.parse(result.text) as { readonly id?: number; readonly message?: string };
    if (result.status === 200 && id !== undefined) return id;
    throw new ApiError(result.status, 'SCHEMA_REFUSED', message);
  }

  async #dispatch(
    request: RegistryRequest,
    caller: Caller,
    { mayForward, scope }: { readonly mayForward: boolean; readonly scope?: RequestScope | undefined },
  ): Promise<RegistryResponse> {
    const url = `http://registry${request.url}`;
    if (!URL.canParse(url)) throw badRequest('the request path is invalid');
    const { pathname, searchParams } = new URL(url);
    const query = checkedQuery(searchParams);
    const { parts, context } = parsePath(pathname);
    const { route, parameters } = findRoute(request.method, parts);
    const call: Call = { parameters, query, context, caller, host: this.#host, body: request.body };
    if ('read' in route) {
      const body = await audited(caller, () => this.#withWork(caller, () => this.#read(route, call, scope)));
      if (Array.isArray(body)) expectListLength(this.#host.limits, lengthOf(body), 'page through it with offset and limit');
      return successResponse(body);
    }
    expectNoDryRun([...query, ...Object.entries(objectOrNull(call.body) ?? {})], 'to test a schema, use /compatibility');
    if (route.method !== 'POST') expectTargetInPath(call);
    const forward = async (): Promise<RegistryResponse> => {
      if (mayForward) await this.#host.prepareWrite();
      if (mayForward && this.#host.leadership() !== null) return this.#host.forward(request, caller);
      throw new RegistryError(errorCodes.unknownLeader, 'Leader not known.');
    };
    return audited(caller, () => {
      expectAuthorized(call, route.needs, scopeOf(subjectOf(call)));
      return this.#withWork(caller, () => this.#write(route, call, forward));
    });
  }

  /** Runs `attempt`. Whenever it needs a result from the worker thread, computes that result and retries. */
  async #withWork<Result>(caller: Caller | null, attempt: () => Promise<Result>): Promise<Result> {
    const { clock, limits } = this.#host;
    const startMs = clock.monotonicMs();
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        if (!(error instanceof WorkNeededError) || this.#host.work === undefined) throw error;
        expectInTime(limits, clock.monotonicMs() - startMs);
        this.#deferred.add(error.key, await this.#host.work(error.work, caller));
      }
    }
  }

  async #read(route: ReadRoute, call: Call, scope: RequestScope | undefined): Promise<unknown> {
    const readState = (state: RegistryState): unknown =>
      during(workOf(route), () => route.read(state, withAliasResolved(state, route, call)));
    const { canUseCache } = route;
    if (canUseCache !== undefined) {
      const refreshed = this.#refresher.whenFresh();
      if (refreshed !== null) await (scope?.resumeAfter(refreshed) ?? refreshed);
      const known = this.#fromKnownState((state) =>
        canUseCache(state, withAliasResolved(state, route, call)) ? readState(state) : null,
      );
      if (known !== null) return known;
    }
    const body = await (scope === undefined ? this.#log.read(readState) : this.#readInTurn(scope, readState));
    return isSteps(body) ? this.#log.finish(body, scope?.owner) : body;
  }

  /**
   * Catches up with the topic, and then runs `readState` when the request's scope schedules it. All reads that were waiting for
   * the topic become ready at once, and this keeps one user's reads from delaying those of other users.
   */
  async #readInTurn(scope: RequestScope, readState: (state: RegistryState) => unknown): Promise<unknown> {
    const caughtUp = await scope.resumeAfter(this.#log.read((state) => state));
    scope.signal.throwIfAborted();
    if (this.#log.known === caughtUp) return readState(caughtUp);
    // A write is still uncommitted, or the state is being rebuilt.
    return scope.resumeAfter(this.#log.read(readState));
  }

  /**
   * Queries the cached state. Returns null if the topic must be read first, because the schema may have been registered since,
   * possibly under a subject that the caller can read.
   */
  #fromKnownState<Result>(readState: (state: RegistryState) => Result): Result | null {
    const { known } = this.#log;
    try {
      return known === null ? null : readState(known);
    } catch (error) {
      if (error instanceof RegistryError || error instanceof ForbiddenError) return null;
      throw error;
    }
  }

  async #write(route: WriteRoute, call: Call, forward: () => Promise<RegistryResponse>): Promise<RegistryResponse> {
    const { registered } = route;
    if (registered !== undefined && this.#host.leadership() === 'elsewhere' && this.#host.whyReadOnly() === null) {
      // This broker is not the leader, so it only checks whether the subject already has the schema. A new schema is forwarded to
      // the leader, which checks its compatibility.
      const known = await this.#log.read((state) =>
        during(workOf(route), () => registered(state, withAliasResolved(state, route, call))),
      );
      if (known !== null) return successResponse(known);
      if (this.#host.leadership() === 'elsewhere') return forward();
    }
    const right = route.needs;
    let before: ScopeSettings = { scope: scopeOf(subjectOf(call)), config: undefined, mode: undefined };
    try {
      const { records, result } = await this.#log.write((state) => {
        before = settingsOf(state, scopeOf(subjectOf(withAliasResolved(state, route, call))));
        return during(workOf(route), () => this.#decide(state, route, call));
      });
      if (records.length > 0) {
        call.caller.onWrite?.({ right, subject: before.scope, changes: changesOf(records, before), outcome: 'success' });
      }
      if (registered !== undefined && records.length > 0) this.#registrations++;
      return successResponse(result);
    } catch (error) {
      if (error instanceof NotLeaderError) return forward();
      if (error instanceof RegistryError) {
        const outcome = error.code === errorCodes.store || error.code === errorCodes.timeout ? 'unknown' : 'failed';
        call.caller.onWrite?.({ right, subject: before.scope, changes: [], outcome, error: `error code ${error.code}` });
      }
      throw error;
    }
  }

  #decide(state: RegistryState, route: WriteRoute, call: Call): ReturnType<WriteRoute['write']> {
    const decision = route.write(state, withAliasResolved(state, route, call));
    return route.addsData === true ? withinSizeLimit(state, decision, call.caller, this.#host.limits) : decision;
  }

  #errorResponseFor(error: unknown): RegistryResponse {
    if (error instanceof RegistryError) return errorResponse(Math.floor(error.code / 100), error.code, error.message);
    const problem = problemOf(error);
    // Report an oversized request body (413) as an oversized schema, because only a request that contains a schema can be that
    // large.
    if (problem?.status === 413)
      return errorResponse(422, errorCodes.schemaTooLarge, `The schema is too large. ${problem.body.error.message}`);
    if (problem !== null) return errorResponse(problem.status, problem.status, problem.body.error.message);
    this.#host.onError(error);
    return errorResponse(500, errorCodes.store, "internal error; see the broker's log");
  }
}

async function audited<Result>(caller: Caller, work: () => Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof ForbiddenError) caller.onDenied?.(error.right, error.subject);
    throw error;
  }
}

/** The label under which event-loop stalls caused by this route are logged. */
function workOf({ method, path }: Route): string {
  return `${method} ${path} of the schema registry`;
}

function isSteps(body: unknown): body is Steps<unknown> {
  return typeof body === 'object' && body !== null && 'next' in body && typeof body.next === 'function';
}

/** Uses the one-shot `hash`, which is much cheaper than a hash object. Most schemas have only one part, their text. */
const md5: Md5 = (parts) => {
  const only = parts.length === 1 ? parts[0] : undefined;
  return hash('md5', only ?? Buffer.concat(parts.map((part) => Buffer.from(part))));
};
