/** Checks the options of `Queue.declare`, and warns about those that it has not applied. */
import { parseQueueOptions, toCount, type QueueOptions } from '@jackdaw/client';
import { int32Max } from '@jackdaw/protocol';
import type { DeclareOptions, QueueDifference } from './api.ts';

const remedies = {
  unsafe: 'A declaration does not make this change. Declare the current value, or change the queue by hand.',
  'already-applied': 'This revision was already applied. Raise it to change the setting.',
} as const;

export function parseDeclaration(options: DeclareOptions | undefined): QueueOptions & { readonly revision: number } {
  const { revision, ...settings } = options ?? { revision: undefined };
  return { ...parseQueueOptions(settings), revision: toCount(revision, 'revision', int32Max) };
}

/** A superseded declaration is normal during a deployment, and causes no warning. */
export function warnAbout(queue: string, { option, actual, declared, reason }: QueueDifference): void {
  if (reason === 'superseded') return;
  process.emitWarning(`The queue ${queue}: ${option} is ${actual}, not ${declared}. ${remedies[reason]}`, {
    code: 'JACKDAW_DECLARE',
  });
}
