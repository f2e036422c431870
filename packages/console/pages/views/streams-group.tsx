// The part of a group's page that only streams groups have: the topology, its processors, and the tasks with their members.
import { useState } from 'preact/hooks';
import type { GroupDetail, ProcessorNode, Processors, StreamsDetail } from '../../src/contract.ts';
import { plural, visibleLine } from '../format.ts';
import { Table, type Column } from '../parts/table.tsx';
import { Name } from '../parts/texts.tsx';
import { useApi } from '../state/query.ts';
import { Graph } from '../streams/graph.tsx';
import { byLag, processorGraph, topologyGraph } from '../streams/topology-graphs.ts';
import { Lag } from './topics.tsx';

type Task = StreamsDetail['tasks'][number];

/** The polling interval for a topology's processors. It is long, because they change only when the application is deployed. */
const processorsRefreshMs = 15_000;

export function Topology({ group, streams }: { group: GroupDetail; streams: StreamsDetail }) {
  const { data } = useApi<Processors>(['groups', group.id, 'processors'], { everyMs: processorsRefreshMs });
  const processors = data?.processors ?? null;
  const clientIds = new Map(group.memberList.map(({ id, clientId }) => [id, clientId]));
  const clientOf = (memberId: string): string => clientIds.get(memberId) ?? memberId;
  const nodesById = new Map(processors?.subtopologies.map(({ id, nodes }) => [id, nodes]));
  const graph = topologyGraph(streams, nodesById, ({ activeMemberId }) =>
    activeMemberId === null ? null : { name: threadName(clientOf(activeMemberId), group.id), clientId: clientOf(activeMemberId) },
  );
  return (
    <>
      <h2>Topology</h2>
      {streams.notReadyReason !== null && (
        <p class="problem" role="status">
          The group is not ready. {visibleLine(streams.notReadyReason)}
        </p>
      )}
      <Graph label="Topology" {...graph} />
      {data !== null && processors === null && (
        <p class="note">Processors and output topics appear once a member with Kafka Streams 4.4 or later has described them.</p>
      )}
      {processors?.subtopologies.map(({ id, nodes }) => (
        <ProcessorList key={id} title={`Subtopology ${id}`} nodes={nodes} />
      ))}
      {processors?.globalStores.map(({ nodes }, i) => (
        <ProcessorList key={i} title="Global store" nodes={nodes} />
      ))}
      <h2>Tasks</h2>
      <Table
        label="Tasks"
        columns={taskColumns(clientOf)}
        rows={streams.tasks.toSorted(byLag)}
        keyOf={({ id }) => id}
        empty="The group has no tasks, because its input topics do not exist."
      />
    </>
  );
}

/** Draws the processors only while they are expanded. */
function ProcessorList({ title, nodes }: { title: string; nodes: readonly ProcessorNode[] }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details class="processors" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        {visibleLine(title)}: {plural(nodes.length, 'processor')}
      </summary>
      {isOpen && <Graph label={`Processors of ${visibleLine(title)}`} {...processorGraph(nodes)} />}
    </details>
  );
}

/** Shortens a default client id, which is the application id, a UUID, the thread's name and "consumer". */
function threadName(clientId: string, groupId: string): string {
  const rest = clientId.startsWith(`${groupId}-`) ? clientId.slice(groupId.length + 1) : clientId;
  return rest
    .replace(/^([\da-f]{8})(?:-[\da-f]{4}){3}-[\da-f]{12}/, '$1')
    .replace(/-StreamThread-(\d{1,9})-consumer$/, ' thread $1');
}

function taskColumns(clientOf: (memberId: string) => string): readonly Column<Task>[] {
  return [
    { id: 'task', title: 'Task', cell: ({ id }) => <Name text={id} /> },
    {
      id: 'lag',
      title: 'Lag',
      isNumber: true,
      cell: ({ lag }) => (lag === null ? <span class="text-warn">unknown</span> : <Lag value={lag} />),
    },
    {
      id: 'active',
      title: 'Active',
      cell: ({ activeMemberId: id }) => (id === null ? <span class="quiet">unassigned</span> : <Name text={clientOf(id)} />),
    },
    {
      id: 'standby',
      title: 'Standby',
      isMinor: true,
      cell: ({ standbyMemberIds }) => (
        <span class="quiet long">{visibleLine(standbyMemberIds.map(clientOf).join(', ') || '–')}</span>
      ),
    },
  ];
}
