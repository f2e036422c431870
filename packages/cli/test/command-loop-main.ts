/**
 * Runs one CLI command after another for `warm-jackdaw.ts`. The arguments are the marker that ends a command's output on both
 * streams, and the path of `jackdaw.js`. The marker is followed by the exit code and a newline.
 */
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { PassThrough } from 'node:stream';
import type * as Cli from '../src/main.ts';

export interface CommandRequest {
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly cwd: string;
}

const [endMarker = '', jackdawBin = ''] = process.argv.slice(2);
const launcher = createRequire(jackdawBin)('./bundle.js') as {
  loadCli(argv: readonly string[]): Promise<typeof Cli>;
  /** Missing in the last release, which the compatibility test also runs. */
  needsBroker?(word: string): boolean;
};
/** The loaded bundles, by whether they have the broker. */
const bundles = new Map<boolean, Promise<typeof Cli>>();

async function run({ args, env, cwd }: CommandRequest): Promise<void> {
  const { main } = await bundles.getOrInsertComputed(
    args.some((word) => launcher.needsBroker?.(word) === true),
    () => launcher.loadCli(args),
  );
  process.argv = [process.execPath, jackdawBin, ...args];
  process.env = env;
  process.chdir(cwd);
  Object.defineProperty(process, 'stdin', { configurable: true, value: new PassThrough().end() });
  // As in its own process, a command has ended only when it has left no socket or timer that keeps the event loop alive.
  process.channel?.unref();
  const code = await main(args);
  await once(process, 'beforeExit');
  process.channel?.ref();
  for (const stream of [process.stdout, process.stderr]) stream.write(`${endMarker}${code}\n`);
}

process.on('message', (request: CommandRequest) => void run(request));
