/** Checks the defaults that depend on what the namespace already has. No pod needs to run for that. */
import assert from 'node:assert/strict';
import { chart, withoutLogins, type Release, type Values } from '../release.ts';
import type { Trial } from '../trial.ts';
import { lastReleaseCommit, withChartOf } from './earlier-charts.ts';

const withoutPods = { replicaCount: 1, voters: 1, image: { tag: 'missing', pullPolicy: 'Never' } };

export async function keepProtocol({ release }: Trial): Promise<void> {
  const install = (values: Values = {}, from = chart): Promise<string> =>
    release.helm('install', [from, '--no-hooks', '-f', '-'], { ...withoutPods, ...values });
  const upgrade = (values: Values = {}): Promise<string> =>
    release.helm('upgrade', [chart, '--no-hooks', '--reset-values', '-f', '-'], { ...withoutPods, ...values });
  const expectKept = async (protocol: string): Promise<void> => {
    const notes = new RegExp(`:9092 \\(${protocol}\\)`);
    assert.match(await upgrade(), notes);
    await release.uninstall();
    assert.match(await install(), notes);
  };
  const claim = `pvc/data-${release.name}-0`;

  // The last release leaves no record of its protocol.
  await withChartOf(lastReleaseCommit, (oldChart) => install({}, oldChart));
  await release.kubectl('wait', claim, '--for=create');
  await release.uninstall();
  await assert.rejects(install(), /belong to an earlier installation.*set listeners.client.protocol/);
  await install(withoutLogins);
  await expectKept('PLAINTEXT');
  await assert.rejects(upgrade({ tls: { secretName: 'certificate' } }), /the certificate would not be used/);

  await release.uninstall();
  await release.kubectl('delete', claim);
  await assert.rejects(install({ restoreMode: true }), /needs the protocol of the cluster that was backed up/);
  const provider = { issuer: 'https://login.example', jwksUrl: 'https://login.example/keys', audience: 'jackdaw' };
  for (const values of [
    { config: { 'schema.registry.port': 8081 } },
    { config: { 'sasl.enabled.mechanisms': 'PLAIN' } },
    { sso: provider },
    { console: { service: { enabled: true, type: 'LoadBalancer' } } },
    { external: { enabled: true, type: 'LoadBalancer', domain: 'example.com' } },
  ]) {
    await assert.rejects(install(values), /without TLS, .* unencrypted/);
    await plannedObjects(release, 'install', { ...values, listeners: { client: { protocol: 'SASL_PLAINTEXT' } } });
  }
  await install();
  await release.kubectl('wait', claim, '--for=create');
  await expectKept('SASL_PLAINTEXT');

  const tls = { secretName: 'certificate' };
  await upgrade({ tls, listeners: { client: { protocol: 'SSL' } }, config: { 'ssl.client.auth': 'required' } });
  await assert.rejects(upgrade({ tls }), /keep any ssl.client.auth/);
}

export async function respectNetworkPolicies({ release }: Trial): Promise<void> {
  const hasPolicy = async (command: 'install' | 'upgrade', values: Values = {}): Promise<boolean> =>
    (await plannedObjects(release, command, values)).includes('kind: NetworkPolicy');
  const applyPolicy = (spec: object): Promise<void> =>
    release.apply(JSON.stringify({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'own' }, spec }));
  const key = 'app.kubernetes.io/name';

  assert.equal(await hasPolicy('install', withoutLogins), false);
  for (const [spec, coversBrokers] of [
    [{ podSelector: {}, policyTypes: ['Egress'] }, false],
    [{ podSelector: { matchLabels: { [key]: 'redis' } }, policyTypes: ['Ingress'] }, false],
    [{ podSelector: { matchExpressions: [{ key, operator: 'NotIn', values: ['jackdaw'] }] }, policyTypes: ['Ingress'] }, false],
    [{ podSelector: { matchExpressions: [{ key, operator: 'Exists' }] }, policyTypes: ['Ingress'] }, true],
    [{ podSelector: { matchLabels: { [key]: 'jackdaw' } }, policyTypes: ['Ingress'] }, true],
    [{ podSelector: {}, policyTypes: ['Ingress'] }, true],
  ] as const) {
    await applyPolicy(spec);
    assert.equal(await hasPolicy('install'), !coversBrokers, JSON.stringify(spec));
  }

  await release.helm('install', [chart, '--no-hooks', '-f', '-'], { ...withoutPods, networkPolicy: { enabled: true } });
  assert.equal(await hasPolicy('upgrade'), true);
}

function plannedObjects(release: Release, command: 'install' | 'upgrade', values: Values): Promise<string> {
  return release.helm(command, [chart, '--dry-run=server', '-f', '-'], { ...withoutPods, ...values });
}
