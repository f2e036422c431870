/**
 * Runs Jackdaw brokers with `jackdaw server start`, configured on the command line.
 */
import { brokerCommand, jackdawBin } from '@jackdaw/harness';
import { cleanEnvironment, nodeSettings, type Side } from './side.ts';

export const jackdaw: Side = jackdawSide(jackdawBin);

/** `program` is the `jackdaw` command of this checkout or of another one. */
export function jackdawSide(program: string): Side {
  return {
    name: 'jackdaw',
    startTimeoutMs: 60_000,
    whyNot: () => undefined,
    prepare: () => {},
    command: (plan) => brokerCommand({ program, settings: [...nodeSettings(plan), 'admin.port=-1'], env: cleanEnvironment() }),
  };
}
