/** Replays the requests that test/clients/matrix/record-main.ts has recorded from real clients, to see what they are taken for. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { ApiKey, batchHeaderBytes, type ProduceRequest } from '@jackdaw/protocol';
import {
  abortsWithoutMatchingMetrics,
  isKafkaGoFetch,
  isKafkajs,
  isLibrdkafka,
  isPlainKafkajsWrite,
  isPlatformatic,
  isSarama,
  updateTraits,
  type ClientTraits,
} from '../../../src/core/workarounds/recognition.ts';
import { traitsOf } from './client-traits.ts';

const file = new URL('../../../../test/core/workarounds/recorded-requests.txt', import.meta.url);
const wrappers = /^(confluent-|kcat|node-rdkafka|rdkafka)/;
/** The position of the producer id in a batch. The epoch and the sequence follow it. */
const producerIdAt = 43;

interface Verdict {
  readonly api: string;
  readonly request: string;
  /** The libraries for which the request is taken. */
  readonly libraries: readonly string[];
}

const recordings = readFileSync(file, 'utf8')
  .split(/^(?=\S)/m)
  .map((section) => {
    const [client = '', ...connections] = section.trim().split('\n');
    const [name = '', version = ''] = client.split(' ');
    return { client, library: wrappers.test(name) ? 'librdkafka' : name, version, verdicts: connections.flatMap(replay) };
  });

test('no request is taken for that of another library', () => {
  const mistakes = recordings.flatMap(({ client, library, verdicts }) =>
    verdicts.flatMap(({ request, libraries }) =>
      libraries.filter((taken) => taken !== library).map((taken) => `${client} is taken for ${taken} at ${request}`),
    ),
  );
  assert.deepEqual(mistakes, []);
});

/** The versions that docs/reference/client-workarounds.md lists, and the requests on which their workarounds depend. */
const recognized = [
  { library: 'kafkajs', since: '1.11', apis: ['Produce'] },
  { library: 'kafkajs', since: '1.15', apis: ['Fetch', 'JoinGroup', 'SyncGroup', 'OffsetCommit', 'later Metadata'] },
  { library: 'platformatic', since: '1.11', apis: ['Fetch', 'Metadata', 'later Metadata'] },
  { library: 'kafka-go', since: '0.4.42', apis: ['Fetch'] },
  { library: 'sarama', since: '1.62', apis: ['Metadata', 'later Metadata'] },
];

for (const { library, since, apis } of recognized) {
  test(`${library} is recognized from version ${since} at ${apis.join(', ')}`, () => {
    const chosen = recordings.filter((one) => one.library === library && isAtLeast(one.version, since));
    assert.notEqual(chosen.length, 0);
    for (const { client, verdicts } of chosen) {
      const relevant = verdicts.filter(({ api }) => apis.includes(api));
      assert.notEqual(relevant.length, 0, client);
      for (const { request, libraries } of relevant) assert.deepEqual(libraries, [library], `${client} at ${request}`);
    }
  });
}

test('every wrapper of librdkafka 1.4 or later is recognized on each of its connections', () => {
  const isOld = (client: string): boolean => /^confluent-kafka (0\.|1\.0\.)/.test(client);
  for (const { client, verdicts } of recordings.filter((one) => one.library === 'librdkafka' && !isOld(one.client))) {
    for (const { request, libraries } of verdicts) assert.deepEqual(libraries, ['librdkafka'], `${client} at ${request}`);
  }
});

test("librdkafka's version is the last one that a wrapper names", () => {
  assert.equal(abortsWithoutMatchingMetrics('karafka', 'v2.4.8-rdkafka-ruby-v0.17.3-librdkafka-v2.5.0'), true);
  assert.equal(abortsWithoutMatchingMetrics('karafka', 'v2.5.0-rdkafka-ruby-v0.21.0-librdkafka-v2.8.0'), false);
});

function replay(line: string): Verdict[] {
  const traits = traitsOf({ openingCorrelationId: null, metadataRequestCount: 0 });
  return line
    .trim()
    .split(', ')
    .map((request) => {
      const [id, api = '', versionText = '', ...details] = request.split(' ');
      const [apiKey, version] = [ApiKey[api as keyof typeof ApiKey], Number(versionText.slice(1))];
      updateTraits(traits, { apiKey, apiVersion: version, correlationId: Number(id), clientId: null });
      if (apiKey === ApiKey.ApiVersions && details.length > 0) traits.clientSoftware = details.join(' ');
      const isLater = apiKey === ApiKey.Metadata && traits.metadataRequestCount > 1;
      return { api: isLater ? 'later Metadata' : api, request, libraries: librariesOf(traits, apiKey, version, details) };
    });
}

function librariesOf(traits: ClientTraits, apiKey: number, version: number, details: readonly string[]): string[] {
  const verdicts = {
    // No workaround asks about an ApiVersions request itself.
    kafkajs:
      apiKey === ApiKey.Produce
        ? isPlainKafkajsWrite(traits, version, produceRequestOf(details))
        : apiKey !== ApiKey.ApiVersions && isKafkajs(traits, apiKey, version),
    platformatic: isPlatformatic(traits, apiKey, version),
    'kafka-go': apiKey === ApiKey.Fetch && isKafkaGoFetch(traits, version),
    sarama: isSarama(traits),
    librdkafka: isLibrdkafka(traits),
  };
  return Object.entries(verdicts).flatMap(([library, isTaken]) => (isTaken ? [library] : []));
}

function produceRequestOf([producerId = '', epoch, sequence]: readonly string[]): ProduceRequest {
  const records = Buffer.alloc(batchHeaderBytes);
  records.writeBigInt64BE(BigInt(producerId), producerIdAt);
  records.writeInt16BE(Number(epoch), producerIdAt + 8);
  records.writeInt32BE(Number(sequence), producerIdAt + 10);
  const topicData = [{ name: 'orders', topicId: '', partitionData: [{ index: 0, records }] }];
  return { transactionalId: null, acks: -1, timeoutMs: 0, topicData };
}

function isAtLeast(version: string, minimum: string): boolean {
  return version.localeCompare(minimum, 'en', { numeric: true }) >= 0;
}
