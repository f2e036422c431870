/**
 * Checks docs/limits.md against the code. A configurable limit must match its key's default, and a fixed limit its constant.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { brokerConfigKeys, topicConfigKeys, type ConfigKey } from '@jackdaw/metadata';
import { root, sourceFiles } from '../tidy/source-tree.ts';

interface Row {
  readonly limit: string;
  readonly value: string;
  /** The config key, or an empty string for a fixed limit. */
  readonly key: string;
}

const rows: readonly Row[] = readFileSync(`${root}docs/limits.md`, 'utf8')
  .split('\n')
  .filter((line) => line.startsWith('| ') && !line.startsWith('| limit '))
  .map((line) => line.split('|').map((cell) => cell.trim()))
  .map(([, limit = '', value = '', key = '']) => ({ limit, value, key: key.replaceAll('`', '') }));

/** Maps each fixed limit to its constant, as `package/constant`, optionally followed by the end of the file's path. */
const constants: readonly (readonly [limit: RegExp, constant: string])[] = [
  [/^idempotent producers that a partition remembers/, 'log/maxProducersPerLog'],
  [/^time for which a restore point delays/, 'broker/maxHoldMs'],
  [/^size of a bundle of the backup/, 'broker/maxBundleBytes'],
  [/^time without progress in a call/, 'store/defaultStallTimeoutMs'],
  [/^connections of one store client/, 'store/maxConnections'],
  [/^file operations of a directory store/, 'store/maxConcurrentFileCalls'],
  [/^length of an object's key/, 'store/maxKeyBytes'],
  [/^response to an S3 listing/, 'store/maxListResponseBytes'],
  [/^records and headers in one batch/, 'protocol/maxRecordsAndHeaders'],
  [/^decompressed bytes of one produce request/, 'broker/maxDecompressedRequestBytes'],
  [/^part of the decompression limit/, 'broker/bytesPerBlock'],
  [/^bytes that a produce request checks/, 'broker/maxBytesPerTurn'],
  [/^timestamp searches of one user/, 'broker/maxSearchesPerUser'],
  [/^decompressed size of a batch that is searched/, 'log/maxLookupInflateBytes'],
  [/^record errors in one/, 'broker/maxRecordErrorsPerResponse'],
  [/^member ids of a classic group/, 'coordinator/maxPendingMembersPerGroup'],
  [/^elements in the subscriptions/, 'coordinator/maxEmbeddedElements'],
  [/^partitions of a classic group that/, 'coordinator/maxConvertedPartitions'],
  [/^elements in the assignments/, 'client/maxAssignmentElements'],
  [/^topics in all subscriptions/, 'client/maxSubscriptionElements'],
  [/^length of a group id/, 'coordinator/maxMemberIdLength'],
  [/^matches of a group with/, 'coordinator/maxDistinctMatches'],
  [/^matches of such a group/, 'coordinator/maxMemberMatches'],
  [/^patterns of one user/, 'broker/maxPatternTasks'],
  [/^patterns of all users/, 'broker/maxTotalPatternTasks'],
  [/^tasks of a group/, 'coordinator/maxTasksPerGroup'],
  [/^encoded size of a topology$/, 'coordinator/maxTopologyBytes'],
  [/^subtopologies$/, 'coordinator/maxSubtopologies'],
  [/^co-partition groups/, 'coordinator/maxCopartitionGroups'],
  [/^length of a subtopology id/, 'coordinator/maxSubtopologyIdLength'],
  [/^encoded size of a topology description/, 'coordinator/maxTopologyDescriptionBytes'],
  [/^client tags of a member/, 'coordinator/maxClientTags'],
  [/^length of a process id/, 'coordinator/maxStreamsNameLength'],
  [/^partitions in all share sessions/, 'broker/maxShareSessionPartitions'],
  [/^share partitions that a broker loads/, 'broker/maxLoadsPerUser'],
  [/^share partitions in one/, 'coordinator/maxShareStates'],
  [/^transactional ids in one/, 'coordinator/maxTransactionalIds'],
  [/^requests that wait for one transactional id/, 'coordinator/maxWaitingRequests'],
  [/^size of a ListTransactions pattern/, 'broker/maxMatchSteps'],
  [/^different partition numbers/, 'protocol/maxLargeNumbers'],
  [/^length of a name or id in a request/, 'protocol/maxNameLength'],
  [/^comparisons of a filter with an ACL/, 'metadata/maxAclComparisons'],
  [/^ACLs that match again/, 'metadata/maxRepeatedAclMatches'],
  [/^topics of a CreatePartitions request/, 'metadata/maxExtensionsAtOnce'],
  [/^groups, mirrors and metrics subscriptions/, 'broker/maxNamedResources'],
  [/^connections that wait for that memory/, 'broker/maxConnectionsWaitingForMemory'],
  [/^silence in the middle of a request/, 'broker/stalledRequestMs'],
  [/^listings in progress/, 'broker/maxConcurrentListings'],
  [/^size of any other response/, 'broker/maxResponseBytes'],
  [/^unread responses on one connection/, 'broker/maxUnreadResponseBytes'],
  [/^time that a fetch goes on reading/, 'broker/contendedGrantMs'],
  [/^disk reads in progress for fetches/, 'broker/maxDiskReadBytesInProgress'],
  [/^time without reading a response/, 'broker/slowReaderMs'],
  [/^size below which a segment/, 'log/smallSegmentBytes'],
  [/^rolls of small segments/, 'log/maxSmallRollsAtOnce'],
  [/^such rolls per second/, 'log/smallRollsPerSecond'],
  [/^segments of a partition that/, 'log/maxSegmentsPerLog'],
  [/^segments of a broker that/, 'log/maxSegmentsPerBroker'],
  [/^index entries of a segment/, 'log/maxDenseIndexEntries'],
  [/^indexes of aborted transactions/, 'log/defaultMaxMemoryBytes/index-pages.ts'],
  [/^distance between index entries/, 'broker/maxIndexIntervalBytes'],
  [/^deleted files that wait/, 'log/maxPendingRemovals'],
  [/^deleted partitions that wait/, 'log/maxPendingDeletes'],
  [/^segments that retention deletes/, 'log/maxSegmentsPerRemoval'],
  [/^partitions of groups with offset/, 'broker/maxGroupOffsets'],
  [/^subscribed partitions that one scrape/, 'broker/maxExaminedPartitions'],
  [/^topics in the last subscription/, 'coordinator/maxRememberedTopics'],
  [/^groups whose lag one coordinator/, 'broker/maxMeasuredGroups'],
  [/^partitions whose lag one coordinator/, 'broker/maxMeasuredPartitions'],
  [/^share partitions that one broker reports for a lag/, 'broker/maxSharePositions'],
  [/^timestamps read from disk for a lag sample/, 'broker/maxDiskReadsPerSecond'],
  [/^timestamps read from disk to describe/, 'broker/maxGroupDiskReads'],
  [/^pairs of a group and a topic with a lag history/, 'broker/maxLagSeries'],
  [/^topics with a six-hour history/, 'broker/maxTopicSeries'],
  [/^topics of all groups that one broker/, 'broker/maxReportedGroupTopics'],
  [/^length of all group ids/, 'broker/maxLongIdsLength'],
  [/^time until a record is due/, 'schedule/maxAheadMs'],
  [/^length of a `deliver-id`/, 'schedule/maxIdLength'],
  [/^size of a `deliver-\*` header/, 'schedule/maxScheduleHeaderBytes'],
  [/^`deliver-id` and `deliver-to` values/, 'broker/maxTextLength/planning-limits.ts'],
  [/^values of all `deliver-\*`/, 'broker/maxHeaderBytes/planning-limits.ts'],
  [/^formatted times and durations/, 'broker/maxSlowParses'],
  [/^size at which a piece ends/, 'broker/maxPieceBytes/piece-upload.ts'],
  [/^aborted transactions at which a piece ends/, 'broker/maxAbortedTransactions/piece-upload.ts'],
  [/^pieces of a partition/, 'broker/maxPiecesPerPartition'],
  [/^uploads in progress on a broker/, 'broker/maxUploads'],
  [/^manifest writes in progress/, 'broker/maxManifestWrites'],
  [/^downloads of records in progress/, 'broker/maxDownloads/download-cache.ts'],
  [/^tiered records that are read ahead/, 'broker/maxReadAheadBytes/piece-downloads.ts'],
  [/^deleted tiers whose objects/, 'metadata/maxDeletingTiers'],
  [/^different targets in one batch/, 'broker/maxTargets/planning-limits.ts'],
  [/^client metrics subscriptions$/, 'broker/maxSubscriptions/telemetry/subscriptions.ts'],
  [/^metric prefixes in a subscription/, 'metadata/maxMetricPrefixes'],
  [/^expanded size of a subscription's patterns/, 'broker/maxMatchSize'],
  [/^highest effective `telemetry/, 'broker/maxPushBytes/telemetry-service.ts'],
  [/^client instances, shared/, 'broker/maxTelemetryInstances'],
  [/^pushes that wait to be decoded/, 'broker/maxQueuedPushBytes'],
  [/^time that a push waits/, 'broker/maxPushWaitMs'],
  [/^time to decode a push/, 'broker/pushDecodeTimeoutMs'],
  [/^series that are kept for an instance/, 'broker/maxSeriesPerInstance'],
  [/^size of those series/, 'broker/maxSeriesBytesPerInstance'],
  [/^labels of a pushed series/, 'broker/maxLabels/otlp-reader.ts'],
  [/^length of a pushed name or label/, 'broker/maxTextBytes/otlp-reader.ts'],
  [/^memory for the series of all instances/, 'broker/maxTotalSeriesBytes'],
  [/^pairs of user and client id/, 'broker/maxExportedClients'],
  [/^length of a listed client id/, 'broker/maxIdLength/group-label.ts'],
  [/^clients in one broker's list/, 'broker/maxListedClients'],
  [/^series in one broker's description/, 'broker/maxListedSeriesBytes'],
  [/^length of a duration/, 'base/maxLength/duration.ts'],
  [/^length of a time$/, 'base/maxLength/timestamp.ts'],
  [/^headers of a scheduled record/, 'schedule/maxScheduledHeaders'],
  [/^uncompressed size of a record that is delivered/, 'broker/maxCopiedRecordBytes'],
  [/^memory for reading records to deliver/, 'broker/maxCopyBytes'],
  [/^transaction markers in one request/, 'broker/maxMarkersPerRequest'],
  [/^delegation tokens that/, 'metadata/maxTokenBytesPerUser'],
  [/^length of a topic/, 'metadata/maxTopicNameLength'],
  [/^console sessions/, 'console/maxSessions'],
  [/^pending or failed verifications/, 'log/maxVerifications'],
  [/^such verifications on a broker/, 'broker/maxTotalVerifications'],
  [/^topics that a broker auto-creates/, 'broker/maxPending/topic-creation.ts'],
  [/^new partitions in one request/, 'metadata/maxPartitionsPerRequest'],
  [/^value of a configuration/, 'metadata/maxConfigValueLength'],
  [/^configs of one resource/, 'broker/maxConfigsPerResource'],
  [/^requests of one user that wait in a broker/, 'broker/maxWaitingPerUser'],
  [/^resources whose configs a request changes/, 'metadata/maxResourcesAtOnce'],
  [/^non-voting nodes/, 'raft/maxObservers'],
  [/^groups$/, 'coordinator/maxGroups'],
  [/^size of a regular expression/, 'coordinator/maxPatternSize'],
  [/^cost of a pattern's character classes/, 'coordinator/maxPatternSize'],
  [/^partitions for which a group/, 'coordinator/maxOffsetsPerGroup'],
  [/^pending group writes/, 'coordinator/maxPendingAppends'],
  [/^file descriptors/, 'broker/maxReserve'],
  [/^produce requests in progress/, 'broker/maxOpenRequestsPerConnection'],
  [/^ranges of records that are stored/, 'coordinator/maxShareStateBatches'],
  [/^partitions in all fetch sessions/, 'broker/maxSessionPartitions'],
  [/^clients whose quota usage/, 'broker/maxCacheEntries/client-quotas.ts'],
  [/^topics with per-topic metrics/, 'broker/maxTopics'],
  [/^connections to the console, shared$/, 'broker/maxConnections/console-core.ts'],
  [/^other connections to the admin port, shared$/, 'broker/maxProbeConnections'],
  [/^requests that are queued on a connection/, 'broker/maxWaitingBytes/net/connection.ts'],
  [/^queued requests that still run/, 'broker/maxAbandonedRequests'],
  [/^pipelined requests that wait on one port, shared$/, 'broker/maxPipelinedRequests'],
  [/^lines of input .* per event-loop turn$/, 'broker/sharedLinesPerTurn'],
  [/^lookups that one user has in flight/, 'http/maxQueriesInFlight'],
  [/^schemas on a subject's page/, 'console/maxVersions/routes/schemas.ts'],
  [/^size of a batch that is read to list or redrive/, 'console/maxBatchBytes/dead-letters.ts'],
  [/^entries in a list of schemas/, 'registry/maxListed/routes/schemas.ts'],
  [/^size of an HTTP request's headers$/, 'broker/maxHeaderBytes/web-server.ts'],
  [/^time for an HTTPS handshake$/, 'broker/handshakeTimeoutMs/http-port.ts'],
  [/^time for an HTTP request's headers$/, 'broker/headersTimeoutMs/web-server.ts'],
  [/^time for an HTTP request's body$/, 'http/bodyTimeoutMs'],
  [/^idle time of an HTTP connection$/, 'broker/keepAliveTimeoutMs/web-server.ts'],
  [/^HTTP logins that wait for their password or token check/, 'broker/maxWaiting/login-queue.ts'],
  [/^TLS handshakes in progress from one address/, 'broker/maxHandshakesPerAddress'],
  [/^requests that one address starts on one port/, 'broker/maxStartsPerTurn'],
  [/^memory for gateway requests, shared$/, 'gateway/maxGatewayBytes'],
  [/^memory for records fetched ahead for event streams and consumers, shared$/, 'gateway/maxPrefetchBytes'],
  [/^memory for registry requests, shared$/, 'broker/maxRegistryBytes'],
  [/^memory for console requests, shared$/, 'console/maxConsoleBytes'],
  [/^heap of a worker thread$/, 'broker/maxThreadHeapBytes'],
  [/^time that a request waits for a worker thread$/, 'broker/maxQueueMs'],
  [/^decompressed size of a batch that is read over HTTP$/, 'console/maxScannedBatchBytes'],
  [/^stored size of a batch that is read together with others$/, 'http/maxDirectBatchBytes'],
  [/^nesting of a value that a `where` filter/, 'client/maxSearchedLevels'],
  [/^time for which a filter holds/, 'console/maxFilterMs'],
  [/^field names in a decoded Avro record/, 'schemas/maxDecodedNamesLength'],
  [/^time to decompress and search one fetch$/, 'broker/defaultTimeoutMs/scan-thread.ts'],
  [/^size of a request with records$/, 'gateway/maxBodyBytes'],
  [/^records in such a request$/, 'gateway/maxRequestRecords'],
  [/^size of a gateway request without records$/, 'gateway/maxFieldBytes'],
  [/^size of a record in a produce stream$/, 'gateway/maxStreamedRecordBytes'],
  [/^size of a key or a value, as JSON$/, 'gateway/maxValueBytes'],
  [/^nesting of a JSON key or value$/, 'gateway/maxLevels'],
  [/^fields in one object of a produce request, outside keys and values$/, 'gateway/maxMembers'],
  [/^ACLs, groups, consumers or committed/, 'gateway/maxListedItems'],
  [/^size of a v3 list/, 'gateway/maxListTextLength'],
  [/^schemas that a console filter/, 'console/maxSchemasPerPart'],
  [/^length of a subject in a produce stream/, 'gateway/maxNameLength/record-request.ts'],
  [/^headers of a record over HTTP$/, 'gateway/maxRecordHeaders'],
  [/^size of a key or a value that the gateway reads or writes$/, 'gateway/maxDataBytes'],
  [/^size of such a record with its headers$/, 'gateway/maxRecordBytes'],
  [/^time that a consumer's read continues/, 'gateway/maxOverdueMs'],
  [/^keys and values in a response$/, 'gateway/maxResponseBytes'],
  [/^size of that response as JSON$/, 'gateway/maxRowsBytes'],
  [/^time that a read waits for records$/, 'gateway/maxTimeoutMs'],
  [/^time that a produce stream waits for its client to read responses$/, 'gateway/stuckMs'],
  [/^event streams, shared$/, 'gateway/maxStreams'],
  [/^partitions of an event stream$/, 'gateway/maxFollowed'],
  [/^consumers over HTTP, shared$/, 'gateway/maxConsumers'],
  [/^idle time of such a consumer$/, 'gateway/idleMs'],
  [/^size of a request to the console or the registry$/, 'http/maxJsonBodyBytes'],
  [/^JSON values in such a request$/, 'http/maxJsonValues'],
  [/^nesting of such a request$/, 'http/maxJsonLevels'],
  [/^time to convert all records of such a request$/, 'gateway/maxEncodingMs'],
  [/^live views in the console, shared$/, 'console/maxEventStreams'],
  [/^part of a key or a value that a filter searches$/, 'console/maxSearchedBytes'],
  [/^headers of a record in the console$/, 'console/maxScannedHeaders'],
  [/^decoded data on a page of messages$/, 'console/maxDecodedPageLength'],
  [/^length of a filter expression$/, 'client/maxExpressionLength'],
  [/^nesting of a filter expression$/, 'client/maxExpressionDepth'],
  [/^size of a key or a value that an expression/, 'client/maxExpressionBytes'],
  [/^JSON values that an expression/, 'client/maxExpressionValues'],
  [/^nesting of the JSON that an expression/, 'client/maxExpressionLevels'],
  [/^size of a downloaded record in CSV$/, 'console/maxCsvRecordBytes'],
  [/^records in one resend request$/, 'console/maxResentRecords'],
  [/^time after which a resend request/, 'console/maxResendMs'],
  [/^size of a resent record$/, 'console/maxResentRecordBytes'],
  [/^size of a downloaded record, as JSON$/, 'console/maxDownloadedRecordText'],
  [/^size of a schema$/, 'registry/maxRecordBytes'],
  [/^JSON values in a schema's metadata/, 'schemas/maxValues/registry/contract-validation.ts'],
  [/^length of one field of a subject's config$/, 'schemas/maxFieldLength/registry/config.ts'],
  [/^stored schemas with the same field names/, 'schemas/maxParsedCandidates'],
  [/^references of a schema, direct or indirect$/, 'schemas/maxImports'],
  [/^size of those references together$/, 'schemas/maxImportedLength'],
  [/^nesting of an Avro schema$/, 'schemas/maxLevels/src/json.ts'],
  [/^nesting of a JSON Schema$/, 'schemas/maxNesting/json-value.ts'],
  [/^length of an Avro name$/, 'schemas/maxNameLength'],
  [/^length of a Protobuf name with its package$/, 'schemas/maxFullNameLength'],
  [/^full names of all types that a Protobuf file's fields use$/, 'schemas/maxResolvedLength'],
  [/^pairs of fields within the messages of a Protobuf file$/, 'schemas/maxComparisons'],
  [/^steps to parse an Avro schema$/, 'schemas/maxSteps/avro/budget.ts'],
  [/^steps to compare two Avro or JSON schemas$/, 'schemas/maxSteps/compare-schemas.ts'],
  [/^length of a path in an incompatibility message$/, 'schemas/maxQuotedLength'],
  [/^time to parse or compare one schema$/, 'broker/workTimeoutMs'],
  [/^time for all comparisons of a request$/, 'registry/maxWorkMs'],
  [/^size of a list from the registry$/, 'registry/maxListLength'],
  [/^size of a key or a value that is converted$/, 'gateway/maxConvertedBytes'],
  [/^numbers in the packed lists of a Protobuf record$/, 'schemas/maxPackedItems'],
  [/^depth to which two JSON schemas/, 'schemas/maxDepth/compare-schemas.ts'],
  [/^time that a request waits for memory$/, 'http/maxMemoryWaitMs'],
  [/^time without reading any of a response or a stream/, 'http/stalledMs'],
  [/^new records of one producer batch/, 'share/maxBatchRecordsInFlight'],
  [/^states of a JSON Schema pattern/, 'schemas/maxPatternStates'],
  [/^nesting of Protobuf messages$/, 'schemas/maxMessageDepth'],
  [/^digits of a number's exponent$/, 'schemas/maxExponentDigits'],
  [/^size of a decoded key or value, as JSON$/, 'schemas/maxDecodedLength'],
  [/^nesting of data with a schema$/, 'schemas/maxLevels/exact-json.ts'],
  [/^digits of a number$/, 'schemas/maxDigits'],
  [/^values in an Avro record$/, 'schemas/maxAvroValues'],
  [/^fields in a Protobuf record, set or not$/, 'schemas/maxFields'],
  [/^Protobuf fields that are shown with their default$/, 'schemas/maxDefaults'],
  [/^steps to validate with a JSON Schema$/, 'schemas/maxValidationSteps'],
  [/^length of a JSON Schema pattern$/, 'schemas/maxPatternLength'],
  [/^time to convert a key or a value$/, 'broker/conversionTimeoutMs'],
  [/^unregistered schemas that broker-side validation reports for a batch$/, 'broker/maxUnknownSchemas'],
  [/^contexts that users/, 'registry/maxContexts'],
];

/** Limits that are described in prose or as the minimum of two values. The code's own tests cover them. */
const describedInProse: readonly RegExp[] = [
  /^batches of an idempotent producer/,
  /^voters$/,
  /^requests of one user that have looked up/,
  /^highest value of these two configs/,
  /^memory in all buffers/,
  /^members of a (streams )?group$/,
  /^producers that all partitions/,
  /^indexes of a broker's active segments/,
  /^open transactions in all partitions/,
  /^memory for (groups|the requests|the configs|pending records|the state of records)/,
  /^responses that wait/,
  /^estimated memory of all subjects/,
  /^replicas per broker/,
  /^elements in all requests/,
  /^delays of a retry topic/,
];

const units: ReadonlyMap<string, number> = new Map([
  ['KiB', 2 ** 10],
  ['MiB', 2 ** 20],
  ['GiB', 2 ** 30],
  ['s', 1_000],
  ['min', 60_000],
  ['h', 3_600_000],
  ['days', 86_400_000],
]);

/** Parses a documented value: `55 MiB` as bytes, `6 s` as milliseconds, and `1,000 characters` as a count. */
function numberOf(text: string): number {
  const [, digits = '', unit = ''] = /^([\d,]+) ?(\w*)/.exec(text) ?? [];
  return Number(digits.replaceAll(',', '')) * (units.get(unit) ?? 1);
}

function defaultOf(key: ConfigKey): number {
  return Number(key.defaultValue) * (key.unit === 'minutes' ? 60_000 : 1);
}

/** Reads a constant's value from the source. It must be a number or a product such as `64 * 1024 * 1024`. */
function valueOf(constant: string): number {
  const [name = '', variable = '', ...path] = constant.split('/');
  const declaration = new RegExp(`const ${variable} = ([\\d_* ]+);`);
  const sources = sourceFiles.filter(
    (file) => file.package === name && file.part === 'src' && file.path.endsWith(path.join('/')),
  );
  const [found] = sources.flatMap(({ text }) => declaration.exec(text)?.[1] ?? []);
  return (found ?? 'missing').split('*').reduce((product, factor) => product * Number(factor.replaceAll('_', '')), 1);
}

test('configurable limits match the defaults of their keys', () => {
  const wrong = rows.flatMap(({ limit, value, key }) => {
    const found = topicConfigKeys.get(key) ?? brokerConfigKeys.get(key);
    if (key === '' || describedInProse.some((pattern) => pattern.test(limit))) return [];
    if (found === undefined) return [`${limit}: no key ${key}`];
    const expected = value === 'no limit' ? 2 ** 31 - 1 : numberOf(value);
    return defaultOf(found) === expected ? [] : [`${limit}: the page says ${value}, the default is ${found.defaultValue}`];
  });
  assert.ok(rows.length > 30);
  assert.deepEqual(wrong, []);
});

test('fixed limits match their constants', () => {
  const wrong = rows.flatMap(({ limit, value, key }) => {
    if (key !== '' || describedInProse.some((pattern) => pattern.test(limit))) return [];
    const constant = constants.find(([pattern]) => pattern.test(limit))?.[1];
    if (constant === undefined) return [`${limit}: name its constant in this test`];
    return valueOf(constant) === numberOf(value) ? [] : [`${limit}: the page says ${value}, ${constant} is ${valueOf(constant)}`];
  });
  assert.deepEqual(wrong, []);
});
