/**
 * Installs one version of a client and runs its driver until every feature has an outcome.
 *
 * If a driver hangs or crashes, only its current feature fails. It is restarted for the remaining features.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Client, Command, Feature, Outcome, Row } from './client.ts';
import { currentRelease } from './results.ts';
import { runProgram, type Ended } from './run-program.ts';

const defaultSilenceTimeoutMs = 100_000;

export interface Trial {
  readonly client: Client;
  readonly version: string;
  readonly bootstrapServers: string;
  /** The environment variables with the driver's credentials, if the cluster needs any (see secured.ts). */
  readonly env: Readonly<Record<string, string>>;
  readonly features: readonly Feature[];
}

/** Tests one client version. Rejects with a MissingProgramError if it cannot be installed on this machine. */
export async function tryClient(trial: Trial): Promise<Row> {
  const { client, version, features } = trial;
  const command = await client.install(version);
  const lacks = client.versions.find((one) => one.version === version)?.lacks ?? {};
  const found = new Map<string, Outcome>(Object.entries(lacks).map(([name, why]) => [name, { absent: why }]));
  const isLeft = ({ name }: Feature): boolean => !found.has(name);
  for (let left = features.filter(isLeft); left.length > 0; left = features.filter(isLeft)) {
    const ended = await runDriver(trial, command, { left, found });
    const stuck = left.find(isLeft);
    if (stuck !== undefined) found.set(stuck.name, { fails: reasonOf(ended) });
  }
  return {
    client: client.name,
    version,
    runtime: command.runtime,
    release: currentRelease,
    features: Object.fromEntries(features.map(({ name }) => [name, found.get(name) ?? 'works'])),
  };
}

async function runDriver(
  { client, bootstrapServers, env: login }: Trial,
  { file, args, cwd, env }: Command,
  { left, found }: { left: readonly Feature[]; found: Map<string, Outcome> },
): Promise<Ended> {
  const prefix = `matrix-${Date.now().toString(36)}${Math.random().toString(36).slice(2, 6)}`;
  const names = left.map(({ name }) => name);
  // Use a private temporary directory, because a killed driver leaves unpacked libraries and other files behind.
  const tempDirectory = mkdtempSync(join(tmpdir(), 'jackdaw-client-'));
  try {
    return await runProgram(file, [...args, bootstrapServers, prefix, ...names], {
      cwd,
      env: { ...env, ...login, TMPDIR: tempDirectory, JAVA_TOOL_OPTIONS: `-Djava.io.tmpdir=${tempDirectory}` },
      silenceMs: client.silenceTimeoutMs ?? defaultSilenceTimeoutMs,
      onLine: (line) => {
        const reported = reportOf(line);
        if (reported !== null && names.includes(reported.feature)) found.set(reported.feature, reported.outcome);
      },
    });
  } finally {
    rmSync(tempDirectory, { recursive: true, force: true, maxRetries: 3 });
  }
}

/** Parses a driver's result line. Returns null for other lines, because clients also log to standard output. */
function reportOf(line: string): { feature: string; outcome: Outcome } | null {
  if (!line.startsWith('{"feature":')) return null;
  try {
    return JSON.parse(line) as { feature: string; outcome: Outcome };
  } catch {
    return null;
  }
}

function reasonOf({ code, isSilent, errors }: Ended): string {
  if (isSilent) return 'nothing happened before the deadline';
  const lines = errors.trim().split('\n');
  const errorLine = lines.findLast((line) => /(error|exception|panic)\b.*:/i.test(line)) ?? lines.at(-1) ?? '';
  return `the client's process ended with ${code ?? 'a signal'}: ${errorLine.trim()}`;
}
