/**
 * The registry of all APIs, collected from their message files.
 *
 * The broker looks up a request's key here before decoding it, and the client uses it to negotiate versions. A listed API is
 * not necessarily served on the Kafka port: `brokerOnly` ones are sent over gRPC.
 */
import type { Api } from './api.ts';
import * as messages from './messages/exports.ts';

type Exported = (typeof messages)[keyof typeof messages];
type DeclaredApi = Extract<Exported, Api>;

/** An API's name, as Kafka spells it. */
export type ApiName = DeclaredApi['name'];
export type ApiKey = DeclaredApi['key'];
export type ApiDefinition = Api<ApiName, ApiKey>;

const all = Object.values<unknown>(messages)
  .filter((one): one is DeclaredApi => typeof one === 'object' && one !== null && 'request' in one && 'response' in one)
  .toSorted((one, other) => one.key - other.key);

/** API definitions by name, for example `apis.fetch`. */
export const apis = Object.fromEntries(all.map((api) => [uncapitalized(api.name), api])) as {
  readonly [A in DeclaredApi as Uncapitalize<A['name']>]: A;
};

/** API keys by name, for example `ApiKey.Fetch`. */
export const ApiKey = Object.fromEntries(all.map(({ name, key }) => [name, key])) as {
  readonly [A in DeclaredApi as A['name']]: A['key'];
};

/** API definitions by key, in ascending order. It is safe to look up any number from the wire. */
export const apiDefinitions: ReadonlyMap<number, ApiDefinition> = new Map(all.map((api) => [api.key, api]));

/** Whether a request of this key and version can be decoded and is stable. */
export function isSupportedVersion(key: number, version: number): boolean {
  const definition = apiDefinitions.get(key);
  return definition !== undefined && version >= definition.minVersion && version <= definition.maxVersion;
}

function uncapitalized(name: string): string {
  return name.charAt(0).toLowerCase() + name.slice(1);
}
