// Runs the commands of `npm run build` one by one, and reports the progress. A first build is otherwise silent for a minute.
// Everything goes to standard error, because npm also builds for commands whose standard output is read, such as `npm pack`.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { root } from './project-files.mjs';

const dotIntervalMs = 2_000;
const isSilent = process.env.npm_config_loglevel === 'silent';

/** @returns {Promise<number>} The exit code of the first command that fails, or 0. */
export async function buildWithProgress() {
  /** @type {string[]} */
  const commands = JSON.parse(readFileSync(`${root}package.json`, 'utf8')).scripts.build.split(' && ');
  report('Building Jackdaw. The first build takes about a minute.\n');
  for (const [index, command] of commands.entries()) {
    const startMs = performance.now();
    report(`[${index + 1}/${commands.length}] ${command} .`);
    const timer = setInterval(() => report('.'), dotIntervalMs);
    const { exitCode, output } = await run(command);
    clearInterval(timer);
    report(exitCode === 0 ? ` ${Math.ceil((performance.now() - startMs) / 1_000)} s\n` : ' failed\n');
    process.stderr.write(output);
    if (exitCode !== 0) return exitCode;
  }
  return 0;
}

/** @param {string} command */
async function run(command) {
  const child = spawn(command, { cwd: root, shell: true, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (text) => (output += text));
  /** @type {(number | null)[]} */
  const [exitCode] = await once(child, 'close');
  return { exitCode: exitCode ?? 1, output };
}

/** @param {string} text */
function report(text) {
  if (!isSilent) process.stderr.write(text);
}
