/**
 * The options that every command accepts, as yargs parses them.
 */

/** The global options, as parsed by yargs. */
export interface GlobalArgs {
  readonly 'bootstrap-server': string | undefined;
  readonly profile: string | undefined;
  readonly 'command-config': string | undefined;
  readonly 'command-property': string[] | undefined;
  readonly output: string | undefined;
  readonly quiet: boolean;
  readonly verbose: boolean;
  readonly color: boolean;
  readonly timeout: string;
  readonly yes: boolean;
}
