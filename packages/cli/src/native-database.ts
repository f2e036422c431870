/**
 * Checks that this system has a compatible build of LevelDB, in which a broker stores its metadata.
 *
 * The ARM builds require glibc. On Alpine, which uses musl, such a build would still load but its locks would not work.
 */
import { CommandError } from './failure.ts';

export interface System {
  readonly platform: string;
  readonly arch: string;
  /** The glibc version, or undefined with a different C library. */
  readonly glibc: string | undefined;
}

export function expectNativeDatabase(system: System = thisSystem()): void {
  const { platform, arch, glibc } = system;
  // Only ARM Linux without glibc is rejected here. x64 has builds for both C libraries, and on other unsupported systems LevelDB
  // fails to load with its own error.
  if (platform !== 'linux' || !['arm', 'arm64'].includes(arch) || glibc !== undefined) return;
  throw new CommandError('UNSUPPORTED_SYSTEM', `brokers require glibc on ${arch}, but this system uses musl`, {
    hint: 'use a system or an image with glibc, such as node:26-bookworm-slim; client commands still work here',
  });
}

function thisSystem(): System {
  const { platform, arch } = process;
  const isAsked = platform === 'linux' && arch.startsWith('arm');
  return { platform, arch, glibc: isAsked ? glibcVersion() : undefined };
}

function glibcVersion(): string | undefined {
  // Exclude network details from Node's diagnostic report, or it would resolve the host name of every connected peer.
  if (process.report !== undefined) Object.assign(process.report, { excludeNetwork: true });
  const report: unknown = process.report?.getReport();
  const header: unknown = typeof report === 'object' && report !== null ? Reflect.get(report, 'header') : undefined;
  const version: unknown = typeof header === 'object' && header !== null ? Reflect.get(header, 'glibcVersionRuntime') : undefined;
  return typeof version === 'string' ? version : undefined;
}
