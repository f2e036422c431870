// Runs npm from a package script, with the same npm that started the script.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));

/**
 * @param {string[]} args
 * @param {NodeJS.ProcessEnv} env
 * @returns {number} npm's exit code.
 */
export function runNpm(args, env = process.env) {
  const npm = process.env['npm_execpath'];
  if (npm === undefined) throw new Error('npm_execpath is not set: start this script with npm run');
  return spawnSync(process.execPath, [npm, ...args], { cwd: root, env, stdio: 'inherit' }).status ?? 1;
}
