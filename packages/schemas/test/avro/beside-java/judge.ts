/**
 * Runs Java's Avro as the reference implementation (Judge.java). Maven downloads it once, into the cache that also holds
 * Kafka's jars.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const avroVersion = '1.12.2';
const fetchTimeoutMs = 300_000;
const judgeTimeoutMs = 600_000;
const maxOutputBytes = 2 ** 30;
const sources = fileURLToPath(new URL('../../../../test/avro/beside-java/', import.meta.url));

/** Downloads Avro if needed. Returns the reason why the Java reference is unavailable, or null if it is ready. */
export function missingJudge(): string | null {
  if (spawnSync('javac', ['-version']).status !== 0) return 'there is no Java development kit';
  const directory = jarDirectory();
  if (existsSync(directory)) return null;
  mkdirSync(dirname(directory), { recursive: true });
  // Download into a temporary directory, so that an interrupted download does not look complete.
  const partial = mkdtempSync(`${directory}-`);
  const goal = ['dependency:copy-dependencies', `-Davro=${avroVersion}`, `-DoutputDirectory=${partial}`];
  const { status } = spawnSync('mvn', ['-q', '-B', '-f', join(sources, 'pom.xml'), ...goal], { timeout: fetchTimeoutMs });
  if (status === 0) renameSync(partial, directory);
  else rmSync(partial, { recursive: true, force: true });
  return status === 0 ? null : `Maven cannot fetch Avro ${avroVersion}`;
}

/** Sends input lines to a Java program that uses Avro, and returns its output lines. */
export function askJudge(lines: readonly string[], program = join(sources, 'Judge.java')): string[] {
  const args = ['-Xmx512M', '-Xss4M', '-cp', join(jarDirectory(), '*'), program];
  const { status, stdout, stderr } = spawnSync('java', args, {
    input: `${lines.join('\n')}\n`,
    encoding: 'utf8',
    timeout: judgeTimeoutMs,
    maxBuffer: maxOutputBytes,
  });
  if (status !== 0) throw new Error(`${program} has failed: ${stderr}`);
  return stdout.split('\n').slice(0, -1);
}

function jarDirectory(): string {
  return join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'jackdaw', `avro-${avroVersion}`);
}
