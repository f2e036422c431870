/**
 * The Jackdaw configurations under benchmark: the default, which fsyncs every record before acknowledging it, and page-cache
 * mode, which matches Kafka's default.
 */
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brokerCommand } from '@jackdaw/harness';
import { probeFile } from '../measure/probe-link.ts';
import { BenchError } from '../run/bench-error.ts';
import { nodeSettings, type Side } from './side.ts';

export const ownCheckout = fileURLToPath(new URL('../../../', import.meta.url));
const binaries = new URL('../../../packages/cli/bin/', import.meta.url);
export const jackdawProgram = fileURLToPath(new URL('jackdaw.js', binaries));
/** The unbundled entry point, which lets a profile attribute time to packages. */
const profiledProgram = fileURLToPath(new URL('modules.js', binaries));

/** The environment that the container image and `jackdaw dev up` set. */
const shippedEnvironment = { MALLOC_ARENA_MAX: '1' };

export const jackdaw: Side = {
  ...jackdawSide('fsync'),
  id: 'jackdaw',
  title: 'Jackdaw, fsync',
  syncs:
    'every record by every in-sync replica before it is acknowledged (one fdatasync for all that waits), ' +
    'and the metadata log at every commit',
};

export const jackdawPageCache: Side = {
  ...jackdawSide('page-cache'),
  id: 'page-cache',
  title: 'Jackdaw, page cache',
  syncs: 'records when a segment is sealed, after they are acknowledged; the metadata log at every commit',
};

/**
 * Uses another Jackdaw as the baseline. `directory` is a built checkout, or null for this one. `overrides` are broker settings
 * as "key=value", which take precedence over all others.
 */
export function jackdawBaseline(directory: string | null, overrides: readonly string[]): Side {
  const program = directory === null ? jackdawProgram : programOf(directory);
  const checkout = directory === null ? 'this checkout' : basename(directory);
  const isPageCache = overrides.includes('jackdaw.durability=page-cache');
  return {
    ...jackdawSide('fsync', program, overrides),
    id: 'release',
    title: [checkout, ...overrides].join(', '),
    isPeer: true,
    syncs: (isPageCache ? jackdawPageCache : jackdaw).syncs,
    install() {
      if (existsSync(program)) return Promise.resolve();
      return Promise.reject(new BenchError(`there is no ${program}`, 'clone the release, then npm ci and npm run build there'));
    },
  };
}

/** Returns the path of a checkout's `jackdaw` command. */
export function programOf(checkout: string): string {
  return join(checkout, 'packages/cli/bin/jackdaw.js');
}

function jackdawSide(
  durability: string,
  program = jackdawProgram,
  overrides: readonly string[] = [],
): Omit<Side, 'id' | 'title' | 'syncs'> {
  return {
    isPeer: false,
    startTimeoutMs: 60_000,
    install: () => Promise.resolve(),
    format: () => Promise.resolve(),
    command(node, plan) {
      const settings = [...nodeSettings(node, plan), `admin.port=${node.adminPort ?? -1}`, `jackdaw.durability=${durability}`];
      const isOwn = program === jackdawProgram;
      const { file, args } = brokerCommand({
        program: plan.isProfiled && isOwn ? profiledProgram : program,
        nodeFlags: plan.hasProbe ? ['--import', probeFile] : [],
        settings: [...settings, ...overrides],
      });
      return { file, args, environment: shippedEnvironment, hasProbe: plan.hasProbe };
    },
  };
}
