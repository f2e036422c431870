/** Tests what `helm template` makes of values as people write them. It needs helm, so chart.sh runs it instead of `npm test`. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeDirectory } from '@jackdaw/harness';
import { parseAllDocuments, stringify } from 'yaml';
import { plainRules, rulesOf, selectorsOf, type RuleFile } from '../alerts/shipped-rules.ts';
import { chart, run, withoutLogins } from './release.ts';

type Labels = Readonly<Record<string, string>>;

interface Pod {
  readonly metadata: { readonly labels: Labels };
  readonly spec: {
    readonly securityContext: Readonly<Record<string, unknown>>;
    readonly affinity?: object;
    readonly topologySpreadConstraints?: readonly { readonly topologyKey: string }[];
    readonly containers: readonly { readonly image: string; readonly args?: readonly string[]; readonly resources?: object }[];
  };
}

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly labels: Labels };
  readonly data?: Labels;
  readonly spec?: unknown;
}

/** `helm template` requires a protocol. A test's own values take precedence over this file. */
const baseValuesFile = join(makeDirectory('chart'), 'values.json');
writeFileSync(baseValuesFile, JSON.stringify(withoutLogins));

const acls = 'authorizer.class.name: StandardAuthorizer, allow.everyone.if.no.acl.found: true';
const certificates =
  'listeners: { client: { protocol: SSL } }\ntls: { secretName: tls }\nconfig: { ssl.client.auth: required }\n';
const serviceMonitor = 'metrics: { serviceMonitor: { enabled: true } }';
const sasl = 'listeners: { client: { protocol: SASL_SSL } }\ntls: { secretName: tls }\nauth: { existingSecret: logins }\n';
const provider = 'issuer: "https://login.example", jwksUrl: "https://login.example/keys", audience: jackdaw';
const sso = `${sasl}existingSecret: own\nconsole: { url: "https://console.example/" }
sso: { ${provider}, clientId: console, clientSecretKey: client, caKey: ca.pem }`;
const azure = 'store: { url: "az://events/kafka", azureAccount: acme, credentials: workload }';
const aks = `serviceAccount: { annotations: { azure.workload.identity/client-id: client } }\n${azure}`;
const withKey = (url: string): string =>
  `existingSecret: own\nstore: { url: "${url}", azureAccount: acme, credentials: secret, secretKey: key }`;

