/**
 * The schema registry of one broker: Confluent's REST API over the topic `_schemas`. Every broker answers; what changes something
 * goes to the leader of the topic.
 */
import { hash } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { during } from '@jackdaw/base';
import {
  ApiError,
  badRequest,
  methodNotAllowed,
  notFound,
  parametersIn,
  problemOf,
  readJson,
  setErrorHeaders,
  type RequestScope,
} from '@jackdaw/http';
import {
  defaultContext,
  errorCodes,
  idsOfGuid,
  RegistryError,
  RegistryState,
  scopeOf,
  versionWithId,
  type Formats,
  type Md5,
  type SchemaReference,
  type SchemaType,
  type Steps,
  type StoredSchema,
} from '@jackdaw/schemas';
import { expectMay, ForbiddenError } from './authorization.ts';
import { DeferredSchemas, WorkNeededError } from './deferred-schemas.ts';
import { PlainText, subjectOf, type Call, type ReadRoute, type Route, type WriteRoute } from './call.ts';
import type { Caller, RegistryAnswer, RegistryHost, RegistryRequest } from './host.ts';
import { parsePath } from './paths.ts';
import { schemaRoutes } from './routes/schemas.ts';
import { settingRoutes } from './routes/settings.ts';
import { subjectRoutes } from './routes/subjects.ts';
import { NotLeaderError, SchemaLog } from './schema-log.ts';
import { withinSizeLimit } from './size-limit.ts';
import { storedSchemaOf } from './stored-schema.ts';

/** As the REST API takes it. */
export interface NewSchema {
  readonly type: SchemaType;
  readonly text: string;
  readonly references: readonly SchemaReference[];
}

export interface RegistryStats {
  /** New versions that this broker has committed since it started. */
  readonly registrations: number;
  /** With what is deleted softly. */
  readonly subjects: number;
  readonly schemas: number;
}

const routes: readonly Route[] = [
  { method: 'GET', path: '/', read: () => ({}) },
  { method: 'POST', path: '/', read: () => ({}) },
  ...subjectRoutes,
  ...schemaRoutes,
  ...settingRoutes,
];

const patterns = routes.map((route) => ({ route, pattern: route.path.slice(1).split('/') }));

/** For all work in the other thread that one request needs. */
const maxWorkMs = 10_000;
/** A page of 1,000 schemas could have a gigabyte. */
const maxListLength = 24 * 1024 * 1024;
const registryJson = 'application/vnd.schemaregistry.v1+json';
/** Of a request. Other types are refused, because a page of another site may send them without a preflight request. */
const jsonTypes = /^(application\/(vnd\.schemaregistry(\.v1)?\+json|json|octet-stream))?\s*(;|$)/i;

export class SchemaRegistry {
  readonly #host: RegistryHost;
  readonly #log: SchemaLog;
  readonly #deferred = new DeferredSchemas();
  #registrations = 0;
  #isRefreshing = false;

