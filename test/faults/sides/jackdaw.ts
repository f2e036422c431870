/**
 * Runs Jackdaw brokers with `jackdaw server start`, configured on the command line.
 */
import { brokerCommand } from '@jackdaw/harness';
import { cleanEnvironment, nodeSettings, type Side } from './side.ts';

export const jackdaw: Side = {
  name: 'jackdaw',
  startTimeoutMs: 60_000,
  whyNot: () => undefined,
  prepare: () => {},
  command: (plan) => brokerCommand({ settings: [...nodeSettings(plan), 'admin.port=-1'], env: cleanEnvironment() }),
};
