/**
 * The APIs between brokers' schema registries: ReadSchemaLog reads `_schemas` from its leader, which alone knows the log's end,
 * and ForwardToRegistry forwards write requests. These are Jackdaw-specific inter-broker APIs, with keys far above Kafka's.
 */
import type { Body, Draft } from '../schema.ts';
import { array, boolean, bytes, int16, int32, int64, message, nullable, records, string, tagged, uuid } from '../schema.ts';

export const readSchemaLogKey = 20_002;

export const readSchemaLogRequest = message(
  { name: 'ReadSchemaLogRequest', key: readSchemaLogKey, versions: [0, 0], flexibleFrom: 0 },
  {
    topicId: uuid,
    /** The offset to read from. 0 means the log start offset, whatever its value. */
    offset: int64,
  },
);
export type ReadSchemaLogRequest = Body<typeof readSchemaLogRequest>;

export const readSchemaLogResponse = message(
  { name: 'ReadSchemaLogResponse', key: readSchemaLogKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** OFFSET_OUT_OF_RANGE if the log no longer contains the requested offset. */
    errorCode: int16,
    /** The offset that follows the returned records. */
    nextOffset: int64,
    /** True if the response reaches the end of the log as of the request's arrival. */
    isEnd: boolean,
    /** Complete batches of committed records. */
    records,
  },
);
export type ReadSchemaLogResponse = Body<typeof readSchemaLogResponse>;
export type ReadSchemaLogResponseDraft = Draft<typeof readSchemaLogResponse>;

export const forwardToRegistryKey = 20_003;

export const forwardToRegistryRequest = message(
  { name: 'ForwardToRegistryRequest', key: forwardToRegistryKey, versions: [0, 0], flexibleFrom: 0 },
  {
    method: string,
    /** The path and query string. */
    url: string,
    /** The JSON request body, or null if there is none. */
    body: nullable(bytes),
    /** The type of the principal that sent the original request. */
    principalType: string,
    principalName: string,
    address: string,
    /** The user's groups. */
    groups: tagged(0, array(string)),
    /** The `sub` claim of the user's access token, for the audit trail. Empty if there is none. */
    tokenSubject: tagged(1, string),
  },
);
export type ForwardToRegistryRequest = Body<typeof forwardToRegistryRequest>;

export const forwardToRegistryResponse = message(
  { name: 'ForwardToRegistryResponse', key: forwardToRegistryKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** The HTTP status code. */
    status: int32,
    text: bytes,
  },
);
export type ForwardToRegistryResponse = Body<typeof forwardToRegistryResponse>;
export type ForwardToRegistryResponseDraft = Draft<typeof forwardToRegistryResponse>;
