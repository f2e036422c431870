/**
 * Routes that list schema registry subjects and versions, check compatibility and register new versions.
 */
import { pushAll } from '@jackdaw/base';
import { ResponseDiscardedError } from '@jackdaw/client';
import { ApiError, fieldsOf, notFound, optionalText, pageOf, textOf, type RequestScope } from '@jackdaw/http';
import type { Page, RegisteredVersion, SchemaCheck, SubjectDetail, SubjectRow } from '../contract.ts';
import type { ConsoleHost, ConsoleUser } from '../host.ts';
import type { Call, Route } from '../http/call.ts';

/** A schema version as the registry's REST API returns it. */
interface Version {
  readonly version: number;
  readonly id: number;
  readonly schema: string;
  readonly schemaType?: string;
  readonly references?: SubjectDetail['versions'][number]['references'];
}

/** Only this many of a subject's latest versions are returned. */
const maxVersions = 100;
/** Older versions are left out once the schemas of a subject's page have this many characters. */
const maxSchemasLength = 24 * 1024 * 1024;
/** The number of subjects that a listing looks up at once. */
const maxConcurrentLookups = 16;

export const schemaRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/subjects',
    handle: async (call): Promise<Page<SubjectRow>> => {
      const subjects = await callRegistry<readonly string[]>(call, { url: '/subjects' });
      const page = await pageOf(call, subjects, { nameOf: (subject) => subject, sorts: {}, rowOf: (subject) => subject });
      const items: SubjectRow[] = [];
      for (let start = 0; start < page.items.length; start += maxConcurrentLookups) {
        const slice = page.items.slice(start, start + maxConcurrentLookups);
        pushAll(items, await Promise.all(slice.map((subject) => rowOf(call, subject))));
      }
      return { total: page.total, items };
    },
  },
  { method: 'GET', path: '/subjects/:name', handle: detailOf },
  { method: 'POST', path: '/subjects/:name/check', fields: ['text', 'type', 'references'], handle: check },
  { method: 'POST', path: '/subjects/:name/versions', fields: ['text', 'type', 'references'], handle: register },
];

async function check(call: Call): Promise<SchemaCheck> {
  const url = `/compatibility/subjects/${encodeURIComponent(call.name)}/versions?verbose=true`;
  const response = await callRegistry<{ readonly is_compatible: boolean; readonly messages?: readonly string[] }>(call, {
    method: 'POST',
    url,
    body: newSchemaOf(call),
  });
  return { isCompatible: response.is_compatible, problems: (response.messages ?? []).flatMap(readableProblem) };
}

/** Like Confluent's, the registry appends pseudo-JSON for programs to its list of problems. */
function readableProblem(message: string): string[] {
  const version = /^\{oldSchemaVersion: (\d+)\}$/.exec(message)?.[1];
  if (version !== undefined) return [`The schema was compared with version ${version}.`];
  return /^\{(oldSchema|validateFields): /.test(message) ? [] : [message];
}

async function register(call: Call): Promise<RegisteredVersion> {
  const url = `/subjects/${encodeURIComponent(call.name)}`;
  const request = { method: 'POST', body: newSchemaOf(call) } as const;
  const lookUp = (): Promise<Version | null> =>
    callRegistry<Version>(call, { ...request, url }).catch((error: unknown) => {
      if (error instanceof ApiError && error.status < 500) return null;
      throw error;
    });
  const existing = await lookUp();
  const { id } = await callRegistry<{ readonly id: number }>(call, { ...request, url: `${url}/versions` }).catch(
    async (error: unknown) => {
      if (!(error instanceof ApiError) || error.status !== 409) throw error;
      const { problems = [] } = (await check(call).catch(() => null)) ?? {};
      throw problems.length === 0 ? error : new ApiError(409, error.code, `the schema is incompatible: ${problems.join('; ')}`);
    },
  );
  if (existing?.id === id) return { id, version: existing.version, isNew: false };
  return { id, version: (await lookUp().catch(() => null))?.version ?? null, isNew: true };
}

async function rowOf(call: Call, subject: string): Promise<SubjectRow> {
  const path = `/subjects/${encodeURIComponent(subject)}/versions`;
  const { version, id, schemaType = 'AVRO' } = await callRegistry<Version>(call, { url: `${path}/latest` });
  return { name: subject, version, id, type: schemaType };
}

async function detailOf(call: Call): Promise<SubjectDetail> {
  const subject = encodeURIComponent(call.name);
  const numbers = await callRegistry<readonly number[]>(call, { url: `/subjects/${subject}/versions` });
  const versions: Version[] = [];
  let length = 0;
  for (const number of numbers.toReversed().slice(0, maxVersions)) {
    const version = await callRegistry<Version>(call, { url: `/subjects/${subject}/versions/${number}` });
    length += version.schema.length;
    if (length > maxSchemasLength) break;
    versions.push(version);
  }
  const config = await callRegistry<{ readonly compatibilityLevel: string }>(call, {
    url: `/config/${subject}?defaultToGlobal=true`,
  });
  return {
    name: call.name,
    compatibility: config.compatibilityLevel,
    total: numbers.length,
    versions: versions.map(({ version, id, schema, schemaType = 'AVRO', references = [] }) => {
      return { version, id, type: schemaType, text: schema, references };
    }),
  };
}

function newSchemaOf({ body }: Call): object {
  const fields = fieldsOf(body);
  const { references = [] } = fields;
  return { schema: textOf(fields, 'text'), schemaType: optionalText(fields, 'type') ?? 'AVRO', references };
}

interface RegistryCall {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly url: string;
  readonly body?: unknown;
}

/**
 * Calls this broker's schema registry in-process through its REST API, as the console's user. Returns the response body, or
 * throws an `ApiError` with the registry's message.
 */
async function callRegistry<Result>(
  { host: { schemas }, user, scope }: { readonly host: ConsoleHost; readonly user: ConsoleUser; readonly scope: RequestScope },
  { method = 'GET', url, body }: RegistryCall,
): Promise<Result> {
  if (schemas === null) throw notFound('this broker has no schema registry: schema.registry.port is not set');
  const { status, text } = await scope.receive(async (admit) => {
    const result = await schemas.ask({ method, url, body }, user, scope);
    // If there is no memory for the response, discard it, so that the request is repeated later. That is safe only for a GET.
    if (method === 'GET' && !admit(result.text.length)) throw new ResponseDiscardedError(`no memory for ${url}`);
    return result;
  });
  const response = JSON.parse(text) as Result & { readonly message?: string; readonly error_code?: number };
  if (status === 200) return response;
  throw new ApiError(
    status,
    `SCHEMA_REGISTRY_${response.error_code ?? status}`,
    response.message ?? 'the schema registry rejected the request',
  );
}
