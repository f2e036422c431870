/** A secured cluster with a schema registry, and functions that apply files to it as its administrator or as the user anna. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { freePorts } from '@jackdaw/testing';
import { startClusterWithUser } from '../cluster-with-user.ts';
import type { Finished } from '../jackdaw-process.ts';

type Run = (line: string) => Promise<Finished>;

export async function startApplyCluster(t: TestContext, config: Record<string, string> = {}) {
  const [port = 0] = await freePorts(1);
  const { cluster, admin, anna } = await startClusterWithUser(t, [], { 'schema.registry.port': port, ...config });
  const write = (name: string, text: string): string => {
    writeFileSync(join(cluster.directory, name), text);
    return join(cluster.directory, name);
  };
  const userOf = (run: Run) => ({
    /** Runs commands that must succeed, and returns the last one's standard output. */
    async run(...lines: string[]): Promise<string> {
      let stdout = '';
      for (const line of lines) stdout = expectCode(await run(line), 0).stdout;
      return stdout;
    },
    tryRun: run,
    /** Returns everything that the command prints, after checking its exit code. */
    async apply(text: string, options = '', code = 0): Promise<string> {
      const { stdout, stderr } = expectCode(await run(`apply -f ${write('file.yaml', text)} ${options}`.trim()), code);
      return stdout + stderr;
    },
  });
  return { cluster, write, admin: userOf(admin), anna: userOf(anna) };
}

function expectCode(finished: Finished, code: number): Finished {
  assert.equal(finished.code, code, finished.stdout + finished.stderr);
  return finished;
}

export function avroRecord(name: string, fields: Readonly<Record<string, unknown>>): string {
  return JSON.stringify({ type: 'record', name, fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })) });
}
