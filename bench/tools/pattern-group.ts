/** Runs a group of librdkafka consumers, which name all their partitions in every fetch because they use no fetch sessions. */
import { fileURLToPath } from 'node:url';
import { makeDirectory, removeDirectory, TestProcess } from '@jackdaw/harness';
import { installPython } from '../../test/faults/payments/programs.ts';

export interface PatternGroup {
  readonly bootstrap: string;
  /** The subscription, which must begin with `^`. */
  readonly pattern: string;
  /** The number of partitions that the pattern matches. */
  readonly partitions: number;
}

const source = fileURLToPath(new URL('../../../bench/tools/pattern_group.py', import.meta.url));
const readyTimeoutMs = 300_000;

/** Runs `work` once the group is waiting at the end of every partition, and then ends the group. */
export async function withPatternGroup<T>({ bootstrap, pattern, partitions }: PatternGroup, work: () => Promise<T>): Promise<T> {
  const directory = makeDirectory('pattern-group');
  const command = { file: installPython(directory), args: [source, bootstrap, pattern, String(partitions)], env: process.env };
  const group = new TestProcess(command, { name: 'the librdkafka group' });
  try {
    await group.whenReady(() => group.stdout.includes('ready'), { timeoutMs: readyTimeoutMs });
    const result = await work();
    group.expectAlive();
    return result;
  } finally {
    await group.stop('SIGKILL');
    removeDirectory(directory);
  }
}
