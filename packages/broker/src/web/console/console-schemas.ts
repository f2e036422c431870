/**
 * Gives the console access to this broker's schema registry, for its pages and for converting records. Records go through the
 * gateway's `SchemaCodecs`, and every lookup runs as the console's user.
 */
import { errorMessageOf } from '@jackdaw/base';
import { foreignSchemaText, withIdPrefix } from '@jackdaw/client';
import type { ConsoleUser, SchemaAccess } from '@jackdaw/console';
import type { SchemaCodecs } from '@jackdaw/gateway';
import { badRequest } from '@jackdaw/http';
import type { ConsoleBroker } from './console-broker.ts';
import type { ConversionThread } from './conversion-thread.ts';
import { schemaSourceOf } from './schema-source.ts';

type Broker = Pick<ConsoleBroker, 'features' | 'clock' | 'access'>;

export function consoleSchemas(broker: Broker, conversions: ConversionThread): SchemaAccess {
  const { registry } = broker.features;
  let loading: Promise<SchemaCodecs> | undefined;
  // Loaded lazily, for the first record that may have a schema.
  const codecsFor = async (user: ConsoleUser, asOfMs?: number): Promise<SchemaCodecs> =>
    (await (loading ??= loadCodecs(broker, conversions))).forUser(user, asOfMs);
  return {
    ask: async (request, user, scope) => (await registry.get()).execute(request, registry.callerOf(user), scope),
    async schemaOf(name, user) {
      const found = await (await codecsFor(user)).ofRecord(name).catch(nullIfForbidden);
      return found?.kind === 'own' ? found.schema : null;
    },
    async decode(frame, user, readAtMs) {
      try {
        const codecs = await codecsFor(user, readAtMs);
        const found = await codecs.ofRecord(frame).catch(nullIfForbidden);
        if (found?.kind === 'foreign') return { decodeError: foreignSchemaText(frame) };
        if (found?.kind !== 'own') return { decodeError: `schema ${frame.schema} is not registered, or you may not read it` };
        const { schema } = found;
        const toError = (reason: string): Error => badRequest(`the data does not match schema ${schema.id}: ${reason}`);
        const { bytes, violation } = await codecs.convert({ schema, to: 'read', bytes: withIdPrefix(frame, schema) }, toError);
        return {
          data: {
            schemaId: schema.id,
            json: Buffer.from(bytes).toString(),
            ...(violation !== undefined && { warning: violation }),
          },
        };
      } catch (error) {
        // One undecodable record, or an unavailable registry, must not fail the page.
        return { decodeError: errorMessageOf(error) };
      }
    },
    async encode({ topic, part, json, message, headers }, user) {
      const subject = `${topic}-${part}`;
      const codecs = await codecsFor(user);
      const latest = await codecs.versionOf(subject, 'latest').catch(nullIfForbidden);
      if (latest === null) return null;
      const { checkNoSchemaHeader, checkNoWriteRules } = await import('@jackdaw/schemas');
      const problem = checkNoSchemaHeader(headers, part) ?? checkNoWriteRules(latest);
      if (problem !== null) throw badRequest(problem);
      await codecs.expectFoundByReaders(latest, { topic, part }, badRequest).catch(asBadRequest);
      const toError = (reason: string): Error => badRequest(`the data does not match the schema of ${subject}: ${reason}`);
      const schema = message === undefined ? latest : { ...latest, message };
      const { bytes } = await codecs.convert({ schema, to: 'write', bytes: json }, toError, toError);
      return { schemaId: schema.id, bytes };
    },
  };
}

async function loadCodecs({ features, access, clock }: Broker, conversions: ConversionThread): Promise<SchemaCodecs> {
  const gateway = await import('@jackdaw/gateway');
  // Denials are not audited, because the user did not request the schema and the bytes may only resemble a schema id.
  const schemas = schemaSourceOf(features.registry, access, { isAudited: false });
  return new gateway.SchemaCodecs({ schemas, clock, convertLarge: (task, owner) => conversions.run(task, owner) });
}

/**
 * Rethrows an error of the HTTP gateway, such as an ambiguous schema id, as a 400. The console would otherwise report an internal
 * error.
 */
function asBadRequest(error: unknown): never {
  throw error instanceof Error && error.name === 'RestError' ? badRequest(error.message) : error;
}

async function nullIfForbidden(error: unknown): Promise<null> {
  const { isForbidden } = await import('@jackdaw/gateway');
  if (isForbidden(error)) return null;
  throw error;
}
