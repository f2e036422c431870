/**
 * Makes the payment retry programs from docs/build/retries.md runnable. Only the cluster address, the topic and group names, and
 * a call to a fake bank are substituted, so the test results apply to the documented code.
 *
 * The programs talk to the bank over their standard streams: they print `try PAYMENT` and read `yes` or `no`.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LaunchCommand } from '@jackdaw/harness';
import { blocksOf, pages, root } from '../../docs/manual.ts';
import { installJava, kafkaLibraries } from '../../peer/java.ts';
import { MissingProgramError } from '../../peer/missing-program.ts';

export const languages = ['kafkajs', 'python', 'java'] as const;
export type Language = (typeof languages)[number];

interface Source {
  /** The language tag of the program's code block in the manual. */
  readonly block: string;
  readonly file: string;
  /** `paid` is the statement that reports a payment, and `bank` is the call to the fake bank that replaces it. */
  readonly paid: string;
  readonly bank: string;
}

const sources: Readonly<Record<Language, Source>> = {
  kafkajs: {
    block: 'js',
    file: 'billing.cjs',
    paid: "console.log('paid', payment);",
    bank: `console.log('try', payment);
  const answer = await new Promise((resolve) => process.stdin.once('data', resolve));
  if (String(answer).trim() !== 'yes') throw new Error('no response');`,
  },
  python: {
    block: 'python',
    file: 'billing.py',
    paid: "print('paid', payment, flush=True)",
    bank: `print('try', payment, flush=True)
    if input() != 'yes':
        raise TimeoutError()`,
  },
  java: {
    block: 'java',
    file: 'Billing.java',
    paid: 'System.out.println("paid " + payment);',
    bank: `System.out.println("try " + payment);
    String answer = new java.io.BufferedReader(new java.io.InputStreamReader(System.in)).readLine();
    if (!"yes".equals(answer)) throw new Exception("no response");`,
  },
};

/** Installs the language's client if needed, and returns the command that runs its program. Throws `MissingProgramError`. */
export function install(language: Language, directory: string): LaunchCommand {
  const file = join(directory, sources[language].file);
  const env = { ...process.env, NODE_PATH: `${root}node_modules` };
  if (language === 'kafkajs') return { file: process.execPath, args: [file], env };
  if (language === 'python') return { file: installPython(directory), args: [file], env };
  if (spawnSync('javac', ['-version']).status !== 0) throw new MissingProgramError('there is no javac', 'install a JDK');
  installJava();
  return { file: 'java', args: ['-Xmx256M', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-cp', kafkaLibraries(), file], env };
}

/** Writes the program to a file. Its topic and group names include the language, as in `payments-java.retry`. */
export function writeProgram(language: Language, directory: string, bootstrap: readonly string[]): void {
  const { block, file, paid, bank } = sources[language];
  const blocks = pages.filter(({ path }) => path === 'docs/build/retries.md').flatMap(blocksOf);
  const shown = blocks.find((one) => one.language === block)?.text ?? '';
  if (!shown.includes(paid) || !shown.includes('localhost:9092'))
    throw new Error(`docs/build/retries.md has no ${file} as expected`);
  const text = shown
    .replaceAll('localhost:9092', bootstrap.join(language === 'kafkajs' ? "', '" : ','))
    .replaceAll(/(?<=['"])(payments|billing)/g, `$1-${language}`)
    .replace(paid, bank);
  writeFileSync(join(directory, file), text);
}

/**
 * Sets up a virtual environment and returns its interpreter. CLIENTS_VENV and CLIENTS_PYTHON work as in
 * test/clients/python/run.sh.
 */
export function installPython(
  directory: string,
  { requirement, module } = { requirement: 'confluent-kafka', module: 'confluent_kafka' },
): string {
  const venv = process.env['CLIENTS_VENV'] ?? join(directory, 'venv');
  const python = join(venv, 'bin', 'python');
  if (!existsSync(python)) expectSuccess(process.env['CLIENTS_PYTHON'] ?? 'python3', ['-m', 'venv', venv]);
  if (spawnSync(python, ['-c', `import ${module}`]).status !== 0) {
    expectSuccess(python, ['-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', '--retries=1', requirement]);
  }
  return python;
}

function expectSuccess(file: string, args: readonly string[]): void {
  const { status, error, stderr } = spawnSync(file, args, { encoding: 'utf8' });
  if (status === 0) return;
  const why = error?.message ?? stderr.trim().split('\n').at(-1);
  throw new MissingProgramError(`${file} ${args.join(' ')}: ${why}`, 'install Python 3 with venv and pip');
}
