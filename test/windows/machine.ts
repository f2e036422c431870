/**
 * Describes where the Windows scenario runs: on this machine with emulated NTFS rules, or through a given command such as Wine.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export interface Machine {
  /** The program and initial arguments that run `jackdaw`. */
  readonly command: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** Matches output lines from the runtime, such as Wine, that should be ignored. */
  readonly noise?: RegExp;
  /** An empty directory. `here` is its path for this process, and `there` its path on the machine under test. */
  readonly here: string;
  readonly there: string;
}

/** Emulates NTFS on Linux. The directory name has spaces and non-ASCII letters, as Windows user directories often do. */
export function linuxWithRules(): Machine {
  const here = mkdtempSync(join(tmpdir(), 'jackdaw of Jürgen Müller '));
  const rules = new URL('ntfs-rules.js', import.meta.url).href;
  const program = fileURLToPath(new URL('../../../packages/cli/bin/jackdaw.js', import.meta.url));
  const env = { ...process.env, NODE_OPTIONS: `--import=${rules}`, NTFS_RULES_LOG: join(here, 'refusals') };
  return { command: [process.execPath, program], env, here, there: here };
}

/** Runs `jackdaw` and returns its output. Rejects with the output if it fails. */
export async function jackdaw(machine: Machine, args: readonly string[], input = ''): Promise<string> {
  const withoutNoise = (text: string): string => (machine.noise === undefined ? text : text.replaceAll(machine.noise, ''));
  let { code, output } = await run(machine, args, input);
  // `jackdaw` never fails silently, so Node must have failed to start. If the command did run, the retry would reveal that.
  if (code !== 0 && machine.noise !== undefined && withoutNoise(output) === '') {
    console.log(`note  Node did not start for "jackdaw ${args.join(' ')}", and is started once more\n${output}`);
    ({ code, output } = await run(machine, args, input));
  }
  if (code === 0) return withoutNoise(output);
  throw new Error(`jackdaw ${args.join(' ')}: exit code ${code}\n${output}`);
}

async function run(machine: Machine, args: readonly string[], input: string): Promise<{ code: number | null; output: string }> {
  const [program = '', ...rest] = machine.command;
  // Node under Wine cannot use pipes for its standard streams.
  const io = mkdtempSync(join(tmpdir(), 'jackdaw-io-'));
  const [inputFile, outputFile] = [join(io, 'in'), join(io, 'out')];
  writeFileSync(inputFile, input);
  const files = [openSync(inputFile, 'r'), openSync(outputFile, 'w')];
  const [from = 0, to = 1] = files;
  try {
    const child = spawn(program, [...rest, ...args], { env: machine.env, stdio: [from, to, to] });
    const [code] = (await once(child, 'close')) as [number | null];
    return { code, output: readFileSync(outputFile, 'utf8') };
  } finally {
    for (const file of files) closeSync(file);
    rmSync(io, { recursive: true });
  }
}
