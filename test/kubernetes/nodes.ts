/** The workers that `.ci/kubernetes.sh up 4` starts. */
import { join } from 'node:path';
import { root, run, timeout } from './release.ts';

export const zoneLabel = 'topology.kubernetes.io/zone';
export const zoneOf: ReadonlyMap<string, string> = new Map([
  ['node-1', 'zone-1'],
  ['node-2', 'zone-2'],
  ['node-3', 'zone-3'],
  ['node-4', 'zone-1'],
]);
export const workers = [...zoneOf.keys()];
/** Scenarios that need exactly three nodes cordon this one. */
export const spareNode = 'node-4';

export async function power(state: 'on' | 'off', ...nodes: readonly string[]): Promise<void> {
  await Promise.all(nodes.map((node) => run(join(root, '.ci/kubernetes.sh'), [state, node])));
}

/** Undoes whatever an earlier scenario has done to the nodes. */
export async function resetNodes(): Promise<void> {
  await power('on', ...workers);
  await run('kubectl', ['uncordon', ...workers]);
  for (const [node, zone] of zoneOf) await run('kubectl', ['label', 'node', node, `${zoneLabel}=${zone}`, '--overwrite']);
  await run('kubectl', ['wait', 'node', ...workers, '--for=condition=Ready', timeout]);
}
