/**
 * The types that define a stand-in for one of Kafka's scripts, such as `kafka-topics.sh`.
 *
 * A script takes the options of Kafka's tool, prints the same standard output and exits with the same code. Errors and notes on
 * standard error are in Jackdaw's own words.
 */
import type { Context } from '../command.ts';
import type { ExitCode } from '../failure.ts';
import type { GlobalArgs } from '../global-args.ts';
import type { ScriptArgs, ScriptOptions } from './script-args.ts';

export type ScriptConnection = Partial<Pick<GlobalArgs, 'bootstrap-server' | 'command-config' | 'command-property' | 'timeout'>>;

export interface KafkaScript {
  /** What follows the script's name in the usage line. */
  readonly usage: string;
  readonly options: ScriptOptions;
  /** Selects the cluster that `context.connect` reaches. */
  readonly connection?: (args: ScriptArgs) => ScriptConnection;
  /** If set, Ctrl-C aborts the context's signal. Other scripts exit immediately. */
  readonly hasGracefulShutdown?: true;
  /** A thrown error is printed to standard error, and the script exits with 1. */
  readonly run: (args: ScriptArgs, context: Context) => Promise<ExitCode | void>;
}
