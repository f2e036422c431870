// Runs a step of the build in its own process.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { root } from './project-files.mjs';

export const tsc = 'node_modules/typescript/bin/tsc';

/**
 * If the step fails, this process exits too; the step has already said why. Its output goes to standard error, because npm also
 * builds for commands whose standard output is read, such as `npm pack`.
 * @param {string[]} args
 */
export async function runNode(args) {
  // Reading extra certificates triples the CPU time that Node needs to start.
  const { NODE_EXTRA_CA_CERTS: _certificates, ...env } = process.env;
  const [code] = await once(spawn(process.execPath, args, { cwd: root, env, stdio: ['ignore', 2, 2] }), 'exit');
  if (code !== 0) process.exit(code ?? 1);
}