const rejected: readonly (readonly [values: string, message: RegExp])[] = [
  ['replicas: 5', /additional properties 'replicas' not allowed/],
  ['listeners: { client: { protocol: "" } }', /cannot tell whether this release exists: set listeners.client.protocol/],
  [`config: { ${acls} }`, /brokers must authenticate to each other/],
  [`${sasl}${serviceMonitor}`, /set metrics.existingSecret/],
  [`${certificates}${serviceMonitor}`, /set metrics.existingSecret/],
  ['metrics: { existingSecret: demo-jackdaw-metrics }', /a secret of the chart/],
  ['config: { jackdaw.metrics.password: "0123456789abcdef" }', /takes it from metrics.existingSecret/],
  [
    'external: { enabled: true, type: LoadBalancer, domain: example.com }\nnetworkPolicy: { clients: [podSelector: {}] }',
    /anyone could read all records there/,
  ],
  ['replicaCount: 1', /set voters as well when you install/],
  ['listeners: { client: { protocol: SSL } }', /set tls.secretName or tls.issuerRef/],
  ['listeners: { extra: { protocol: SASL_PLAINTEXT } }', /set auth.existingSecret/],
  ['external: { enabled: true, domain: example.com, nodePorts: [30001] }', /external.nodePorts has 1 ports for 3 brokers/],
  ['resources: { limits: { memory: 32Mi }, requests: { memory: 32Mi } }', /cannot run with less than 128Mi/],
  ['resources: { limits: { memory: 0.25Gi } }', /less than the request of 512Mi/],
  ['image: { tag: 1.10 }', /image.tag was read as the number 1.1/],
  ['image: { tag: 1.0 }', /image.tag was read as the number 1,/],
  ['config: { log.retention.bytes: 9007199254740993 }', /has lost digits/],
  ['config: { num.partitions: 1, num: { partitions: 2 } }', /both with dots and as nested keys/],
  ['config: { schema.registry.port: 9644 }', /a port is used twice/],
  ['config: { controller.quorum.voters: "0@host:9093" }', /could form a second cluster/],
  ['config: { log.dirs: /data }', /config cannot set log.dirs/],
  ['config: { admin.port: 9000 }', /the probes depend on the admin port/],
  ['config: { listeners: "PLAINTEXT://:9092" }', /config cannot set listeners/],
  ['config: { "admin.port ": 9000 }', /a key has only letters/],
  ['config: { broker.heartbeat.interval.ms: 20000 }', /is not below broker.session.timeout.ms=9000/],
  ['config: { default.replication.factor: 4 }', /but replicaCount is 3/],
  ['config: { authorizer.class.name: StandardAuthorizer }', /anonymous under PLAINTEXT/],
  ['rack: { enabled: true }\nconfig: { broker.rack: a }', /rack.enabled sets it/],
  [`${sasl}config: { listener.name.CLIENT.scram-sha-512.sasl.jaas.config: x }`, /the value users adds other logins/],
  [`${sasl}config: { ssl.keystore.location: /other }`, /rely on the certificate in tls.secretName/],
  [`${sasl}sso: { clientId: console }`, /needs all of sso.issuer/],
  [`sso: { ${provider} }`, /single sign-on needs SASL/],
  [`${sasl}sso: { ${provider}, clientId: console }`, /set console.url/],
  [`${sasl}sso: { ${provider}, caKey: ca.pem }`, /set existingSecret/],
  ['store: { credentials: node }', /without store.url/],
  ['store: { url: "az://events", credentials: node }', /set store.azureAccount/],
  ['store: { url: "gs://events", credentials: secret }', /set existingSecret and store.secretKey/],
  ['store: { url: "gs://events", secretKey: key }', /set store.credentials=secret/],
  [withKey('s3://events'), /accessKeyIdKey is required/],
  [azure, /needs its client id/],
  ['store: { url: "gs://events", azureClientId: client }', /azureClientId selects/],
  ['extraEnv: [{ name: KAFKA_CFG_NODE_ID, value: "1" }]', /extraEnv cannot set KAFKA_CFG_NODE_ID/],
  ['extraEnv: [{ name: JACKDAW_MACHINE, value: a }]', /its Kubernetes node/],
  ['extraEnv: [{ name: KAFKA_SASL_ENABLED_MECHANISMS, value: PLAIN }]', /set sasl.enabled.mechanisms in config/],
  ['extraVolumes: [{ name: data, emptyDir: {} }]', /the chart uses that name/],
  ['extraVolumeMounts: [{ name: other, mountPath: /var/lib/jackdaw }]', /the chart mounts a volume there/],
  ['restoreMode: true\npersistence: { enabled: false }', /persistence is disabled/],
  ['topics: [{ name: orders, replicationFactor: 4 }]', /replicationFactor 4, but replicaCount is 3/],
];

for (const [values, message] of rejected) test(`rejects ${values}`, () => assert.rejects(render(values), message));

