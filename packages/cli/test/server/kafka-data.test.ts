/** Tests which directories count as Kafka's data. test/containers uses the directory of a real Kafka broker. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import type { BrokerConfig } from '@jackdaw/broker';
import { makeDirectory } from '@jackdaw/harness';
import { expectNoKafkaData } from '../../src/server/kafka-data.ts';

const byJava = { 'meta.properties': '#\n#Mon Jan 05 10:00:00 UTC 2026\nversion=1\n' };
const checkpoint = { 'replication-offset-checkpoint': '' };

const cases: readonly (readonly [string, Record<string, string>, boolean])[] = [
  ["a Kafka controller's directory", { ...byJava, '__cluster_metadata-0/00000000000000000000.log': '' }, true],
  ["a Kafka broker's directory without the metadata log", { ...byJava, ...checkpoint }, true],
  ['a directory that Kafka has only formatted', { ...byJava, '__cluster_metadata-0/0-0.checkpoint': '' }, false],
  ['a directory that Kafka formatted and Jackdaw used', { ...byJava, ...checkpoint, 'last-registration.json': '' }, false],
  ["a directory with Jackdaw's metadata", { ...byJava, ...checkpoint, 'raft/CURRENT': '' }, false],
  ["a directory with Jackdaw's meta.properties", { 'meta.properties': '#\nversion=1\n', ...checkpoint }, false],
];

for (const [name, files, isRejected] of cases) {
  test(`${name} is ${isRejected ? 'rejected' : 'accepted'}`, () => {
    const directory = makeDirectory('kafka-data');
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(directory, path)), { recursive: true });
      writeFileSync(join(directory, path), text);
    }
    const config = { logDirs: [join(directory, 'missing'), directory], metadataLogDir: directory } as unknown as BrokerConfig;
    if (isRejected) assert.throws(() => expectNoKafkaData(config), { code: 'KAFKA_DATA', hint: /migration/ });
    else assert.doesNotThrow(() => expectNoKafkaData(config));
  });
}
