/** Rolls a test cluster's disks back to an earlier copy, as restoring an offline backup or a snapshot does. */
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { TestCluster } from '@jackdaw/testing';

/** Restarts all brokers, and calls `whileStopped` in between. */
export async function restartAll({ brokers }: TestCluster, whileStopped: () => void = () => undefined): Promise<void> {
  await Promise.all(brokers.map((broker) => broker.stop()));
  whileStopped();
  await Promise.all(brokers.map((broker) => broker.start()));
}

/** Copies the data directories during a restart. Returns the function that puts them back, to be called during another. */
export async function copyDisks(jackdaw: TestCluster): Promise<() => void> {
  const directories = jackdaw.brokers.map(({ id }) => join(jackdaw.directory, String(id)));
  await restartAll(jackdaw, () => {
    for (const directory of directories) cpSync(directory, `${directory}-copy`, { recursive: true });
  });
  return () => {
    for (const directory of directories) {
      rmSync(directory, { recursive: true });
      cpSync(`${directory}-copy`, directory, { recursive: true });
    }
  };
}

export function named(name: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${name} ${i}`);
}