  constructor(host: RegistryHost, formats: Formats) {
    this.#host = host;
    const used = host.work === undefined ? formats : this.#deferred.formats(formats);
    this.#log = new SchemaLog(host, () => new RegistryState({ ...used, md5 }));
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
        const asked = { method: method === 'HEAD' ? 'GET' : method, url, body: hasBody ? await readJson(scope) : undefined };
        const answer = await scope.respond(() => this.#answer(asked, caller, { mayForward: true, scope }));
        writeAnswer(request, response, answer);
      });
    } catch (error) {
      setErrorHeaders(response, error);
      writeAnswer(request, response, this.#refusal(error));
    }
  }

  /** Answers a request that another broker has forwarded to this one, the leader of the topic. */
  async answerForwarded(request: RegistryRequest, caller: Caller): Promise<RegistryAnswer> {
    try {
      return await this.#answer(request, caller, { mayForward: false });
    } catch (error) {
      return this.#refusal(error);
    }
  }

  /** For other parts of this broker. */
  async answer(request: RegistryRequest, caller: Caller): Promise<RegistryAnswer> {
    try {
      return await this.#answer(request, caller, { mayForward: true });
    } catch (error) {
      return this.#refusal(error);
    }
  }

  /** Resolves when everything in the topic is known. */
  readAll(): Promise<void> {
    return this.#log.read(() => undefined);
  }

  /** Begins to read what is new in the topic. If it cannot be reached, what is known remains. */
  refresh(): void {
    if (this.#isRefreshing) return;
    this.#isRefreshing = true;
    const end = (): void => void (this.#isRefreshing = false);
    this.readAll().then(end, end);
  }

  /** As of the last read or write. Null until the topic has been read to its end. */
  stats(): RegistryStats | null {
    const { sizes } = this.#log;
    return sizes === null ? null : { registrations: this.#registrations, ...sizes };
  }

  /** Null: nobody has registered it. Rejects with status 403 if the caller may not read it. */
  schemaOf(id: number, caller: Caller): Promise<StoredSchema | null> {
    const find = (state: RegistryState): StoredSchema | null => storedSchemaOf(state, versionWithId(state, id, ''), caller);
    return audited(caller, async () => this.#fromKnownState(find) ?? this.#log.read(find));
  }

  /** Null: the subject has no version that is not deleted. Rejects with status 403 if the caller may not read it. */
  latestOf(subject: string, caller: Caller): Promise<StoredSchema | null> {
    return audited(caller, async () => {
      expectMay({ caller }, 'read', subject);
      return this.#log.read((state) => storedSchemaOf(state, state.latest(subject), caller));
    });
  }

  /** Whether a schema, by its id or its guid, is registered under a subject that `isMeant`; also one that is deleted softly. */
  async isRegistered(schema: number | string, isMeant: (subject: string) => boolean): Promise<boolean> {
    const isThere = (state: RegistryState): boolean => {
      const ids = typeof schema === 'number' ? [{ context: defaultContext, id: schema }] : idsOfGuid(state, schema).ids;
      return ids.some(({ context, id }) => state.withId(context, id).some(({ subject }) => isMeant(subject)));
    };
    const { known } = this.#log;
    return (known !== null && isThere(known)) || this.#log.read(isThere);
  }

  /** Registers the schema when it is new. Throws an `ApiError` with the registry's reason. */
  async idFor(subject: string, schema: NewSchema, caller: Caller): Promise<number> {
    const { type: schemaType, text, references } = schema;
    const url = `/subjects/${encodeURIComponent(subject)}/versions`;
    const request = { method: 'POST', url, body: { schemaType, schema: text, references } };
    const answer = await this.answer(request, caller);
    const { id, message = '' } = JSON.parse(answer.text) as { readonly id?: number; readonly message?: string };
    if (answer.status === 200 && id !== undefined) return id;
    throw new ApiError(answer.status, 'SCHEMA_REFUSED', message);
  }

  async #answer(
    request: RegistryRequest,
    caller: Caller,
    { mayForward, scope }: { readonly mayForward: boolean; readonly scope?: RequestScope },
  ): Promise<RegistryAnswer> {
    const url = `http://registry${request.url}`;
    if (!URL.canParse(url)) throw badRequest('the path of the request is not valid');
    const { pathname, searchParams: query } = new URL(url);
    const { parts, context } = parsePath(pathname);
    const { route, parameters } = findRoute(request.method, parts);
    const call: Call = { parameters, query, context, caller, body: request.body };
    if ('read' in route) {
      return answerOf(await audited(caller, () => this.#withWork(caller, () => this.#read(route, call, scope))));
    }
    const forward = async (): Promise<RegistryAnswer> => {
      if (mayForward) await this.#host.prepareWrite();
      if (mayForward && this.#host.leadership() !== null) return this.#host.forward(request, caller);
      throw new RegistryError(errorCodes.unknownLeader, 'Leader not known.');
    };
    return audited(caller, () => {
      expectMay(call, route.needs, scopeOf(subjectOf(call)));
      return this.#withWork(caller, () => this.#write(route, call, forward));
    });
  }

  /** Tries again after each piece of work that another thread has done for it. */
  async #withWork<Answer>(caller: Caller, attempt: () => Promise<Answer>): Promise<Answer> {
    const endMs = this.#host.clock.monotonicMs() + maxWorkMs;
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        if (!(error instanceof WorkNeededError) || this.#host.work === undefined) throw error;
        if (this.#host.clock.monotonicMs() > endMs) {
          throw new RegistryError(errorCodes.timeout, `The comparison takes more than ${maxWorkMs} ms`);
        }
        this.#deferred.add(error.key, await this.#host.work(error.work, caller));
      }
    }
  }

  async #read(route: ReadRoute, call: Call, scope: RequestScope | undefined): Promise<unknown> {
    const ask = (state: RegistryState): unknown => during(workOf(route), () => route.read(state, call));
    const known = route.isLasting === true ? this.#fromKnownState(ask) : null;
    if (known !== null) return known;
    const body = await (scope === undefined ? this.#log.read(ask) : this.#readInTurn(scope, ask));
    return isSteps(body) ? this.#log.finish(body, scope?.owner) : body;
  }

  /** The reads that waited for the topic all resume together, so each then waits for its user's turn. */
  async #readInTurn(scope: RequestScope, ask: (state: RegistryState) => unknown): Promise<unknown> {
    const caughtUp = await scope.resumeAfter(this.#log.read((state) => state));
    scope.signal.throwIfAborted();
    if (this.#log.known === caughtUp) return ask(caughtUp);
    // A write is not committed yet, or the topic is being read from its start again.
    return scope.resumeAfter(this.#log.read(ask));
  }

  /** Null if the topic has to be read: the schema may have been registered since, perhaps under a subject of the caller. */
  #fromKnownState<Answer>(ask: (state: RegistryState) => Answer): Answer | null {
    const { known } = this.#log;
    try {
      return known === null ? null : ask(known);
    } catch (error) {
      if (error instanceof RegistryError || error instanceof ForbiddenError) return null;
      throw error;
    }
  }

  async #write(route: WriteRoute, call: Call, forward: () => Promise<RegistryAnswer>): Promise<RegistryAnswer> {
    const { registered } = route;
    if (registered !== undefined && this.#host.leadership() === 'elsewhere' && this.#host.whyReadOnly() === null) {
      // The leader compares a new schema with the older ones in any case, so that is not done here as well.
      const known = await this.#log.read((state) => during(workOf(route), () => registered(state, call)));
      if (known !== null) return answerOf(known);
      if (this.#host.leadership() === 'elsewhere') return forward();
    }
    try {
      const { records, answer } = await this.#log.write((state) => during(workOf(route), () => this.#decide(state, route, call)));
      if (registered !== undefined && records.length > 0) this.#registrations++;
      return answerOf(answer);
    } catch (error) {
      if (error instanceof NotLeaderError) return forward();
      throw error;
    }
  }

  #decide(state: RegistryState, route: WriteRoute, call: Call): ReturnType<WriteRoute['write']> {
    const decision = route.write(state, call);
    const maxBytes = this.#host.maxSizeBytes;
    if (route.addsData !== true || maxBytes === undefined) return decision;
    return withinSizeLimit(state, decision, { caller: call.caller, maxBytes });
  }

  #refusal(error: unknown): RegistryAnswer {
    if (error instanceof RegistryError) return refusal(Math.floor(error.code / 100), error.code, error.message);
    const problem = problemOf(error);
    // Only a body with a schema can be so large.
    if (problem?.status === 413)
      return refusal(422, errorCodes.schemaTooLarge, `The schema is too large: ${problem.body.error.message.split(';', 1)[0]}`);
    if (problem !== null) return refusal(problem.status, problem.status, problem.body.error.message);
    this.#host.onError(error);
    return refusal(500, errorCodes.store, 'internal error; see the log of the broker');
  }
}

async function audited<Answer>(caller: Caller, work: () => Promise<Answer>): Promise<Answer> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof ForbiddenError) caller.onDenied?.(error.right, error.subject);
    throw error;
  }
}

