/**
 * The types that define a command and its execution context.
 *
 * `manifest.ts` lists every command with a one-line description, and a command's module is imported only when that command
 * runs. Each command declares its options with yargs and receives them typed.
 */
import type { Argv } from 'yargs';
import type { Cluster } from '@jackdaw/client';
import type { ExitCode } from './failure.ts';
import type { GlobalArgs } from './global-args.ts';
import type { Output } from './output/output.ts';

export interface ConnectOptions {
  /** Loads the compression codecs, for commands that read or write records. */
  readonly withCodecs?: boolean;
  /** Replaces the CLI's usual client id. */
  readonly clientId?: string;
  /** Also connects to a Jackdaw cluster below `jackdaw.version` 7, for the commands that its upgrade needs. */
  readonly acceptsOldCluster?: boolean;
}

/** The environment in which a command runs. */
export interface Context {
  readonly out: Output;
  readonly globals: GlobalArgs;
  /** The bootstrap servers, from the flag, the environment or the profile, or localhost:9092 by default. */
  readonly bootstrap: string;
  /** The client properties of the profile, `--command-config` and `-X`. */
  readonly properties: ReadonlyMap<string, string>;
  readonly timeoutMs: number;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly stdin: NodeJS.ReadStream;
  /** Aborted by the first Ctrl-C, SIGTERM or SIGHUP, for commands that the manifest marks for graceful shutdown. */
  readonly signal: AbortSignal;
  /** Aborted when standard output is closed by its reader (`| head`) or a write to it fails. */
  readonly outputClosed: AbortSignal;
  /** Connects to the cluster. `main` closes the connection after the command finishes. */
  connect(options?: ConnectOptions): Promise<Cluster>;
}

export interface Command {
  readonly build: (yargs: Argv<GlobalArgs>) => Argv<GlobalArgs>;
  readonly run: (args: GlobalArgs, context: Context) => Promise<ExitCode | void>;
}

interface TypedCommand<Args extends GlobalArgs> {
  readonly build: (yargs: Argv<GlobalArgs>) => Argv<Args>;
  readonly run: (args: Args, context: Context) => Promise<ExitCode | void>;
}

/** Defines a command whose `run` arguments are typed by the options that `build` declares. */
export function defineCommand<Args extends GlobalArgs>(command: TypedCommand<Args>): Command {
  return {
    build: (yargs) => command.build(yargs),
    run: (args, context) => command.run(args as Args, context),
  };
}

/** A manifest entry for a top-level command (`produce`) or a subcommand of a group (`topic create`). */
export interface CommandEntry {
  /** The command name and its positional arguments in yargs syntax, such as `create <topics..>`. */
  readonly usage: string;
  readonly aliases?: readonly string[];
  readonly describe: string;
  readonly load: () => Promise<{ readonly command: Command }>;
  /** If set, Ctrl-C aborts the context's signal so that the command can shut down gracefully. Other commands exit immediately. */
  readonly hasGracefulShutdown?: true;
  /** If set, the command deletes something, so it is never suggested as the correction of a typo. */
  readonly isDestructive?: true;
}

export interface CommandGroup {
  readonly name: string;
  readonly aliases?: readonly string[];
  readonly describe: string;
  readonly commands: readonly CommandEntry[];
}
