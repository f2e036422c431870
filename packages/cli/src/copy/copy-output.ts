/** Prints the progress and the errors of `topic copy`. */
import type { CopyError, CopyEvents } from '@jackdaw/client';
import { CommandError, exitCodes } from '../failure.ts';
import type { Output } from '../output/output.ts';

const progressIntervalMs = 5_000;

export function copyEvents(out: Output, target: string): CopyEvents {
  let reportedMs = -Infinity;
  return {
    onCreated: ({ partitions, configs, leftOut }) => {
      const pairs = [...configs].map(([name, value]) => `${name}=${value}`).join(', ');
      out.note(`created topic ${target} with ${partitions} partition(s)${pairs === '' ? '' : ` and ${pairs}`}`);
      for (const { name, value, reason } of leftOut) out.note(`left out ${name}=${value}: ${reason}`);
    },
    onContinued: (startedMs) => out.note(`continuing the copy that started at ${new Date(startedMs).toISOString()}`),
    onProgress: ({ records, doneOffsets, totalOffsets }) => {
      if (doneOffsets === totalOffsets || performance.now() - reportedMs < progressIntervalMs) return;
      reportedMs = performance.now();
      out.note(`${Math.floor((100 * doneOffsets) / totalOffsets)}% done, ${records} record(s) copied`);
    },
    onWarning: (text) => out.warn(text),
  };
}

const hints: Readonly<Record<CopyError['code'], string | null>> = {
  SAME_TOPIC: 'choose another name, or name another cluster with --target-bootstrap-server',
  MISSING_ACLS: 'ask an administrator for them; nothing was changed',
  TARGET_NOT_EMPTY: 'to continue a copy, repeat its filters exactly; to add to the existing records, pass --append',
  TARGET_DELIVERS: 'copy to an ordinary topic',
  TOO_FEW_PARTITIONS: 'add partitions to the target, or copy to a new topic',
  TARGET_CONFIG: null,
  KEYS_MISPLACED:
    'for a copy that nothing else writes to, pass --config cleanup.policy=delete. Otherwise pipe `consume --latest` into ' +
    '`produce --key-schema`, which partitions the keys anew, or move the topic and its schema ids with a mirror',
  TOPIC_REPLACED: null,
  TAKEN_OVER: null,
};

export function explainCopyError(error: CopyError, target: string): CommandError {
  const { code, message, neededConfig } = error;
  const hint =
    neededConfig === undefined
      ? hints[code]
      : `set ${neededConfig} on ${target}, or pass --config ${neededConfig} if it does not exist yet, and run the copy again`;
  const exitCode = code === 'SAME_TOPIC' ? exitCodes.usage : exitCodes.failed;
  return new CommandError(code, message, { exitCode, cause: error, ...(hint !== null && { hint }) });
}
