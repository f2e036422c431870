/** Builds the command line of `jackdaw server start`. */
import { fileURLToPath } from 'node:url';

export const jackdawBin = fileURLToPath(new URL('../../../cli/bin/jackdaw.js', import.meta.url));

export interface LaunchCommand {
  readonly file: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
}

export interface BrokerCommandOptions {
  /** Arguments of `server start`, such as `-c FILE`. */
  readonly args?: readonly string[];
  /** Broker configs as "key=value". */
  readonly settings?: readonly string[];
  /** The whole environment. Defaults to that of this process. */
  readonly env?: LaunchCommand['env'];
  /** Replaces {@link jackdawBin}, for example with that of another release. */
  readonly program?: string;
  readonly nodeFlags?: readonly string[] | undefined;
  /** A command that prepares the process, and then replaces itself with its remaining arguments. */
  readonly prefix?: readonly string[] | undefined;
  /** Allocations beyond this size fail (`ulimit -d`). */
  readonly maxMemoryBytes?: number | undefined;
  /** The limit on open files (`ulimit -n`). */
  readonly maxDescriptors?: number | undefined;
}

export function brokerCommand(options: BrokerCommandOptions): LaunchCommand {
  const { settings = [], env = process.env, program = jackdawBin, maxMemoryBytes, maxDescriptors } = options;
  const limits = [
    ...(maxMemoryBytes === undefined ? [] : ['ulimit -c 0', `ulimit -d ${maxMemoryBytes / 1024}`]),
    ...(maxDescriptors === undefined ? [] : [`ulimit -n ${maxDescriptors}`]),
  ];
  const [file = '', ...args] = [
    ...(options.prefix ?? []),
    // The shell replaces itself with the broker, so the process id stays the same.
    ...(limits.length === 0 ? [] : ['sh', '-c', `${limits.join(' && ')} && exec "$@"`, 'sh']),
    process.execPath,
    ...(options.nodeFlags ?? []),
    program,
    'server',
    'start',
    ...(options.args ?? []),
    ...settings.flatMap((setting) => ['--set', setting]),
  ];
  return { file, args, env };
}

/** Returns this process's environment without the variables whose names match. */
export function environmentWithout(names: RegExp): LaunchCommand['env'] {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !names.test(name)));
}
