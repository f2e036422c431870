/** Runs the CLI against a test cluster. */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { TestCluster } from '@jackdaw/testing';

const bin = fileURLToPath(new URL('../../../packages/cli/bin/jackdaw.js', import.meta.url));

export interface Finished {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** `args` is split at spaces. */
export function runJackdaw(cluster: TestCluster, args: string): Promise<Finished> {
  const env = { ...process.env, NO_COLOR: '1', JACKDAW_BOOTSTRAP_SERVER: cluster.bootstrapServers };
  return new Promise((resolve) => {
    const child = execFile(process.execPath, [bin, ...args.trim().split(' ')], { env }, (_error, stdout, stderr) =>
      resolve({ code: child.exitCode, stdout, stderr }),
    );
  });
}
