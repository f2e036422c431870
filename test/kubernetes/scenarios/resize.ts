/** Adds and removes a broker. A broker that holds replicas is never removed, whatever goes wrong with the check. */
import assert from 'node:assert/strict';
import { topic } from '../load.ts';
import { withoutLogins } from '../release.ts';
import { topics, type Trial } from '../trial.ts';

export async function resize(trial: Trial): Promise<void> {
  const { release } = trial;
  await release.install({ topics, ...withoutLogins });
  await trial.writeTo();

  await trial.online('3 to 4 brokers', () => release.upgrade({ replicaCount: 4 }));
  await release.jackdaw(
    'topic',
    'create',
    'single',
    '--partitions=8',
    '--replication-factor=1',
    '--config=min.insync.replicas=1',
  );
  await trial.rejected('4 to 3 without a drain', /still have replicas: 3/, () => release.startUpgrade({ replicaCount: 3 }));
  await trial.rejected('roll back to 3 without a drain', /still have replicas: 3/, () => release.tryRollback(1));

  await release.jackdaw('topic', 'create', 'wide', '--partitions', '1', '--replication-factor', '4');
  await trial.rejected('4 to 3 with a topic that needs 4', /NOT_ENOUGH_BROKERS/, () => release.startUpgrade({ replicaCount: 3 }));
  await release.jackdaw('topic', 'delete', 'wide', '--yes');

  const profile = await release.kubectl('get', 'configmap', release.name, '-o', 'jsonpath={.data.cluster\\.properties}');
  const setProfile = (text: string): Promise<string> =>
    release.kubectl('patch', 'configmap', release.name, '-p', JSON.stringify({ data: { 'cluster.properties': text } }));
  await trial.rejected('4 to 3 while the check cannot connect', /the cluster does not respond/, async () => {
    await setProfile(profile.replaceAll(':9092', ':1').replace(/=[^,]*,/, '='));
    try {
      await release.startUpgrade({ replicaCount: 3 });
    } finally {
      await setProfile(profile);
    }
  });

  await trial.online('4 to 3 with scaleDown.drain', () => release.upgrade({ replicaCount: 3, scaleDown: { drain: true } }));
  assert.equal(await release.jackdaw('broker', 'list', '-o', 'name'), '0\n1\n2\n');

  await trial.online('3 to 4, on the retained volume', async () => {
    await release.upgrade({ replicaCount: 4 });
    await release.jackdaw('partition', 'move', `${topic}:0`, '--to', '3,0,1', '--replace', '--watch');
  });
}
