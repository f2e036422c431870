/**
 * Checks whether a majority of a development cluster's voters is running. Without one, no broker serves clients and waiting is
 * pointless.
 */
import { CommandError } from '../failure.ts';
import { voterCount } from './broker-process.ts';
import { stateOf } from './process-identity.ts';
import type { DevState } from './state-format.ts';

export interface MissingVoters {
  readonly count: number;
  /** The command that restores the missing voters, in backticks. */
  readonly command: string;
}

/**
 * Returns how many more voters must run. Null if a majority is running, or if the state file cannot tell which brokers are
 * voters.
 */
export function missingVoters(state: Pick<DevState, 'brokers' | 'hasChanged'>): MissingVoters | null {
  if (state.hasChanged === true) return null;
  const voters = state.brokers.slice(0, voterCount(state.brokers.length));
  const away = voters.filter(({ process }) => stateOf(process) !== 'running');
  const count = Math.floor(voters.length / 2) + 1 - (voters.length - away.length);
  if (count <= 0) return null;
  const paused = away.find(({ process }) => stateOf(process) === 'paused');
  const stopped = away.find(({ process }) => stateOf(process) === 'stopped');
  if (stopped === undefined) return { count, command: `\`jackdaw dev resume ${paused?.id}\`` };
  return { count, command: count === 1 ? `\`jackdaw dev start ${stopped.id}\`` : '`jackdaw dev start`' };
}

/** Formats a message such as "one more voter: `jackdaw dev start 2`". */
export function missingText({ count, command }: MissingVoters): string {
  return `${count === 1 ? 'one more voter' : `${count} more voters`}: ${command}`;
}

/** Throws if too few voters are running for the cluster to serve clients. */
export function expectQuorum(state: DevState): void {
  const missing = missingVoters(state);
  if (missing === null) return;
  throw new CommandError('NO_QUORUM', `the cluster is unavailable: it needs ${missing.count} more voter(s)`, {
    hint: `start them with ${missing.command}`,
  });
}