const properties: readonly (readonly [values: string, key: string, expected: string | undefined])[] = [
  ['config: { num.partitions: 1 }\nextraEnv: [{ name: KAFKA_NUM_PARTITIONS, value: "2" }]', 'num.partitions', '1'],
  ['{}', 'default.replication.factor', undefined],
  ['{}', 'min.insync.replicas', undefined],
  ['{}', 'offsets.topic.replication.factor', undefined],
  ['{}', 'transaction.state.log.replication.factor', undefined],
  ['{}', 'jackdaw.anonymous.clients.allowed', 'true'],
  ['{}', 'authorizer.class.name', ''],
  [sasl, 'jackdaw.anonymous.clients.allowed', undefined],
  [certificates, 'jackdaw.anonymous.clients.allowed', undefined],
  [certificates, 'authorizer.class.name', undefined],
  [`${sasl}config: { authorizer.class.name: "" }`, 'authorizer.class.name', ''],
  ['{}', 'jackdaw.backup.enable', undefined],
  ['config: { jackdaw.backup.enable: false }', 'jackdaw.backup.enable', 'false'],
  ['config: { min.insync.replicas: 1 }', 'min.insync.replicas', '1'],
  [sasl, 'listener.security.protocol.map', 'CLIENT:SASL_SSL,CONTROLLER:SASL_SSL'],
  [`config: { ${acls}, jackdaw.inter.broker.network.trusted: true }`, 'jackdaw.inter.broker.network.trusted', 'true'],
  [`replicaCount: 1\nvoters: 1\nconfig: { ${acls} }`, 'jackdaw.inter.broker.network.trusted', undefined],
  ['config: { log.flush.interval.messages: 9223372036854775807 }', 'log.flush.interval.messages', '9223372036854775807'],
  ['config: { log.retention.bytes: 107374182400 }', 'log.retention.bytes', '107374182400'],
  ['config: { log.cleaner.min.cleanable.ratio: 0.25 }', 'log.cleaner.min.cleanable.ratio', '0.25'],
  ['config: { log.retention.hours: null }', 'log.retention.hours', undefined],
  ['config: { log: { retention: { hours: 72 } } }', 'log.retention.hours', '72'],
  ['config: { jackdaw.ready.settled.timeout.ms: 0 }', 'jackdaw.ready.settled.timeout.ms', '0'],
  [sso, 'jackdaw.console.oidc.client.secret', `\${directory:/run/secrets/jackdaw/own:client}`],
  [`${sso}\nconfig: { sasl.enabled.mechanisms: PLAIN }`, 'sasl.enabled.mechanisms', 'SCRAM-SHA-512,OAUTHBEARER,PLAIN'],
  [
    `${sasl}sso: { ${provider}, groupsClaim: groups, requireGroups: true }`,
    'jackdaw.sasl.oauthbearer.groups.claim.required',
    'true',
  ],
  [`${sasl}sso: { ${provider}, audienceClaim: client_id }`, 'jackdaw.sasl.oauthbearer.audience.claim.name', 'client_id'],
  [`${sasl}sso: { ${provider}, parameters: "audience=a&b=c" }`, 'jackdaw.console.oidc.parameters', 'audience=a&b=c'],
  ['console: { service: { enabled: true } }', 'jackdaw.console.port', '9646'],
  [aks, 'jackdaw.store.azure.account.name', 'acme'],
  [aks, 'jackdaw.store.instance.metadata.url', undefined],
  ['store: { url: "gs://events", credentials: workload }', 'jackdaw.store.instance.metadata.url', 'http://169.254.169.254'],
  [withKey('az://events'), 'jackdaw.store.azure.account.key', `\${directory:/run/secrets/jackdaw/own:key}`],
  [withKey('gs://events'), 'jackdaw.store.gcs.credentials.path', '/run/secrets/jackdaw/own/key'],
  [
    'store: { url: "az://events", azureAccount: acme, credentials: node, azureClientId: id }',
    'jackdaw.store.azure.client.id',
    'id',
  ],
  ['httpProxy: http://proxy.test:3128', 'jackdaw.http.proxy', 'http://proxy.test:3128'],
  ['httpProxy: http://me:word@proxy.test', 'jackdaw.http.proxy', `\${directory:/run/secrets/jackdaw/http-proxy:url}`],
  ['httpProxy: env', 'jackdaw.http.proxy', 'env'],
  ['console: { mode: off }', 'jackdaw.console', 'off'],
  [`${sasl}config: { super.users: "User:ops" }`, 'super.users', 'User:admin;User:broker;User:ops'],
  [`${sasl}config: { sasl.enabled.mechanisms: SCRAM-SHA-256 }`, 'sasl.enabled.mechanisms', 'SCRAM-SHA-512,SCRAM-SHA-256'],
  [
    `${sasl}config: { listener.name.client.sasl.enabled.mechanisms: [PLAIN, SCRAM-SHA-512] }`,
    'listener.name.client.sasl.enabled.mechanisms',
    'SCRAM-SHA-512,PLAIN',
  ],
  ['config: { log.dirs: /var/lib/jackdaw }', 'log.dirs', '/var/lib/jackdaw'],
  [`${sasl}config: { schema.registry.port: 8081 }`, 'schema.registry.security.protocol', 'SSL'],
];

