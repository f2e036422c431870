/** Changes the values of a running cluster. Each change works, or is rejected before it has any effect. */
import assert from 'node:assert/strict';
import { Cluster, describeCluster } from '@jackdaw/client';
import { withoutLogins, type Values } from '../release.ts';
import { topics, type Trial } from '../trial.ts';

/** The values that restart the brokers or add objects. The other scenarios cover listeners, auth, tls and the cluster's size. */
const changes: Values = {
  commonLabels: { team: 'data' },
  commonAnnotations: { 'example.com/owner': 'data' },
  config: {
    'log.retention.hours': 72,
    'schema.registry.port': 8081,
    'broker.rack': '${directory:/run/secrets/jackdaw/own:rack}',
  },
  existingSecret: 'own',
  image: { pullPolicy: 'Never' },
  external: { enabled: true, type: 'NodePort', hosts: ['10.88.0.1', '10.88.0.1', '10.88.0.1'], nodePorts: [30090, 30091, 30092] },
  persistence: { whenScaled: 'Delete' },
  resources: { limits: { memory: '768Mi' } },
  jobs: { resources: { limits: { cpu: 1, memory: '256Mi' } }, podLabels: { cost: 42 } },
  podDisruptionBudget: { maxUnavailable: 0 },
  metrics: { dashboards: { enabled: true } },
  networkPolicy: { enabled: true },
  console: { mode: 'read-only' },
  serviceAccount: { name: 'brokers' },
  // The IDs that OpenShift would assign.
  openshift: true,
  podSecurityContext: { runAsUser: 1000770000, fsGroup: 1000770000 },
  containerSecurityContext: { runAsGroup: 0 },
  podAnnotations: { 'example.com/note': 'changed' },
  podLabels: { tier: 'storage' },
  priorityClassName: 'brokers',
  nodeSelector: { 'kubernetes.io/os': 'linux' },
  tolerations: [{ key: 'dedicated', operator: 'Exists' }],
  affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: {} }] } },
  topologySpreadConstraints: [{ maxSkew: 2, topologyKey: 'kubernetes.io/hostname', whenUnsatisfiable: 'ScheduleAnyway' }],
  terminationGracePeriodSeconds: 45,
  extraEnv: [{ name: 'TZ', value: 'UTC' }],
  extraVolumes: [{ name: 'scratch', emptyDir: {} }],
  extraVolumeMounts: [{ name: 'scratch', mountPath: '/scratch' }],
};

const rejectedChanges: readonly (readonly [string, RegExp, Values])[] = [
  ['misspell a config', /did you mean log.retention.hours/, { config: { 'log.retention.hour': 1 } }],
  ['misspell a topic config', /do not accept the topic new/, { topics: [{ name: 'new', config: { 'retention.m': 1 } }] }],
  ['move the metadata log', /cannot change from ""/, { config: { 'metadata.log.dir': '/var/lib/jackdaw/metadata' } }],
  ['move the data', /must begin with that directory/, { extraEnv: [{ name: 'JACKDAW_LOG_DIRS', value: '/scratch' }] }],
  ['change fullnameOverride', /replace the cluster with an empty one/, { fullnameOverride: 'kafka' }],
  ['change nameOverride', /replace the cluster with an empty one/, { nameOverride: 'kafka' }],
  ['change clusterDomain', /do not resolve/, { clusterDomain: 'cluster.example' }],
  ['change persistence.size', /Grow the volumes/, { persistence: { size: '30Gi' } }],
  ['change persistence.storageClass', /Grow the volumes/, { persistence: { storageClass: 'fast' } }],
  ['change persistence.accessModes', /Grow the volumes/, { persistence: { accessModes: ['ReadWriteOncePod'] } }],
  ['change persistence.annotations', /Grow the volumes/, { persistence: { annotations: { backup: 'yes' } } }],
  ['disable persistence', /Grow the volumes/, { persistence: { enabled: false } }],
  ['mount a missing secret', /has no such secret/, { existingSecret: 'own' }],
  ['use a missing certificate', /has no such secret/, { listeners: { extra: { protocol: 'SSL' } }, tls: { secretName: 'tls' } }],
  ['put a port into an external host', /without a scheme or port/, { external: { enabled: true, hosts: ['a:1', 'b', 'c'] } }],
  ['lower voters', /voters cannot be lowered from 3 to 1/, { voters: 1 }],
  ['enable SASL in one step', /from none to password/, { listeners: { client: { protocol: 'SASL_PLAINTEXT' } } }],
];

export async function changeValues(trial: Trial): Promise<void> {
  const { release } = trial;
  await release.requireResources();
  await release.install({ topics, ...withoutLogins });
  await trial.writeTo();
  await trial.online('helm test', () => release.helm('test', ['--logs']));

  for (const [operation, message, values] of rejectedChanges) {
    await trial.rejected(operation, message, () => release.startUpgrade(values));
  }
  await trial.rejected('use a missing image', /pre-upgrade hooks failed/, () =>
    release.startUpgrade({ image: { tag: 'missing', pullPolicy: 'Never' } }, '--timeout=10s'),
  );

  await release.createSecret('own', { rack: 'rack-a' });
  await release.apply(
    JSON.stringify({ apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', metadata: { name: 'brokers' }, value: 1 }),
  );
  await trial.online('change all other values', () => release.upgrade(changes));
  assert.equal((await fetch(`http://${release.host}:8081/subjects`)).status, 200);
  const external = await Cluster.connect({ bootstrapServers: '10.88.0.1:30090' });
  const { brokers } = await describeCluster(external);
  await external.close();
  assert.deepEqual(brokers.map(({ port, rack }) => `${port} ${rack}`).toSorted(), [
    '30090 rack-a',
    '30091 rack-a',
    '30092 rack-a',
  ]);

  await trial.online('roll back', () => release.rollback(1));

  await trial.online('break a config, and repair it', async () => {
    // The chart cannot resolve references, so it lets this one through. The rollout stops at the first broker.
    await release.startUpgrade({ config: { 'broker.rack': '${env:MISSING}' } });
    await release.awaitLog(2, /MISSING/);
    await release.upgrade({ config: { 'broker.rack': 'rack-a' } });
  });

  await trial.online('grow the volumes', async () => {
    const patch = JSON.stringify({ spec: { resources: { requests: { storage: '30Gi' } } } });
    for (const id of [0, 1, 2]) await release.kubectl('patch', 'pvc', `data-${release.name}-${id}`, '-p', patch);
    await release.kubectl('delete', 'statefulset', release.name, '--cascade=orphan');
    await release.upgrade({ persistence: { size: '30Gi' } });
  });
  // Revision 0 means the previous one.
  await trial.rejected('roll back to smaller volumes', /cannot change a StatefulSet's volumes/, () => release.tryRollback(0));
}
