/** Grows a single broker into a cluster with three voters, and then five. New pods must never form a second cluster. */
import assert from 'node:assert/strict';
import { partitionCount, topic } from '../load.ts';
import { poll, withoutLogins } from '../release.ts';
import { topics, type Trial } from '../trial.ts';

export async function growQuorum(trial: Trial): Promise<void> {
  const { release } = trial;
  await release.install({ topics, ...withoutLogins, replicaCount: 1, voters: 1 });
  await trial.writeTo();

  await trial.withDowntime('1 to 3 voters', async () => {
    await release.upgrade({ replicaCount: 3, voters: 3 });
    await release.awaitVoters(3);
    await poll('three in-sync replicas of every partition', async () => {
      const described = await release.jackdaw('topic', 'describe', topic, '--partitions', '-o', 'kafka');
      return described.match(/Isr: \d,\d,\d/g)?.length === partitionCount || undefined;
    });
  });
  await trial.rejected('roll back to 1 voter', /replicaCount must be at least 3/, () => release.tryRollback(1));

  await trial.online('lose the volume of pod 0', async () => {
    await release.loseVolume(0);
    await release.awaitRollout();
  });

  await trial.online('3 to 5 voters', async () => {
    await release.upgrade({ replicaCount: 5, voters: 5 });
    await release.awaitVoters(5);
  });
}

/** With one voter, a taken node port is rejected, and the voter forms no new cluster while another broker has data. */
export async function loseOnlyVoter({ release }: Trial): Promise<void> {
  const ephemeral = { replicaCount: 2, voters: 1, persistence: { enabled: false } };
  await assert.rejects(release.install(ephemeral), /the only voter loses the metadata/);
  const external = { enabled: true, type: 'NodePort', hosts: ['10.88.0.1'], nodePorts: [30190] };
  await release.install({ topics, ...withoutLogins, replicaCount: 1, voters: 1, external });

  await release.kubectl('create', 'service', 'nodeport', 'other', '--tcp=80', '--node-port=30191');
  const before = await release.fingerprint();
  await assert.rejects(release.startUpgrade({ external: { nodePorts: [30191] } }), /already allocated/);
  assert.equal(await release.fingerprint(), before);
  await release.upgrade({ external: { enabled: false } });

  // The chart does not know this pod.
  await release.kubectl('scale', `statefulset/${release.name}`, '--replicas=2');
  await release.awaitRollout();
  await release.loseVolume(0);
  await release.awaitLog(0, /another broker has data/);

  await release.startUpgrade({ replicaCount: 2 }, '--no-hooks');
  await release.loseVolume(0);
  await release.awaitLog(0, /this volume is empty; .*-1\.\S+ is running/);
  await assert.rejects(
    release.kubectl('exec', `${release.name}-0`, '--', 'ls', '/var/lib/jackdaw/meta.properties'),
    /No such file/,
  );
}
