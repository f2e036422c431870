// The Backup page: the age of the newest restore point, the backup's problems, and the list of points.
import type { Backup as BackupData } from '../../src/contract.ts';
import { bytes, count, duration, exactTime, plural, visibleLine } from '../format.ts';
import { DataScope } from '../parts/data-scope.tsx';
import { Metric } from '../parts/metric.tsx';
import { RestorePoints } from '../parts/restore-points.tsx';
import { Skeleton } from '../parts/table.tsx';
import { Empty, Problem } from '../parts/texts.tsx';
import { useApi } from '../state/query.ts';

const refreshMs = 2000;

export function Backup() {
  const { data } = useApi<BackupData>(['backup'], { everyMs: refreshMs });
  return (
    <>
      <header class="head">
        <h1>Backup</h1>
      </header>
      {data === null && <Skeleton />}
      {data?.isEnabled === false && data.problems.length === 0 && (
        <Empty>Backup is off. Set jackdaw.backup.enable=true on every broker to enable it.</Empty>
      )}
      {data?.isEnabled === true && <BackupFigures backup={data} />}
      {data?.problems.map((problem) => (
        <Problem key={problem} text={visibleLine(problem)} />
      ))}
      {data?.isEnabled === true && data.store !== null && data.backupId !== null && (
        <DataScope>
          <RestorePoints store={data.store} backupId={data.backupId} newestPoint={data.newestPoint?.point ?? null} />
        </DataScope>
      )}
    </>
  );
}

function BackupFigures({ backup }: { backup: BackupData }) {
  const { newestPoint: point, pendingPartitions: pending } = backup;
  return (
    <>
      <dl class="figures">
        <Metric
          title="Age of the newest point"
          value={point === null ? 'unknown' : duration(point.ageMs)}
          note={point === null ? 'no point is known yet' : `point ${count(point.point)}, ${exactTime(point.timeMs)}`}
        />
        <Metric
          title="Records"
          value={point === null ? 'unknown' : bytes(point.sizeBytes)}
          note={pending !== null && pending > 0 ? `uploading ${plural(pending, 'partition')}` : 'in the newest point'}
        />
        <Metric title="Window" value={duration(backup.retentionMs)} note={`a point every ${duration(backup.intervalMs)}`} />
        <Metric
          title="Leader"
          value={`Broker ${backup.leaderId}`}
          note={backup.backupId === null ? '' : `backup ${backup.backupId}`}
        />
      </dl>
      {backup.store !== null && <p>Store: {visibleLine(backup.store)}</p>}
    </>
  );
}