test("a proxy's password is only in a secret that the brokers mount, and changing it restarts them", async () => {
  const url = 'http://me:hunter2@proxy.test:3128';
  const objects = await render(`httpProxy: ${url}`);
  assert.doesNotMatch(JSON.stringify(objects), /hunter2/);
  const secret = find(objects, 'Secret');
  assert.equal(Buffer.from(secret.data?.['url'] ?? '', 'base64').toString(), url);
  const pod = JSON.stringify(find(objects, 'StatefulSet').spec);
  assert.ok(pod.includes(`"secretName":"${secret.metadata.name}"`) && pod.includes('/run/secrets/jackdaw/http-proxy'), pod);
  assert.notEqual(JSON.stringify(find(await render(`httpProxy: ${url.replace('2@', '3@')}`), 'StatefulSet').spec), pod);
});

test('a workload identity on Azure labels the brokers', async () => {
  const { template } = find(await render(aks), 'StatefulSet').spec as { template: Pod };
  assert.equal(template.metadata.labels['azure.workload.identity/use'], 'true');
});

test("the check before an upgrade leaves out the store's configs, because its pod lacks the brokers' credentials", async () => {
  const config = 'config: { jackdaw.store.url: "gs://events", jackdaw.backup.enable: true, num.partitions: 2 }';
  const [check = ''] = /server check-config[^|]*/.exec(JSON.stringify(await render(config))) ?? [];
  assert.deepEqual(check.match(/[\w.]+(?==)/g), ['num.partitions']);
});

for (const [values, key, expected] of properties) {
  test(`${values.split('\n').at(-1)} sets ${key} to ${expected}`, async () => {
    const lines = find(await render(values), 'ConfigMap').data?.['server.properties']?.split('\n');
    assert.equal(lines?.find((line) => line.startsWith(`${key}=`))?.slice(key.length + 1), expected);
  });
}

test('the check before an upgrade rejects values that silently drop the cluster’s logins or ACLs', async () => {
  const ssl = 'listeners: { client: { protocol: SSL } }\ntls: { secretName: tls }\n';
  const installedFile = join(makeDirectory('installed'), 'server.properties');
  const check = async (values: string, installed = 'CLIENT:SASL_SSL'): Promise<string> => {
    const pod = podsOf(await render(values)).find(({ metadata }) => JSON.stringify(metadata).includes('before-upgrade'));
    const script = pod?.spec.containers[0]?.args?.[0] ?? assert.fail('there is no check');
    const start = script.indexOf('required=$(');
    const part = start < 0 ? '' : script.slice(start, script.indexOf("leaving=''"));
    writeFileSync(installedFile, `listener.security.protocol.map=${installed}\nauthorizer.class.name=StandardAuthorizer\n`);
    const functions = `reject() { echo "$1" && exit; }
      jackdaw() { echo '{ "requiredSettings": ["logins", "authorizer.class.name"] }'; }`;
    return (
      await run('sh', ['-euc', `${functions}\n${part.replaceAll('/etc/jackdaw/server.properties', installedFile)}`])
    ).trim();
  };
  assert.match(await check(ssl), /requires logins/);
  assert.match(await check(`${ssl}config: { ${acls} }`), /requires logins/);
  assert.match(await check(certificates), /enforces ACLs/);
  assert.match(await check('{}', 'CLIENT:PLAINTEXT'), /enforces ACLs/);
  const givenUp = `${ssl}config: { authorizer.class.name: "", jackdaw.anonymous.clients.allowed: true }`;
  for (const values of [sasl, '{}', givenUp]) assert.equal(await check(values), '', values);
});

test('every pod uses a numeric tag or a digest as it was written', async () => {
  const imagesOf = async (values: string): Promise<Set<unknown>> =>
    new Set(podsOf(await render(values)).map(({ spec }) => spec.containers[0]?.image));
  const digest = `sha256:${'a'.repeat(64)}`;
  assert.deepEqual(await imagesOf('image: { tag: 20261226 }'), new Set(['jackdaw:20261226']));
  assert.deepEqual(await imagesOf(`image: { digest: "${digest}" }`), new Set([`jackdaw@${digest}`]));
});

