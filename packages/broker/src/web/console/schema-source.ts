/**
 * Looks up schemas in this broker's registry on behalf of a user of the console or the HTTP gateway.
 */
import type { SchemaSource } from '@jackdaw/gateway';
import type { HttpUser } from '@jackdaw/http';
import type { Caller } from '@jackdaw/registry';
import type { ConsoleBroker } from './console-broker.ts';

export function schemaSourceOf(
  registry: ConsoleBroker['features']['registry'],
  access: { readonly aclVersion: number },
  { isAudited }: { readonly isAudited: boolean },
): SchemaSource {
  const readerOf = (user: HttpUser): Caller => {
    const caller = registry.callerOf(user);
    return isAudited ? caller : { ...caller, onDenied: () => undefined };
  };
  return {
    schemaOf: async (id, subject, user, asOfMs) => (await registry.get()).schemaOf(id, readerOf(user), subject, asOfMs),
    versionOf: async (subject, version, user) => (await registry.get()).versionOf(subject, version, readerOf(user)),
    contextOfTopic: (topic) => registry.contextOfTopic(topic),
    originOfTopic: (topic, part) => registry.originOfTopic(topic, part),
    aclVersion: () => access.aclVersion,
    idFor: async (subject, schema, user) => (await registry.get()).idFor(subject, schema, registry.callerOf(user)),
  };
}
