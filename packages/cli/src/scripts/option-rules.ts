/**
 * Checks which options of an admin script go together.
 */
import type { Context } from '../command.ts';
import { UsageError } from '../failure.ts';
import type { ScriptArgs } from './script-args.ts';

export function expectOneAction<Action extends string>(args: ScriptArgs, actions: readonly Action[]): Action {
  const [action, ...others] = actions.filter((name) => args.has(name));
  if (action !== undefined && others.length === 0) return action;
  throw new UsageError(`exactly one action is required: ${actions.map((name) => `--${name}`).join(', ')}`);
}

/** Throws if the option is given together with one of the others. */
export function expectWithout(args: ScriptArgs, option: string, others: readonly string[], hint?: string): void {
  const other = others.find((name) => args.has(name));
  if (args.has(option) && other !== undefined) throw new UsageError(`--${option} cannot be combined with --${other}`, hint);
}

/** Throws if the option is given without any of the others. */
export function expectWith(args: ScriptArgs, option: string, others: readonly string[]): void {
  if (args.has(option) && !others.some((name) => args.has(name)))
    throw new UsageError(`--${option} requires ${others.map((name) => `--${name}`).join(' or ')}`);
}

/** Kafka's tools ignore arguments that belong to no option, and scripts have come to rely on it: `--cluster kafka-cluster`. */
export function warnOfOperands({ operands }: ScriptArgs, { out }: Context): void {
  if (operands.length > 0) out.warn(`ignoring arguments that belong to no option: ${operands.join(' ')}`);
}
