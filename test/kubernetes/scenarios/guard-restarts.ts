/** A rolling restart must not lock clients out, or stop a broker while another is down. Repairs must still be possible. */
import assert from 'node:assert/strict';
import { poll, run, withoutLogins } from '../release.ts';
import { topics, type Trial } from '../trial.ts';

const settledTimeout = 'jackdaw.ready.settled.timeout.ms';

export async function keepLogins(trial: Trial): Promise<void> {
  const { release } = trial;
  await release.install({ topics });
  await trial.writeTo({ login: ['admin', await release.generatedPassword('admin')] });

  await trial.online('enable another SASL mechanism', async () => {
    await release.upgrade({ config: { 'sasl.enabled.mechanisms': 'SCRAM-SHA-256' } });
    await release.jackdaw('user', 'list');
  });

  // The broker gets its leaderships back 20 s after its start. If the rollback takes longer, the producer cannot log in there.
  await trial.withFailingWrites('lock clients out of a broker, and roll back', /the broker supports SCRAM-SHA-256/, async () => {
    // The chart prevents this mistake, so it is made in the ConfigMap.
    const configMap = await release.kubectl('get', 'configmap', release.name, '-o', 'json');
    const broken = configMap.replace('mechanisms=SCRAM-SHA-512,', 'mechanisms=');
    await run('kubectl', ['replace', '--field-manager=helm', '-f', '-'], broken);
    await release.kubectl('delete', 'pod', `${release.name}-2`);
    await release.awaitEvent(2, /the other brokers accept the login/);
    assert.deepEqual(await release.readyPods(), [0, 1]);
    await release.helm('rollback', ['1', '--force-conflicts']);
    await release.awaitRollout();
  });
}

export async function restartWithBrokerDown(trial: Trial): Promise<void> {
  const { release } = trial;
  const config = { 'log.retention.hours': 72 };
  await release.install({ topics, ...withoutLogins, image: { pullPolicy: 'Never' } });
  await trial.writeTo();

  await trial.online('repair a pod that cannot be scheduled', async () => {
    await release.startUpgrade({ resources: { limits: { memory: '1000Ti' }, requests: { memory: '1000Ti' } } });
    await release.awaitEvent(2, /Insufficient memory/);
    await release.rollback(1);
  });

  await trial.online('stop broker 0', () => release.stopBroker(0));
  await trial.rejected('upgrade while broker 0 is down', /would interrupt clients/, () => release.startUpgrade({ config }));
  await trial.rejected('roll back while broker 0 is down', /would interrupt clients/, () => release.tryRollback(2));
  await trial.online('add a topic while broker 0 is down', () =>
    release.startUpgrade({ topics: [{ name: 'later', replicationFactor: 2, config: { 'min.insync.replicas': 2 } }] }),
  );

  await trial.withDowntime('accept an unsafe restart', async () => {
    const rejection = await release.startUpgrade({ config }).catch(String);
    const [, allowUnsafeRestart] = /allowUnsafeRestart=(pods-\w+)/.exec(rejection) ?? [];
    await release.startUpgrade({ config, allowUnsafeRestart });
    await release.kubectl('delete', 'pod', `${release.name}-0`);
    await release.awaitRollout();
  });

  await trial.withDowntime('upgrade while the quorum is down', async () => {
    await release.stopBroker(0);
    await release.stopBroker(1);
    // The setup job waits for the cluster, so the pods are deleted meanwhile.
    const before = await release.generation();
    const upgrade = release.startUpgrade({ config: { 'log.retention.hours': 96 } });
    await Promise.race([upgrade, release.awaitGenerationAfter(before)]);
    await release.kubectl('delete', 'pod', `${release.name}-0`, `${release.name}-1`);
    await upgrade;
    await release.awaitRollout();
  });
}

/** From 1.37, Kubernetes replaces all unready pods at once. A broker that restarts while another is down is one of them. */
export async function restartWithUnreadyPods(trial: Trial): Promise<void> {
  const { release } = trial;
  const config = { 'log.retention.hours': 72 };
  await release.install({ topics, ...withoutLogins, image: { pullPolicy: 'Never' }, config: { [settledTimeout]: 90_000 } });
  await trial.writeTo();
  const awaitReady = (ordinals: string): Promise<unknown> =>
    poll(`the ready pods ${ordinals}`, async () => (await release.readyPods()).join() === ordinals || undefined);

  await trial.online('stop broker 2', () => release.stopBroker(2));
  await trial.withDowntime('restart broker 1 while broker 2 is down', async () => {
    await release.kubectl('delete', 'pod', `${release.name}-1`);
    await poll(
      'a running broker 1',
      async () => /^ *1 (?!.* fenced )/m.test(await release.jackdaw('broker', 'list')) || undefined,
    );
    await awaitReady('0');
  });
  await trial.rejected('upgrade while two pods are unready', /all unready ones at once: 1 2\./, () =>
    release.startUpgrade({ config }),
  );
  await trial.online('replace the broken pod once the others are ready', async () => {
    await awaitReady('0,1');
    await release.upgrade({ config });
  });
}
