/**
 * The APIs that brokers call on each other, and the version used for each.
 */
import {
  type Api,
  apis,
  cutBackupKey,
  cutBackupRequest,
  cutBackupResponse,
  fenceSchedulesKey,
  fenceSchedulesRequest,
  fenceSchedulesResponse,
  forwardToRegistryKey,
  forwardToRegistryRequest,
  forwardToRegistryResponse,
  listClassicConsumersKey,
  listClassicConsumersRequest,
  listClassicConsumersResponse,
  measureOffsetsKey,
  measureOffsetsRequest,
  measureOffsetsResponse,
  type MessageSchema,
  readSchemaLogKey,
  readSchemaLogRequest,
  readSchemaLogResponse,
  readSharePositionsKey,
  readSharePositionsRequest,
  readSharePositionsResponse,
  reportOffsetJumpsKey,
  reportOffsetJumpsRequest,
  reportOffsetJumpsResponse,
  uploadBackupKey,
  uploadBackupRequest,
  uploadBackupResponse,
} from '@jackdaw/protocol';

/** One inter-broker API: the schemas of a Kafka API, and the version that is sent. */
export interface PeerApi<Request, RequestDraft, Response, ResponseDraft> {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly request: MessageSchema<Request, RequestDraft>;
  readonly response: MessageSchema<Response, ResponseDraft>;
}

function api<Request, RequestDraft, Response, ResponseDraft>(
  apiKey: number,
  request: MessageSchema<Request, RequestDraft>,
  response: MessageSchema<Response, ResponseDraft>,
): PeerApi<Request, RequestDraft, Response, ResponseDraft> {
  return { apiKey, apiVersion: request.versions[1], request, response };
}

function ofKafka<Request, RequestDraft, Response, ResponseDraft>({
  key,
  request,
  response,
}: Api<string, number, Request, RequestDraft, Response, ResponseDraft>): PeerApi<Request, RequestDraft, Response, ResponseDraft> {
  return api(key, request, response);
}

export const peerApis = {
  writeTxnMarkers: ofKafka(apis.writeTxnMarkers),
  addPartitionsToTxn: ofKafka(apis.addPartitionsToTxn),
  describeGroups: ofKafka(apis.describeGroups),
  readSchemaLog: api(readSchemaLogKey, readSchemaLogRequest, readSchemaLogResponse),
  forwardToRegistry: api(forwardToRegistryKey, forwardToRegistryRequest, forwardToRegistryResponse),
  offsetCommit: ofKafka(apis.offsetCommit),
  fenceSchedules: api(fenceSchedulesKey, fenceSchedulesRequest, fenceSchedulesResponse),
  describeMirrors: ofKafka(apis.describeMirrors),
  offsetFetch: ofKafka(apis.offsetFetch),
  alterShareGroupOffsets: ofKafka(apis.alterShareGroupOffsets),
  measureOffsets: api(measureOffsetsKey, measureOffsetsRequest, measureOffsetsResponse),
  readSharePositions: api(readSharePositionsKey, readSharePositionsRequest, readSharePositionsResponse),
  cutBackup: api(cutBackupKey, cutBackupRequest, cutBackupResponse),
  uploadBackup: api(uploadBackupKey, uploadBackupRequest, uploadBackupResponse),
  describeBackup: ofKafka(apis.describeBackup),
  listClassicConsumers: api(listClassicConsumersKey, listClassicConsumersRequest, listClassicConsumersResponse),
  // The following API requires `jackdaw.version` 8.
  reportOffsetJumps: api(reportOffsetJumpsKey, reportOffsetJumpsRequest, reportOffsetJumpsResponse),
  // The following APIs require `share.version` 1.
  listOffsets: ofKafka(apis.listOffsets),
  initializeShareGroupState: ofKafka(apis.initializeShareGroupState),
  readShareGroupState: ofKafka(apis.readShareGroupState),
  writeShareGroupState: ofKafka(apis.writeShareGroupState),
  deleteShareGroupState: ofKafka(apis.deleteShareGroupState),
  readShareGroupStateSummary: ofKafka(apis.readShareGroupStateSummary),
  // The following APIs require `share.version` 2.
  produce: ofKafka(apis.produce),
  shareAcknowledge: ofKafka(apis.shareAcknowledge),
};
