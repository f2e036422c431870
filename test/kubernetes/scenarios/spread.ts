/** Installs the chart on nodes without zone labels, of which one is much emptier than the others. */
import assert from 'node:assert/strict';
import { lookup } from 'node:dns/promises';
import { availableParallelism, totalmem } from 'node:os';
import { spareNode, workers, zoneLabel } from '../nodes.ts';
import { withoutLogins, type Release } from '../release.ts';
import { topics, type Trial } from '../trial.ts';

export async function spreadWithoutZones(trial: Trial): Promise<void> {
  const { release } = trial;
  await release.kubectl('label', 'node', ...workers, `${zoneLabel}-`);
  for (const node of workers) if (node !== spareNode) await occupy(release, node);

  await release.install({ replicaCount: 4, rack: { enabled: true } });
  assert.deepEqual((await release.nodes()).toSorted(), workers);
  const { warnings } = await release.health();
  assert.equal(warnings.filter((text) => text.includes('rack.enabled has no effect')).length, 4, warnings.join('\n'));

  // The lookup puts the fourth pod into the DNS cache, where it outlives its release.
  await lookup(`${release.name}-3.${release.name}-brokers.${release.namespace}.svc.cluster.local`);
  await release.uninstall();
  await release.kubectl('delete', 'pvc', '--all');
  await release.install({ topics, ...withoutLogins });
  assert.equal(new Set(await release.nodes()).size, 3);

  await trial.writeTo();
  await trial.online('install without zones, and test', async () => {
    await release.helm('test');
    assert.deepEqual((await trial.noteHealth('after')).warnings, []);
  });
}

/** Starts a pod that requests half of the node. */
async function occupy(release: Release, nodeName: string): Promise<void> {
  const container = {
    name: 'sleep',
    image: 'localhost/sandbox:latest',
    imagePullPolicy: 'Never',
    resources: { requests: { cpu: availableParallelism() / 2, memory: Math.floor(totalmem() / 2) } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  };
  const securityContext = { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: 'RuntimeDefault' } };
  const spec = { nodeName, containers: [container], securityContext, terminationGracePeriodSeconds: 0 };
  await release.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: `other-${nodeName}` }, spec }));
}
