/** Tests that a mirror either copies or reports each config of a source topic. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { describeConfigs, type ConfigEntry } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { topicConfigKeys } from '@jackdaw/metadata';
import { settingsToCopy, skippedSettings } from '@jackdaw/mirror';
import { startCluster } from '@jackdaw/testing';
import { promote } from './two-clusters.ts';

const launcher = fileURLToPath(new URL('../../../bin/jackdaw', import.meta.url));

test('every topic config is copied, except for the reported ones that depend on the cluster', () => {
  const names = [...topicConfigKeys.keys(), 'confluent.placement.constraints'];
  const entries = names.map((name) => ({ name, value: '', source: 'topic' }) as ConfigEntry);
  const local = { accepts: (name: string) => topicConfigKeys.has(name), defaultOf: () => null };
  const copied = settingsToCopy(entries, local);
  const skipped = skippedSettings(entries, local);
  // The promotion sets the protection.
  assert.deepEqual([...copied.keys(), ...skipped, 'jackdaw.protected'].toSorted(), names.toSorted());
  assert.deepEqual(skipped.filter((name) => !/^(mirror|remote)\./.test(name)).toSorted(), [
    'confluent.placement.constraints',
    'follower.replication.throttled.replicas',
    'leader.replication.throttled.replicas',
    'local.retention.bytes',
    'local.retention.ms',
    'min.insync.replicas',
    'unclean.leader.election.enable',
  ]);
});

test('mirror create lists the skipped configs, and a promoted topic keeps its schema validation', async (context) => {
  const [source, target] = await Promise.all([startCluster(), startCluster()]);
  context.after(() => Promise.all([source.stop(), target.stop()]));
  const validation = {
    'confluent.key.schema.validation': 'true',
    'confluent.value.schema.validation': 'true',
    'confluent.value.subject.name.strategy': 'io.confluent.kafka.serializers.subject.RecordNameStrategy',
  };
  await source.createTopic('orders', { configs: { ...validation, 'unclean.leader.election.enable': 'true' } });
  const command = ['mirror', 'create', 'old', '--source', source.bootstrapServers, '-b', target.bootstrapServers];
  const { stdout } = await promisify(execFile)(process.execPath, [launcher, ...command]);
  assert.match(stdout, /^orders .* configs: unclean\.leader\.election\.enable$/m);

  const to = await target.client();
  const configsOfCopy = async () => {
    const [configs] = await describeConfigs(to, [{ type: 'topic', name: 'orders' }], { keys: Object.keys(validation) });
    return Object.fromEntries((configs?.entries ?? []).map(({ name, value }) => [name, value]));
  };
  await retryUntil('the copy', async () => Object.keys(await configsOfCopy()).length > 0);
  await promote(to, 'orders', 'finishing');
  assert.deepEqual(await configsOfCopy(), validation);
});
