/**
 * Types of the client compatibility matrix. A client has versions. Installing a version yields a driver command, which tests
 * features and prints an outcome for each.
 */

export interface Feature {
  /** The identifier used by drivers and by `--features`. */
  readonly name: string;
  /** The name shown in docs/start/clients.md. */
  readonly title: string;
  /** Describes how to test the feature, so that all drivers do it in the same way. */
  readonly meaning: string;
}

export interface Client {
  /** The identifier used by `--only`. */
  readonly name: string;
  /** The name shown in docs/start/clients.md. */
  readonly title: string;
  /** The tested versions, oldest first. */
  readonly versions: readonly Version[];
  readonly features: readonly Feature[];
  /** Downloads and builds a version unless it is cached. Throws a MissingProgramError if this machine cannot. */
  readonly install: (version: string) => Promise<Command>;
  /** How long a driver may run without printing a line before it is killed. */
  readonly silenceTimeoutMs?: number;
}

export interface Version {
  readonly version: string;
  /** The year in which the release series began. For example, 2018 for 2.1.1, which was released in 2019. */
  readonly year: number;
  /** Whether this version is in the subset that CI runs. */
  readonly isInSlice?: boolean;
  /** Features to skip because of bugs or gaps in the client itself, with the reason for each. */
  readonly lacks?: Readonly<Record<string, string>>;
}

/** The command that runs a driver. The bootstrap servers, a name prefix and the features are appended as arguments. */
export interface Command {
  readonly file: string;
  readonly args: readonly string[];
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** The runtime that the driver uses, such as `Java 17` or `Python 3.7`. */
  readonly runtime: string;
}

/** The result of testing a feature. `absent` means that this client version does not have the feature. */
export type Outcome = 'works' | { readonly absent: string } | { readonly fails: string };

/** The `lacks` reason for a feature that also fails against Apache Kafka. */
export const failsWithKafkaToo = 'fails in the same way with Apache Kafka';

export function isFailure(outcome: Outcome): outcome is { readonly fails: string } {
  return outcome !== 'works' && 'fails' in outcome;
}

/** The latest results for one version of one client. */
export interface Row {
  readonly client: string;
  readonly version: string;
  readonly runtime: string;
  /** The release of Jackdaw that was tested. A build between two releases counts as the later one. */
  readonly release: string;
  readonly features: Readonly<Record<string, Outcome>>;
}
