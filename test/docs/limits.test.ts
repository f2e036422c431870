/**
 * docs/limits.md says what the code does: a limit with a key has that key's default, every other one the value of a constant.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { brokerConfigKeys, topicConfigKeys, type ConfigKey } from '@jackdaw/metadata';
import { root, sourceFiles } from '../tidy/source-tree.ts';

interface Row {
  readonly limit: string;
  readonly value: string;
  /** Empty for a limit that is fixed. */
  readonly key: string;
}

const rows: readonly Row[] = readFileSync(`${root}docs/limits.md`, 'utf8')
  .split('\n')
  .filter((line) => line.startsWith('| ') && !line.startsWith('| limit '))
  .map((line) => line.split('|').map((cell) => cell.trim()))
  .map(([, limit = '', value = '', key = '']) => ({ limit, value, key: key.replaceAll('`', '') }));

/** Fixed limits by the constants that hold them, `package/constant`. */
const constants: readonly (readonly [limit: RegExp, constant: string])[] = [
  [/^idempotent producers that a partition remembers/, 'log/maxProducersPerLog'],
  [/^records and headers in one batch/, 'protocol/maxRecordsAndHeaders'],
  [/^decompressed bytes of one produce request/, 'broker/maxDecompressedRequestBytes'],
  [/^bytes that a produce request checks/, 'broker/maxBytesPerTurn'],
  [/^record errors in one/, 'broker/maxRecordErrorsPerResponse'],
  [/^member ids of a classic group/, 'coordinator/maxPendingMembersPerGroup'],
  [/^length of a group id/, 'coordinator/maxMemberIdLength'],
  [/^time that a heartbeat spends/, 'broker/maxMatchingMs'],
  [/^partitions in all share sessions/, 'broker/maxShareSessionPartitions'],
  [/^share partitions in one/, 'coordinator/maxShareStates'],
  [/^transactional ids in one/, 'coordinator/maxTransactionalIds'],
  [/^requests that wait for one transactional id/, 'coordinator/maxWaitingRequests'],
  [/^size of a ListTransactions pattern/, 'broker/maxMatchSteps'],
  [/^groups, mirrors and metrics subscriptions/, 'broker/maxNamedResources'],
  [/^connections that wait for that memory/, 'broker/maxConnectionsWaitingForMemory'],
  [/^silence in the middle of a request/, 'broker/stalledRequestMs'],
  [/^listings in progress/, 'broker/maxConcurrentListings'],
  [/^size of any other response/, 'broker/maxResponseBytes'],
  [/^unread responses on one connection/, 'broker/maxUnreadResponseBytes'],
  [/^time without reading a response/, 'broker/slowReaderMs'],
  [/^time until a record is due/, 'schedule/maxAheadMs'],
  [/^length of a `deliver-id`/, 'schedule/maxIdLength'],
  [/^length of a topic/, 'metadata/maxTopicNameLength'],
  [/^new partitions in one request/, 'metadata/maxPartitionsPerRequest'],
  [/^value of a configuration/, 'metadata/maxConfigValueLength'],
  [/^further brokers/, 'raft/maxObservers'],
  [/^groups$/, 'coordinator/maxGroups'],
  [/^size of a regular expression/, 'coordinator/maxPatternSize'],
  [/^partitions for which a group/, 'coordinator/maxOffsetsPerGroup'],
  [/^changes of groups/, 'coordinator/maxPendingAppends'],
  [/^file descriptors/, 'broker/maxReserve'],
  [/^produce requests in progress/, 'broker/maxOpenRequestsPerConnection'],
  [/^responses that wait/, 'broker/maxResponseMemoryBytes'],
  [/^partitions in all fetch sessions/, 'broker/maxSessionPartitions'],
  [/^topics with metrics/, 'broker/maxTopics'],
  [/^size of a schema/, 'registry/maxRecordBytes'],
  [/^size of a request with records/, 'gateway/maxBodyBytes'],
  [/^records in such a request/, 'gateway/maxRequestRecords'],
  [/^size of a key or a value, as JSON/, 'gateway/maxValueBytes'],
  [/^event streams/, 'gateway/maxStreams'],
  [/^consumers over HTTP/, 'gateway/maxConsumers'],
  [/^idle time of such a consumer/, 'gateway/idleMs'],
];

/** Said in words, or the smaller of two: what they mean is tested with the code. */
const inWords: readonly RegExp[] = [
  /^batches of an idempotent producer/,
  /^voters$/,
  /^members of a group$/,
  /^producers that all partitions/,
  /^memory for (groups|the requests)/,
  /^elements in all requests/,
  /^delays of a topic/,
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

/** `55 MiB` in bytes, `6 s` in milliseconds, `1,000 characters` as a number. */
function numberOf(text: string): number {
  const [, digits = '', unit = ''] = /^([\d,]+) ?(\w*)/.exec(text) ?? [];
  return Number(digits.replaceAll(',', '')) * (units.get(unit) ?? 1);
}

function defaultOf(key: ConfigKey): number {
  return Number(key.defaultValue) * (key.unit === 'minutes' ? 60_000 : 1);
}

/** Of `const name = 64 * 1024 * 1024`, or of a number alone. */
function valueOf(constant: string): number {
  const [name = '', variable = ''] = constant.split('/');
  const declaration = new RegExp(`const ${variable} = ([\\d_* ]+);`);
  const sources = sourceFiles.filter((file) => file.package === name && file.part === 'src');
  const [found] = sources.flatMap(({ text }) => declaration.exec(text)?.[1] ?? []);
  return (found ?? 'missing').split('*').reduce((product, factor) => product * Number(factor.replaceAll('_', '')), 1);
}

test('limits with a key have its default', () => {
  const wrong = rows.flatMap(({ limit, value, key }) => {
    const found = topicConfigKeys.get(key) ?? brokerConfigKeys.get(key);
    if (key === '' || inWords.some((pattern) => pattern.test(limit))) return [];
    if (found === undefined) return [`${limit}: no key ${key}`];
    const expected = value === 'no limit' ? 2 ** 31 - 1 : numberOf(value);
    return defaultOf(found) === expected ? [] : [`${limit}: the page says ${value}, the default is ${found.defaultValue}`];
  });
  assert.ok(rows.length > 30);
  assert.deepEqual(wrong, []);
});

test('fixed limits have the value of their constants', () => {
  const wrong = rows.flatMap(({ limit, value, key }) => {
    if (key !== '' || inWords.some((pattern) => pattern.test(limit))) return [];
    const constant = constants.find(([pattern]) => pattern.test(limit))?.[1];
    if (constant === undefined) return [`${limit}: name its constant in this test`];
    return valueOf(constant) === numberOf(value) ? [] : [`${limit}: the page says ${value}, ${constant} is ${valueOf(constant)}`];
  });
  assert.deepEqual(wrong, []);
});
