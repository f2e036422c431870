/** Keeps a restore from using the newest point by default if that point is from after the loss that the user wants to undo. */
import type { EarlierLoss, OpenPoint } from '@jackdaw/broker';
import { fromBroker } from '../../broker-package.ts';
import { CommandError } from '../../failure.ts';
import type { Output } from '../../output/output.ts';

/** The search says what it is doing once it has taken this long. */
const noticeAfterMs = 3_000;

/** Throws if an earlier point has records of these topics that the newest point has lost. */
export async function expectNoEarlierLoss(out: Output, newest: OpenPoint, topics: readonly string[]): Promise<void> {
  const loss = await findLoss(out, newest, topics);
  if (loss === null) return;
  const { sequence, timeMs } = loss.point;
  const earlier = `point ${sequence} (${new Date(timeMs).toISOString()})`;
  const hint = `restore it with --point ${sequence}`;
  if (!newest.image.topicIdsByName.has(loss.topic)) {
    throw new CommandError('NOT_IN_BACKUP', `topic ${loss.topic} is not in the newest point, and was last in ${earlier}`, {
      hint,
    });
  }
  throw new CommandError('EARLIER_POINT', `${lossText(loss, earlier)}. Nothing was restored`, {
    hint: `pass --point ${sequence} for the records from before that, or --point ${newest.header.sequence} for the newest point`,
  });
}

function lossText(loss: EarlierLoss, earlier: string): string {
  switch (loss.kind) {
    case 'deleted':
      return `topic ${loss.topic} was deleted after ${earlier}, and the newest point has a new topic of that name`;
    case 'emptied':
      return `topic ${loss.topic} is empty in the newest point, and last had records in ${earlier}`;
    case 'truncated': {
      const fall = `its end offset fell from ${loss.endOffset} to ${loss.laterEndOffset}`;
      return `${loss.topic}-${loss.partition} lost records after ${earlier}: ${fall}`;
    }
  }
}

async function findLoss(out: Output, newest: OpenPoint, topics: readonly string[]): Promise<EarlierLoss | null> {
  const [findEarlierLoss, BackupError] = [await fromBroker('findEarlierLoss'), await fromBroker('BackupError')];
  let noticeAtMs = performance.now() + noticeAfterMs;
  const onProgress = (remainingPoints: number): void => {
    if (performance.now() < noticeAtMs) return;
    noticeAtMs = Infinity;
    out.note(`checking ${remainingPoints} earlier point(s) for lost records; --at and --point skip this check`);
  };
  try {
    const onDamaged = ({ message }: Error): void => out.warn(`${message}, and is ignored`);
    return await findEarlierLoss(newest, new Set(topics), { onDamaged, onProgress });
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    throw new CommandError('EARLIER_POINT', `cannot check the earlier points for lost records: ${error.message}`, {
      hint: `choose a point with --at or --point. The newest is ${newest.header.sequence}`,
      cause: error,
    });
  }
}