test('every object and pod has the common labels as strings, and every pod has resources', async () => {
  const manifests = await render('commonLabels: { cost: 4711 }', '2026');
  for (const { metadata } of [...manifests, ...podsOf(manifests)]) {
    assert.deepEqual([metadata.labels['cost'], metadata.labels['app.kubernetes.io/instance']], ['4711', '2026']);
  }
  for (const { spec } of podsOf(manifests)) assert.ok(spec.containers[0]?.resources);
});

test("the console's service leads only to the port without metrics", async () => {
  const manifests = await render('console: { service: { enabled: true } }\nnetworkPolicy: { enabled: true }');
  const service = manifests.find(({ metadata }) => metadata.name.endsWith('-console'));
  assert.deepEqual((service?.spec as { ports: unknown } | undefined)?.ports, [
    { name: 'console', port: 9646, targetPort: 'console' },
  ]);
  assert.match(JSON.stringify(find(manifests, 'StatefulSet')), /"name":"console"/);
  assert.match(JSON.stringify(find(manifests, 'NetworkPolicy')), /"port":"console"/);
});

test('on OpenShift, no pod has a user or group ID', async () => {
  for (const { spec } of podsOf(await render('openshift: true'))) {
    assert.deepEqual(Object.keys(spec.securityContext), ['fsGroupChangePolicy', 'runAsNonRoot', 'seccompProfile']);
  }
});

const labelSelector = { matchLabels: { 'app.kubernetes.io/instance': 'demo', 'app.kubernetes.io/name': 'jackdaw' } };
const nodeTerm = { labelSelector, topologyKey: 'kubernetes.io/hostname' };
const otherNode = { weight: 100, podAffinityTerm: nodeTerm };
const otherZone = { weight: 100, podAffinityTerm: { labelSelector, topologyKey: 'topology.kubernetes.io/zone' } };

test('by default, brokers prefer other nodes and zones, and no constraint depends on a zone label', async () => {
  const { spec } = await brokerPod('{}');
  assert.deepEqual(spec.affinity, {
    podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [otherNode, otherZone] },
  });
  assert.deepEqual(spec.topologySpreadConstraints, [{ ...nodeTerm, maxSkew: 1, whenUnsatisfiable: 'ScheduleAnyway' }]);
});

test("the user's affinity and constraints are kept, also with requireSeparateNodes", async () => {
  const term = { topologyKey: 'pool', labelSelector: { matchLabels: { app: 'database' } } };
  const preferred = { weight: 1, podAffinityTerm: term };
  const podAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [term] };
  const podAntiAffinity = { ...podAffinity, preferredDuringSchedulingIgnoredDuringExecution: [preferred] };
  const topologySpreadConstraints = [{ maxSkew: 2, topologyKey: 'pool', whenUnsatisfiable: 'DoNotSchedule' }];
  const values = { affinity: { podAffinity, podAntiAffinity }, topologySpreadConstraints, requireSeparateNodes: true };
  const { spec } = await brokerPod(JSON.stringify(values));
  assert.deepEqual(spec.affinity, {
    podAffinity,
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [term, nodeTerm],
      preferredDuringSchedulingIgnoredDuringExecution: [preferred, otherNode],
    },
  });
  assert.deepEqual(spec.topologySpreadConstraints, topologySpreadConstraints);
});

test("values that the last release's chart lacked have their defaults, as --reuse-values needs", async () => {
  assert.deepEqual(await render('requireSeparateNodes: null\nrestoreMode: null'), await render('{}'));
});

test("the pods' CLI knows the service and the first brokers", async () => {
  const [servers = ''] = find(await render('{}'), 'ConfigMap').data?.['cluster.properties']?.split('\n') ?? [];
  const hosts = ['demo-jackdaw', ...[0, 1, 2].map((id) => `demo-jackdaw-${id}.demo-jackdaw-brokers`)];
  assert.equal(servers, `bootstrap.servers=${hosts.map((host) => `${host}.events.svc.cluster.local:9092`).join(',')}`);
});

test('only with rack.enabled does a broker report a missing zone', async () => {
  const startOf = async (values: string): Promise<string> => find(await render(values), 'ConfigMap').data?.['start.sh'] ?? '';
  assert.match(await startOf('rack: { enabled: true }'), /jackdaw\.rack\.warning/);
  assert.doesNotMatch(await startOf('{}'), /jackdaw\.rack\.warning/);
});

