/**
 * The definition of one Kafka API: its key, name, message schemas and supported versions. Each API is declared next to its
 * messages, and `apis.ts` collects them.
 */
import { assert } from '@jackdaw/base';
import type { MessageSchema } from './schema.ts';

interface ApiVersions {
  /** The latest stable version, if the schema also defines an unstable one. */
  readonly maxVersion?: number;
  /** The minimum version to advertise in ApiVersions, if it differs from the schema's. */
  readonly advertisedMinVersion?: number;
  /** True for APIs that brokers exchange over gRPC, and that the Kafka port rejects. */
  readonly isBrokerOnly?: boolean;
}

export interface Api<
  Name extends string = string,
  Key extends number = number,
  Request = unknown,
  RequestDraft = unknown,
  Response = unknown,
  ResponseDraft = unknown,
> {
  readonly key: Key;
  readonly name: Name;
  readonly request: MessageSchema<Request, RequestDraft>;
  readonly response: MessageSchema<Response, ResponseDraft>;
  /** The oldest supported version. */
  readonly minVersion: number;
  /** The latest stable version. The schemas may also define a newer, unstable one. */
  readonly maxVersion: number;
  /** The minimum version that ApiVersions advertises. */
  readonly advertisedMinVersion: number;
  /** First version with flexible headers and bodies, or null when there is none. */
  readonly flexibleFrom: number | null;
  /** True for APIs that brokers exchange over gRPC, and that the Kafka port rejects. */
  readonly brokerOnly: boolean;
}

export function api<const Name extends string, const Key extends number, Q, QD, R, RD>(
  { name, key }: { readonly name: Name; readonly key: Key },
  [request, response]: readonly [MessageSchema<Q, QD>, MessageSchema<R, RD>],
  options: ApiVersions = {},
): Api<Name, Key, Q, QD, R, RD> {
  assert(request.key === key && response.key === key, `both messages of ${name} have the key ${key}`);
  const [minVersion, maxVersion] = request.versions;
  return {
    key,
    name,
    request,
    response,
    minVersion,
    maxVersion: options.maxVersion ?? maxVersion,
    advertisedMinVersion: options.advertisedMinVersion ?? minVersion,
    flexibleFrom: request.flexibleFrom,
    brokerOnly: options.isBrokerOnly === true,
  };
}
