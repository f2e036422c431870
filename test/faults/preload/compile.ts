/**
 * Compiles the C libraries that intercept a broker's system calls through LD_PRELOAD.
 */
import { spawnSync } from 'node:child_process';
import { basename, join } from 'node:path';
import type { LaunchCommand } from '@jackdaw/harness';

const standard = '-std=c23';

/** Returns the reason why preload libraries cannot be built on this machine, or undefined if they can. */
export function whyNoLibraries(): string | undefined {
  const isHere = process.platform === 'linux' && compiler() !== undefined;
  return isHere ? undefined : 'this needs Linux and a compiler for C23 (cc, gcc or clang), such as GCC 16';
}

/** Compiles a library into the directory and returns its path. Throws if compilation fails. */
export function compileLibrary(source: string, directory: string): string {
  const library = join(directory, `${basename(source, '.c')}.so`);
  const args = [standard, '-shared', '-fPIC', '-O2', '-o', library, source];
  const built = spawnSync(compiler() ?? 'cc', args, { encoding: 'utf8' });
  if (built.status !== 0) throw new Error(`compiling ${source}: ${built.stderr}`);
  return library;
}

/** Returns the command with the library prepended to its LD_PRELOAD. */
export function withLibrary(command: LaunchCommand, library: string, env: Readonly<Record<string, string>>): LaunchCommand {
  const others = command.env['LD_PRELOAD'];
  return {
    ...command,
    env: {
      ...command.env,
      ...env,
      LD_PRELOAD: others === undefined ? library : `${library}:${others}`,
      // I/O through io_uring would bypass libc, and therefore the library.
      UV_USE_IO_URING: '0',
    },
  };
}

function compiler(): string | undefined {
  return ['cc', 'gcc', 'clang'].find((name) => spawnSync(name, [standard, '-E', '-x', 'c', '/dev/null']).status === 0);
}