test('in restoreMode, no broker starts, no job waits for one, and uninstalling keeps the volumes', async () => {
  const manifests = await render('restoreMode: true\npersistence: { whenDeleted: Delete }');
  const statefulSet = JSON.stringify(find(manifests, 'StatefulSet'));
  assert.doesNotMatch(statefulSet, /start\.sh|Probe/);
  assert.match(statefulSet, /"whenDeleted":"Retain"/);
  assert.ok(!manifests.some(({ metadata }) => metadata.name.endsWith('-setup')));
});

test('long release names that differ only at the end get different objects', async () => {
  const nameOf = async (suffix: string): Promise<string> =>
    find(await render('{}', `platform-eventstreaming-production-eu-west-1${suffix}`), 'StatefulSet').metadata.name;
  assert.notEqual(await nameOf('a'), await nameOf('b'));
});

test('changing an external address restarts the brokers, and adding a broker does not', async () => {
  const templateOf = async (domain: string, count: number): Promise<unknown> =>
    podsOf([
      find(
        await render(`replicaCount: ${count}\nexternal: { enabled: true, type: ClusterIP, domain: ${domain} }`),
        'StatefulSet',
      ),
    ]);
  assert.notDeepEqual(await templateOf('a.example', 3), await templateOf('b.example', 3));
  assert.deepEqual(await templateOf('a.example', 3), await templateOf('a.example', 4));
});

test("a network policy that names the clients admits the chart's jobs, and covers the registry", async () => {
  const manifests = await render(
    'config: { schema.registry.port: 8081 }\nnetworkPolicy: { enabled: true, clients: [podSelector: { matchLabels: { a: b } }] }',
  );
  const { ingress } = find(manifests, 'NetworkPolicy').spec as {
    ingress: { ports?: { port: string }[]; from: { podSelector: { matchLabels: Labels } }[] }[];
  };
  for (const port of ['client', 'registry']) {
    const peers = ingress.filter(({ ports }) => ports?.some((one) => one.port === port) ?? true).flatMap(({ from }) => from);
    for (const { metadata } of podsOf(manifests)) {
      const matches = (labels: Labels): boolean => Object.entries(labels).every(([key, value]) => metadata.labels[key] === value);
      assert.ok(
        peers.some(({ podSelector }) => matches(podSelector.matchLabels)),
        `${port}: ${JSON.stringify(metadata.labels)}`,
      );
    }
  }
});

test('with logins, only brokers can reach the inter-broker port, and everyone can reach the others', async () => {
  for (const values of [sasl, certificates]) {
    const { ingress } = find(await render(values), 'NetworkPolicy').spec as { ingress: unknown };
    const others = [{ port: 'client' }, { port: 'admin' }, { port: 1, endPort: 9092 }, { port: 9094, endPort: 65_535 }];
    assert.deepEqual(ingress, [{ from: [{ podSelector: labelSelector }] }, { ports: others }]);
  }
});

test("without logins, no network policy is added unasked, because it would undo one of the user's", async () => {
  const hasPolicy = async (values: string): Promise<boolean> =>
    (await render(values)).some(({ kind }) => kind === 'NetworkPolicy');
  assert.equal(await hasPolicy('{}'), false);
  assert.equal(await hasPolicy(`${sasl}networkPolicy: { enabled: false }`), false);
  assert.equal(await hasPolicy('networkPolicy: { clients: [podSelector: {}] }'), true);
});

test('the ServiceMonitor logs in with the password that the brokers get, and with no other secret of theirs', async () => {
  const manifests = await render(`${sasl}metrics: { existingSecret: scrape, serviceMonitor: { enabled: true } }`);
  const { endpoints } = find(manifests, 'ServiceMonitor').spec as { endpoints: { basicAuth: unknown }[] };
  const secret = find(manifests, 'Secret');
  assert.deepEqual(secret.data, { username: Buffer.from('metrics').toString('base64') });
  assert.deepEqual(endpoints[0]?.basicAuth, {
    username: { name: secret.metadata.name, key: 'username' },
    password: { name: 'scrape', key: 'password' },
  });
  const variable = '"name":"JACKDAW_METRICS_PASSWORD","valueFrom":{"secretKeyRef":{"name":"scrape","key":"password"';
  assert.ok(JSON.stringify(find(manifests, 'StatefulSet')).includes(variable));
});

