/**
 * The mock server's API handlers, one per route. Changes made by a page persist, so that tests can inspect them.
 */
import type {
  AclRow,
  Attention,
  Backup,
  ConfigEntry,
  GroupRow,
  Message,
  OffsetChange,
  QuotaRow,
  RestorePoints,
  TopicRow,
  UnreadPage,
} from '@jackdaw/console';
import { acls, quotas, users } from './access.ts';
import { clientCoverage, clientDetails, clientRows, topicUsage } from './clients.ts';
import type { MockCluster, MockTopic } from './cluster.ts';
import { hostile } from './hostile.ts';
import { chartHistory, topicLag } from './lag.ts';
import { contains, endOffset, messageAt } from './messages.ts';
import { mirroredTopics, mirrors, nameOfCopy, promotionWarnings } from './mirrors.ts';
import { pendingRecordHandlers } from './pending-records.ts';

export interface MockRequest {
  readonly method: string;
  readonly parts: readonly string[];
  readonly query: URLSearchParams;
  readonly body: Readonly<Record<string, unknown>> | null;
}

export class MockProblem extends Error {
  readonly status: number;
  readonly code: string;

  constructor(status: number, code: string, message: string) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

type Handler = (cluster: MockCluster, request: MockRequest) => unknown;

const handlers: ReadonlyMap<string, Handler> = new Map<string, Handler>([
  ['GET overview', (cluster) => cluster.overview()],
  ['GET attention', attention],
  ['GET history', history],
  ['GET partitions', partitions],
  ['GET brokers', (cluster) => ({ brokers: cluster.brokers() })],
  ['GET brokers/*/config', () => ({ entries: brokerConfig })],
  ['PATCH brokers/*/config', () => ({ entries: brokerConfig, deletesRecords: false, warnings: [] })],
  ['POST brokers/*/drain', (cluster, { parts }) => ({ ok: cluster.draining.add(Number(parts[1])).size })],
  ['POST brokers/*/restore', (cluster, { parts }) => ({ ok: cluster.draining.delete(Number(parts[1])) })],
  ['GET topics', topics],
  ['POST topics', createTopic],
  ['GET topics/*', (cluster, request) => cluster.topicDetail(topicOf(cluster, request))],
  ['DELETE topics/*', (cluster, request) => ({ ok: cluster.topics.delete(topicOf(cluster, request).name) })],
  ['GET topics/*/config', () => ({ entries: topicConfig })],
  ['PATCH topics/*/config', patchConfig],
  ['POST topics/*/partitions', addPartitions],
  ['GET topics/*/messages', messages],
  ['POST topics/*/messages', () => ({ partition: 0, offset: endOffset })],
  ...pendingRecordHandlers,
  ['GET groups', groups],
  ['GET groups/*/history', (_cluster, { query }) => chartHistory(query, [])],
  ['GET topics/*/history', (_cluster, { query }) => chartHistory(query, [2])],
  ['GET brokers/*/history', (_cluster, { query }) => chartHistory(query, [])],
  ['GET topics/*/lag', (cluster) => topicLag(cluster.groups.values())],
  ['GET topics/*/filter', () => null],
  ['GET topics/*/usage', () => topicUsage],
  ['GET groups/*', (cluster, request) => cluster.groupDetail(groupOf(cluster, request))],
  ['DELETE groups/*', (cluster, request) => ({ ok: cluster.groups.delete(groupOf(cluster, request).id) })],
  ['GET groups/*/transactions', () => ({ transactions: [] })],
  ['GET groups/*/unread', unreadRecords],
  ['POST groups/*/offsets', moveOffsets],
  [
    'GET clients',
    (_cluster, request) =>
      Object.assign(
        {},
        clientCoverage,
        pageOf(clientRows, request, ({ clientId }) => clientId),
      ),
  ],
  ['GET clients/*', () => clientDetails],
  ['GET subjects', (_cluster, request) => pageOf(subjectRows(), request, ({ name }) => name)],
  ['GET subjects/*', () => subject],
  ['POST subjects/*/check', (_cluster, { body }) => checkSchema(String(body?.['text']))],
  ['POST subjects/*/versions', (_cluster, { body }) => registerSchema(String(body?.['text']))],
  ['GET transactions', transactions],
  ['POST transactions/*/abort', () => ({})],
  ['GET moves', ({ isBalancePaused }) => ({ isPaused: isBalancePaused, moves })],
  [
    'POST moves',
    (_cluster, { body }) => ({ moves: [{ topic: body?.['topic'], partition: 0, from: [1, 2, 3], to: body?.['to'] }] }),
  ],
  ['DELETE moves', () => ({ cancelled: moves.splice(0) })],
  ['PUT balance', (cluster, { body }) => ({ isPaused: (cluster.isBalancePaused = body?.['isPaused'] === true) })],
  ['GET mirrors', (_cluster, request) => Object.assign({ mirrors }, pageOf(mirroredTopics, request, nameOfCopy))],
  ['PUT mirrors/*', () => ({})],
  ['POST mirrors/*/cancel', () => ({ ok: Object.assign(mirrors[0]!, { canCancel: false }) })],
  ['POST mirrors/*/promote', () => ({ topics: mirroredTopics.splice(0, 1).map(nameOfCopy), warnings: promotionWarnings })],
  [
    'GET backup',
    (): Backup => ({
      isEnabled: true,
      leaderId: 1,
      store: 's3://my-bucket/kafka',
      backupId: '3f2a9c41d07e',
      intervalMs: 60_000,
      retentionMs: 604_800_000,
      newestPoint: { point: 1441, timeMs: Date.now() - 200_000, ageMs: 200_000, sizeBytes: 3e11 },
      pendingPartitions: 0,
      problems: ['backup cannot make a restore point: partition orders-3 is offline'],
    }),
  ],
  ['GET backup/*', restorePoints],
  ['GET acls', () => ({ acls })],
  ['POST acls', (_cluster, { body }) => ({ ok: acls.push(body as unknown as AclRow) })],
  ['DELETE acls', () => ({ ok: acls.pop() !== undefined })],
  ['GET users', () => ({ users })],
  ['POST users', (_cluster, { body }) => ({ ok: users.push({ name: String(body?.['name']), mechanisms: ['SCRAM-SHA-512'] }) })],
  ['DELETE users', () => ({ ok: users.pop() !== undefined })],
  ['GET quotas', () => ({ quotas })],
  ['POST quotas', (_cluster, { body }) => ({ ok: quotas.push(body as unknown as QuotaRow) })],
  ['DELETE quotas', () => ({ ok: quotas.pop() !== undefined })],
]);

const orderSchema = (...fields: readonly string[]) =>
  `{"type":"record","name":"Order","fields":[${fields.map((name) => `{"name":"${name}","type":"long"}`).join(',')}]}`;
const subject = {
  name: 'orders-value',
  compatibility: 'BACKWARD',
  total: 2,
  versions: [
    { version: 2, id: 7, type: 'AVRO', text: orderSchema('id', 'price'), references: [] },
    { version: 1, id: 3, type: 'AVRO', text: orderSchema('id', 'amount'), references: [] },
  ],
};

function subjectRows(): { name: string; version: number; id: number; type: string }[] {
  const [latest] = subject.versions;
  return [{ name: subject.name, version: latest?.version ?? 0, id: latest?.id ?? 0, type: 'AVRO' }];
}

/** Simulates a compatibility check: a new field without a default cannot read old records. */
function checkSchema(text: string): { isCompatible: boolean; problems: readonly string[] } {
  const isCompatible = !text.includes('"colour"') || text.includes('"default"');
  return { isCompatible, problems: isCompatible ? [] : ['the reader needs colour, which has no default'] };
}

function registerSchema(text: string): { id: number } {
  const version = ++subject.total;
  subject.versions.unshift({ version, id: 100 + version, type: 'AVRO', text, references: [] });
  return { id: 100 + version };
}

export function handleRequest(cluster: MockCluster, request: MockRequest): unknown {
  const [first = '', , third] = request.parts;
  const route = request.parts.length === 1 ? first : `${first}/*${third === undefined ? '' : `/${third}`}`;
  const found = handlers.get(`${request.method} ${route}`);
  if (found === undefined) throw new MockProblem(404, 'NOT_FOUND', `${request.method} ${route} not found`);
  return found(cluster, request);
}

function attention({ groups }: MockCluster): Attention {
  const stuck = [...groups.values()].filter(({ warnings }) => warnings.includes('stuck'));
  const items = stuck.map(({ id, isShare, lag, stalledSeconds }) => {
    const partitions = [{ topic: 'orders', partition: 3 }];
    return { id, isShare, hasMembers: true, stalledSeconds, lag, stalledPartitions: 1, partitions };
  });
  const deadLetters = [{ topic: 'dlq.images', count: 12, newestAt: Date.now() - 90_000 }];
  return { stalledGroups: { total: items.length, items }, deadLetters, uncheckedTopics: 0 };
}

function unreadRecords(): UnreadPage {
  const records = [0, 1, 2].map(
    (offset) => ({ ...messageAt(3, offset), status: offset === 1 ? 'aborted' : 'committed' }) as const,
  );
  return { topicId: 'id', committed: 0, end: endOffset, records, hasMore: true, notes: ['A transaction is open from offset 9.'] };
}

function restorePoints(): RestorePoints {
  const contents = { timeMs: Date.now() - 200_000, topics: 40, partitions: 480, sizeBytes: 3e11 };
  return {
    points: [
      { point: 1441, contents },
      { point: 1440, contents: null },
    ],
    next: 1440,
  };
}

function history(cluster: MockCluster): unknown {
  const stepMs = 5000;
  const length = 180;
  const now = Date.now();
  return { stepMs, points: Array.from({ length }, (_none, index) => cluster.historyPoint(now - (length - index) * stepMs)) };
}

/** The sort keys that a real broker accepts, across all lists. */
const sorts: ReadonlySet<string> = new Set([
  'name',
  'lagSeconds',
  'partitions',
  'replicationFactor',
  'records',
  'bytes',
  'lag',
  'bytesIn',
  'state',
  'members',
  'topics',
  'producerId',
]);

function pageOf<Row>(
  rows: readonly Row[],
  { query }: MockRequest,
  valueOf: (row: Row, sort: string) => string | number,
): unknown {
  const sort = query.get('sort') ?? 'name';
  if (!sorts.has(sort)) throw new MockProblem(400, 'BAD_REQUEST', `invalid sort=${sort}`);
  const sign = query.get('descending') === '1' ? -1 : 1;
  const ordered = rows.toSorted((a, b) => {
    const [left, right] = [valueOf(a, sort), valueOf(b, sort)];
    return sign * (left < right ? -1 : left > right ? 1 : 0);
  });
  const offset = Number(query.get('offset') ?? 0);
  return { total: rows.length, items: ordered.slice(offset, offset + Number(query.get('limit') ?? 50)) };
}

function partitions({ topics: all, brokerIds }: MockCluster, { query }: MockRequest): unknown {
  const found = [...all.values()].filter(({ name }) => name.includes(query.get('search') ?? ''));
  const offset = Number(query.get('offset') ?? 0);
  const page = found.slice(offset, offset + Number(query.get('limit') ?? 50));
  return {
    total: found.length,
    brokers: brokerIds,
    topics: page.map((topic) => ({ name: topic.name, partitions: topic.partitions })),
  };
}

function topics(cluster: MockCluster, request: MockRequest): unknown {
  const found = [...cluster.topics.values()].filter(({ name }) => name.includes(request.query.get('search') ?? ''));
  return pageOf(
    found.map((topic) => cluster.topicRow(topic)),
    request,
    (row: TopicRow, sort) => {
      if (sort === 'name') return row.name;
      if (sort === 'lag') return row.lag ?? -1;
      return sort === 'partitions' ? row.partitions : sort === 'bytes' ? row.bytes : row.records;
    },
  );
}

function createTopic(cluster: MockCluster, { body }: MockRequest): unknown {
  const name = String(body?.['name']);
  if (cluster.topics.has(name)) throw new MockProblem(409, 'TOPIC_ALREADY_EXISTS', `topic "${name}" already exists`);
  cluster.addTopic({ name, partitions: Number(body?.['partitions'] ?? 1) });
  cluster.addEvent('topic-created', { text: `topic ${name} created` });
  return {};
}

function topicOf({ topics: all }: MockCluster, { parts }: MockRequest): MockTopic {
  const topic = all.get(parts[1] ?? '');
  if (topic === undefined) throw new MockProblem(404, 'UNKNOWN_TOPIC_OR_PARTITION', `topic ${parts[1]} does not exist`);
  return topic;
}

function addPartitions(cluster: MockCluster, request: MockRequest): unknown {
  const topic = topicOf(cluster, request);
  cluster.addTopic({ name: topic.name, partitions: Number(request.body?.['count']) });
  return {};
}

const searchedAtOnce = 2000;

function messages(cluster: MockCluster, request: MockRequest): unknown {
  const { query } = request;
  const from = query.get('from') ?? 'end';
  const limit = Number(query.get('limit') ?? 50);
  const partition = Number(query.get('partition') ?? 0);
  const searchText = query.get('contains') ?? '';
  const first = /^\d+$/.test(from) ? Number(from) : from === 'start' ? 0 : endOffset - limit;
  const start = Number(query.get('cursor') ?? (searchText === '' ? first : 0));
  const found: Message[] = [];
  let offset = start;
  for (; offset < endOffset && found.length < limit && offset - start < searchedAtOnce; offset++) {
    const message = messageAt(partition, offset);
    if (contains(message, searchText)) found.push(message);
  }
  topicOf(cluster, request);
  return { messages: found, scanned: offset - start, next: offset < endOffset ? String(offset) : null };
}

function groups(cluster: MockCluster, request: MockRequest): unknown {
  const found = [...cluster.groups.values()].filter(({ id }) => id.includes(request.query.get('search') ?? ''));
  return pageOf(found, request, (row: GroupRow, sort) =>
    sort === 'lag' ? (row.lag ?? -1) : sort === 'members' ? row.members : row.id,
  );
}

function groupOf({ groups: all }: MockCluster, { parts }: MockRequest): GroupRow {
  const group = all.get(parts[1] ?? '');
  if (group === undefined) throw new MockProblem(404, 'GROUP_ID_NOT_FOUND', `group ${parts[1]} not found`);
  return group;
}

function moveOffsets(cluster: MockCluster, request: MockRequest): unknown {
  const group = groupOf(cluster, request);
  const isPreview = request.query.get('dryRun') === '1';
  if (group.members > 0 && !isPreview)
    throw new MockProblem(409, 'NON_EMPTY_GROUP', `the group "${group.id}" has ${group.members} members`);
  const changes = cluster.groupDetail(group).offsets.map(({ topic, partition, committed, end }): OffsetChange => {
    return { topic, partition, before: committed, after: request.body?.['to'] === 'end' ? (end ?? 0) : 0 };
  });
  if (!isPreview) cluster.groups.set(group.id, { ...group, lag: 0 });
  return { changes };
}

function transactions(_cluster: MockCluster, request: MockRequest): unknown {
  const rows = Array.from({ length: 12 }, (_none, index) => ({
    id: index < 4 ? hostile(index) : `payments-${index}`,
    state: index % 3 === 0 ? 'Ongoing' : 'CompleteCommit',
    producerId: 4000 + index,
    coordinator: 1 + (index % 3),
    startedAt: index % 3 === 0 ? Date.now() - index * 7000 - 900 : null,
    timeoutMs: 60_000,
    partitions: index % 3 === 0 ? [0, 1, 2].map((partition) => ({ topic: 'orders', partition })) : [],
  }));
  return pageOf(rows, request, ({ id }) => id);
}

const moves = [0, 1, 2].map((partition) => ({
  topic: 'orders',
  partition,
  from: [1, 2, 3],
  to: [2, 3, 4],
  copied: (partition + 1) * 3e9,
  total: 11e9,
}));

function entry(name: string, value: string | null, more: Partial<ConfigEntry> = {}): ConfigEntry {
  return { name, value, defaultValue: value, source: 'default', isReadOnly: false, type: 'string', documentation: '', ...more };
}

const topicConfig: ConfigEntry[] = [
  entry('cleanup.policy', 'delete', { type: 'list', documentation: 'What happens to old records: delete, compact, or both.' }),
  entry('retention.ms', '86400000', {
    defaultValue: '604800000',
    source: 'topic',
    type: 'long',
    documentation: 'How long records are kept, in milliseconds; -1 is for ever.',
  }),
  entry('min.insync.replicas', '2', {
    defaultValue: '1',
    source: 'cluster',
    type: 'int',
    documentation: 'A write with acks=all needs so many replicas in sync.',
  }),
  entry('max.message.bytes', '1048588', { type: 'int', documentation: 'The largest batch that a producer may write.' }),
  entry('segment.bytes', '1073741824', { type: 'int', documentation: 'A file of the log has at most this size.' }),
];

function patchConfig(_cluster: MockCluster, { body, query }: MockRequest): unknown {
  const result = { entries: topicConfig, deletesRecords: false, warnings: [] };
  if (query.has('dryRun')) return result;
  for (const [name, value] of Object.entries((body?.['set'] ?? {}) as Record<string, string>)) {
    const index = topicConfig.findIndex((one) => one.name === name);
    const old = topicConfig[index];
    if (old !== undefined) topicConfig[index] = { ...old, value, source: 'topic' };
  }
  return result;
}

const brokerConfig: readonly ConfigEntry[] = [
  entry('log.dirs', '/var/lib/jackdaw', { source: 'file', isReadOnly: true, documentation: 'Where the logs are.' }),
  entry('ssl.key.password', null, { source: 'file', type: 'password', documentation: 'Of the private key.' }),
  entry('log.cleaner.threads', '1', { type: 'int', documentation: 'How many logs are compacted at once.' }),
  entry('advertised.listeners', hostile(0), { source: 'broker', documentation: hostile(1) }),
];
