// A backup's restore points, each with the command that restores it.
import { useEffect } from 'preact/hooks';
import type { RestorePoint, RestorePoints as RestorePointsData } from '../../src/contract.ts';
import { bytes, count, exactTime } from '../format.ts';
import { clusterCommand, localCommand, quoted } from '../state/command.ts';
import { useApi } from '../state/query.ts';
import { changeQuery, route } from '../state/route.ts';
import { session } from '../state/session.ts';
import { QueryField, QueryTime, timeOf } from './query-fields.tsx';
import { Table, type Column } from './table.tsx';
import { Badge, Command } from './texts.tsx';

interface PointsProps {
  readonly store: string;
  readonly backupId: string;
  readonly newestPoint: number | null;
}

export function RestorePoints({ store, backupId, newestPoint }: PointsProps) {
  const { query } = route.value;
  const time = timeOf(query.get('until'));
  const topic = query.get('topic')?.trim() ?? '';
  const devOptions = session.value?.devOptions ?? null;
  const before = query.get('before') ?? null;
  // The time input has a resolution of one second. Add 999 ms to include every restore point within the chosen second.
  const at = before === null && Number.isFinite(time) ? time + 999 : null;
  const { data, reload } = useApi<RestorePointsData>(['backup', 'points'], {
    query: { at, before, topic },
    everyMs: null,
    // The previous rows say nothing about another topic.
    keepsPrevious: topic === '',
  });
  // Reload for a new restore point only while the list is empty. If rows shifted under the pointer, the user could copy the
  // restore command of the wrong point.
  const hasRows = (data?.points.length ?? 0) > 0;
  useEffect(() => {
    if (!hasRows && newestPoint !== null) reload();
  }, [newestPoint]);
  function commandOf(point: number): string {
    const restore = `restore --from ${quoted(store)} --backup ${quoted(backupId)} --point ${point}`;
    if (topic === '') return localCommand(`${restore} -c server.properties`);
    const names = `${quoted(`--topic=${topic}`)} ${quoted(`--as=${topic}-restored`)}`;
    // A development cluster has no config file. The CLI finds its key by itself.
    return clusterCommand(
      devOptions === null ? `${restore} -c server.properties ${names}` : `${restore} ${names} ${devOptions}`.trimEnd(),
    );
  }
  const keySource = devOptions === null ? 'server.properties, which stands for a broker’s config' : 'the cluster’s directory';
  function showNewest(): void {
    changeQuery({ until: null, before: null });
    reload();
  }
  const commandColumn: Column<RestorePoint> = {
    id: 'command',
    title: 'Restore command',
    cell: ({ point, contents }) => {
      if (contents === null) return 'This point cannot be restored.';
      return topic !== '' && contents.hasTopic === false ? (
        'This point does not have the topic.'
      ) : (
        <Command text={commandOf(point)} />
      );
    },
  };
  return (
    <section class="restore-points" aria-label="Restore points">
      <h2>Restore points</h2>
      <div class="pair">
        <QueryTime label="Up to" name="until" alsoSets={{ before: null }} />
        <QueryField label="Restore only this topic" name="topic" type="text" placeholder="The whole cluster" />
      </div>
      <p class="quiet">
        {topic === ''
          ? 'Run the same command on each stopped, empty node of a new cluster. server.properties is that node’s config, ' +
            'and needs the encryption key. ' +
            'Add --broker-ids unless its voters are exactly the present brokers.'
          : `The command creates a new topic in this cluster. It reads the encryption key from ${keySource}.`}{' '}
        Add --dry-run to see what it would restore.
      </p>
      <Table
        label="Restore points"
        columns={[...pointColumns, commandColumn]}
        rows={data?.points ?? null}
        keyOf={({ point }) => point}
        empty={at === null ? 'There are no restore points.' : 'There is no restore point up to this time.'}
      />
      <nav class="paging" aria-label="Pages">
        <button type="button" disabled={hasRows && data?.points[0]?.point === newestPoint} onClick={showNewest}>
          Newest
        </button>
        <button
          type="button"
          disabled={(data?.next ?? null) === null}
          onClick={() => changeQuery({ before: data?.next ?? null })}
        >
          Older
        </button>
      </nav>
    </section>
  );
}

const pointColumns: readonly Column<RestorePoint>[] = [
  { id: 'point', title: 'Point', cell: ({ point }) => point },
  {
    id: 'time',
    title: 'Time',
    cell: ({ contents }) =>
      contents === null ? <Badge tone="bad">corrupt</Badge> : <span class="unbroken">{exactTime(contents.timeMs)}</span>,
  },
  { id: 'topics', title: 'Topics', isNumber: true, isMinor: true, cell: ({ contents }) => contents && count(contents.topics) },
  { id: 'size', title: 'Size', isNumber: true, cell: ({ contents }) => contents && bytes(contents.sizeBytes) },
];