test("the check before an upgrade rejects an image of an earlier release than the chart's", async () => {
  const manifests = await render('{}');
  const [, minor] = manifests[0]?.metadata.labels['app.kubernetes.io/version']?.split('.').map(Number) ?? [];
  const script = podsOf([find(manifests, 'Job')])[0]?.spec.containers[0]?.args?.[0] ?? '';
  const [check] = /^version=[^]*?reject.*/m.exec(script) ?? assert.fail(script);
  const runWith = (version: string): Promise<string> =>
    run('sh', ['-euc', `jackdaw() { echo jackdaw ${version}; }; reject() { echo "$*"; }; ${check}`]);
  assert.match(await runWith(`0.${Number(minor) - 1}.9`), /this chart needs Jackdaw/);
  for (const version of [`0.${minor}.0`, '0.100.0', '1.0.0']) assert.equal(await runWith(version), '');
});

const pods = { podSelector: { matchLabels: { a: 'b' } } };
const office = { ipBlock: { cidr: '192.0.2.0/24' } };
/** Undefined peers admit everyone. */
const externalPeers: readonly (readonly [type: string, policy: object, peers: readonly object[] | undefined])[] = [
  ['LoadBalancer', {}, undefined],
  ['LoadBalancer', { clients: [pods] }, undefined],
  ['LoadBalancer', { clients: [pods, office] }, [pods, office]],
  ['LoadBalancer', { clients: [pods], externalClients: [office] }, [pods, office]],
  ['LoadBalancer', { externalClients: [office] }, [office]],
  ['ClusterIP', {}, undefined],
  ['ClusterIP', { clients: [pods] }, [pods]],
];

for (const [type, policy, peers] of externalPeers) {
  test(`the external port of a ${type} service with the network policy ${JSON.stringify(policy)}`, async () => {
    const values = { external: { enabled: true, type, domain: 'example.com' }, networkPolicy: { enabled: true, ...policy } };
    const { ingress } = find(await render(`${sasl}${stringify(values)}`), 'NetworkPolicy').spec as {
      ingress: { ports?: { port: string }[]; from?: object[] }[];
    };
    const external = ingress.filter(({ ports }) => ports?.some(({ port }) => port === 'external'));
    assert.deepEqual(
      external.map(({ ports, from }) => [ports?.length, from]),
      [[1, peers]],
    );
  });
}

test("the PrometheusRule has the plain alerts, restricted to the job of the release's ServiceMonitor", async () => {
  const manifests = await render('metrics: { prometheusRule: { enabled: true, repositoryUrl: "https://git.example/main/" } }');
  // Prometheus Operator names the job after the service that it scrapes.
  const service = manifests.find(({ metadata }) => metadata.labels['app.kubernetes.io/component'] === 'brokers');
  const rules = rulesOf(find(manifests, 'PrometheusRule').spec as RuleFile);
  assert.deepEqual(
    rules.slice(0, -1).map(({ alert, labels, annotations }) => [alert, labels['severity'], annotations.runbook_url]),
    plainRules.map(({ alert, labels, annotations }) => [
      alert,
      labels['severity'],
      `https://git.example/main/${annotations.runbook_url}`,
    ]),
  );
  for (const { alert, expr } of rules) {
    assert.notEqual(selectorsOf(expr).length, 0, alert);
    for (const selector of selectorsOf(expr))
      assert.ok(selector.includes(`{namespace="events",job="${service?.metadata.name}"`), expr);
  }
});