function findRoute(method: string, parts: readonly string[]): { readonly route: Route; readonly parameters: Call['parameters'] } {
  const found = patterns.flatMap(({ route, pattern }) => {
    const parameters = parametersIn(pattern, parts);
    return parameters === null ? [] : [{ route, parameters }];
  });
  // Newer clients first ask for associations between topics and subjects. After this answer they use the topic's name.
  if (found.length === 0) throw notFound('HTTP 404 Not Found');
  const served = found.find(({ route }) => route.method === method);
  if (served !== undefined) return served;
  const methods = found.map(({ route }) => route.method);
  throw methodNotAllowed('HTTP 405 Method Not Allowed', methods);
}

/** For the log of what has held up the event loop. */
function workOf({ method, path }: Route): string {
  return `${method} ${path} of the schema registry`;
}

function expectJson({ headers }: IncomingMessage): void {
  const type = headers['content-type'] ?? '';
  if (jsonTypes.test(type)) return;
  throw new ApiError(415, 'BAD_REQUEST', `The content type is ${type.slice(0, 100)}; send ${registryJson} or application/json`);
}

/** Plain JSON only for clients that accept nothing else of ours. */
function answerType({ headers }: IncomingMessage): string {
  const accepted = headers.accept ?? '';
  return accepted.includes('application/json') && !accepted.includes('schemaregistry') ? 'application/json' : registryJson;
}

function writeAnswer(request: IncomingMessage, response: ServerResponse, { status, text }: RegistryAnswer): void {
  // The rest of an unread body is not waited for.
  if (!request.complete) response.shouldKeepAlive = false;
  const bytes = Buffer.from(text);
  response.writeHead(status, { 'content-type': answerType(request), 'content-length': bytes.length });
  response.end(request.method === 'HEAD' ? undefined : bytes);
}

/** A lower bound for the length as JSON, found without building the text. */
function lengthOf(value: unknown): number {
  if (typeof value === 'string') return value.length + 2;
  if (typeof value !== 'object' || value === null) return 1;
  return (Array.isArray(value) ? value : Object.values(value)).reduce((sum: number, item) => sum + lengthOf(item), 2);
}

function answerOf(body: unknown): RegistryAnswer {
  const length = Array.isArray(body) ? lengthOf(body) : 0;
  if (length > maxListLength) {
    throw badRequest(
      `The list has ${length} characters, and ${maxListLength} are allowed; read it in parts with offset and limit`,
    );
  }
  return { status: 200, text: body instanceof PlainText ? body.text : JSON.stringify(body) };
}

function refusal(status: number, code: number, message: string): RegistryAnswer {
  return { status, text: JSON.stringify({ error_code: code, message }) };
}

function isSteps(body: unknown): body is Steps<unknown> {
  return typeof body === 'object' && body !== null && 'next' in body && typeof body.next === 'function';
}

/** Most schemas have only their text to hash, and one call is much cheaper than a hash object. */
const md5: Md5 = (parts) => {
  const only = parts.length === 1 ? parts[0] : undefined;
  return hash('md5', only ?? Buffer.concat(parts.map((part) => Buffer.from(part))));
};