test('a restart is rejected if Kubernetes could stop a running broker together with another', async (context) => {
  const pod = podsOf(await render('{}')).find(({ metadata }) => JSON.stringify(metadata).includes('before-upgrade'));
  const script = pod?.spec.containers[0]?.args?.[0] ?? assert.fail('there is no check');
  const part = script.slice(script.indexOf('reject_restart() {'), script.indexOf('[ -n "$leaving" ]'));
  const ports = new Map<string, number>();
  for (const [state, status] of Object.entries({ ready: 200, unready: 503 })) {
    const server = createServer((_request, response) => response.writeHead(status).end());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    context.after(() => server.close());
    ports.set(state, (server.address() as AddressInfo).port);
  }
  /** Returns the rejection, or the arguments with which the job asks whether a restart is safe. */
  const check = async (...states: readonly ('ready' | 'unready' | 'down')[]): Promise<string> => {
    const list = states.map((state, id) => `${id} host ${state === 'down' ? 'fenced' : 'active'} 0`).join('\n');
    const setUp = `reject() { echo "$1" && exit; }
      jackdaw() { echo "$*" >&3; }
      exec 3>&1; installed_pods=old brokers='0 1 2' last=2 states='${list}'
      ${states.map((state, id) => `port${id}=${ports.get(state) ?? 0}`).join(' ')}`;
    const local = part.replace(/\$id=\S+:9644/, () => '$id=127.0.0.1:$(eval echo \\$port$id)');
    return (await run('sh', ['-euc', `${setUp}\n${local}`])).trim();
  };
  const [onlyLast, any] = ['cluster restart-safe 2 --wait 5s', 'cluster restart-safe --wait 5s'];
  assert.equal(await check('ready', 'ready', 'ready'), onlyLast);
  assert.equal(await check('ready', 'ready', 'down'), onlyLast);
  assert.equal(await check('ready', 'ready', 'unready'), onlyLast);
  assert.equal(await check('ready', 'unready', 'ready'), any);
  assert.equal(await check('down', 'ready', 'ready'), any);
  assert.match(await check('ready', 'unready', 'down'), /all unready ones at once: 1 2\./);
  assert.match(await check('unready', 'unready', 'ready'), /all unready ones at once: 0 1\./);
});

test('the chart rejects the versions of Kubernetes on which no upgrade replaces a broken pod', async () => {
  for (const version of ['1.35.0', '1.35.3-gke.100'])
    await assert.rejects(render('{}', 'demo', `--kube-version=${version}`), /kubeVersion/);
  for (const version of ['1.27.0', '1.34.11-eks-1', '1.35.4-gke.100', '1.37.0'])
    await render('{}', 'demo', `--kube-version=${version}`);
});

test('separate nodes raise a small CPU request only on GKE Autopilot', async () => {
  const cpuOf = async (values: string, ...flags: readonly string[]): Promise<unknown> => {
    const { template: pod } = find(await render(values, 'demo', ...flags), 'StatefulSet').spec as { template: Pod };
    return (pod.spec.containers[0]?.resources as { requests: { cpu: unknown } } | undefined)?.requests.cpu;
  };
  const [separate, autopilot] = ['requireSeparateNodes: true', '--api-versions=auto.gke.io/v1'];
  assert.equal(await cpuOf(separate, autopilot), '500m');
  assert.equal(await cpuOf(`${separate}\nresources: { requests: { cpu: 2 } }`, autopilot), 2);
  assert.equal(await cpuOf(separate), '250m');
  assert.equal(await cpuOf('{}', autopilot), '250m');
});

async function render(values: string, release = 'demo', ...flags: readonly string[]): Promise<Manifest[]> {
  const output = await run(
    'helm',
    ['template', release, chart, '-n', 'events', '-f', baseValuesFile, '-f', '-', ...flags],
    values,
  );
  return parseAllDocuments(output).flatMap((document) => (document.toJS() ?? []) as Manifest | []);
}

async function brokerPod(values: string): Promise<Pod> {
  return (find(await render(values), 'StatefulSet').spec as { template: Pod }).template;
}

function find(manifests: readonly Manifest[], kind: string): Manifest {
  return manifests.find((manifest) => manifest.kind === kind) ?? assert.fail(`no ${kind}`);
}

function podsOf(manifests: readonly Manifest[]): Pod[] {
  const pods = manifests.flatMap(({ kind, metadata, spec }) => {
    if (kind === 'Pod') return [{ metadata, spec } as Pod];
    return kind === 'Job' || kind === 'StatefulSet' ? [(spec as { template: Pod }).template] : [];
  });
  assert.notEqual(pods.length, 0);
  return pods;
}
