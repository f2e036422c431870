// Turns a streams group's subtopologies, tasks and processors into graphs to draw.
import type { ProcessorNode, StreamsDetail } from '../../src/contract.ts';
import { count, plural } from '../format.ts';
import { linkTo } from '../state/route.ts';
import type { Edge } from './graph-layout.ts';
import type { GraphLine, GraphNode } from './graph.tsx';

export interface FlowGraph {
  readonly nodes: readonly GraphNode[];
  readonly edges: readonly Edge[];
}

type Task = StreamsDetail['tasks'][number];

/** A subtopology's box lists this many tasks, those with the most lag first. */
const maxTaskLines = 12;

/**
 * Builds the graph of topics and the subtopologies that connect them. Output topics appear only if `processors` describes them.
 */
export function topologyGraph(
  { subtopologies, tasks }: StreamsDetail,
  processors: ReadonlyMap<string, readonly ProcessorNode[]>,
  ownerOf: (task: Task) => { readonly name: string; readonly clientId: string } | null,
): FlowGraph {
  const tasksOf = new Map(subtopologies.map(({ id }): [string, Task[]] => [id, []]));
  for (const task of tasks) tasksOf.get(task.subtopologyId)?.push(task);
  const repartitionTopics = new Set(subtopologies.flatMap(({ repartitionSourceTopics }) => repartitionSourceTopics));
  const nodes = new Map<string, GraphNode>();
  const edges: Edge[] = [];
  const addTopic = (topic: string): string => {
    const id = `topic ${topic}`;
    const kind = repartitionTopics.has(topic) ? 'internal-topic' : 'topic';
    nodes.set(id, { id, kind, lines: [{ text: topic }], href: linkTo(['topics', topic]) });
    return id;
  };
  const taskLine = (task: Task): GraphLine => {
    const owner = ownerOf(task);
    return {
      text: `${task.id} ${owner?.name ?? 'unassigned'}`,
      figure: task.lag === null ? 'lag unknown' : `lag ${count(task.lag)}`,
      tooltip: `Task ${task.id}: ${owner?.clientId ?? 'unassigned'}`,
      ...(owner === null && { tone: 'warn' }),
    };
  };
  for (const { id, sourceTopics, repartitionSourceTopics, repartitionSinkTopics, changelogTopics } of subtopologies) {
    const nodeId = `subtopology ${id}`;
    const all = tasksOf.get(id) ?? [];
    const listed = all.length <= maxTaskLines ? all : all.toSorted(byLag).slice(0, maxTaskLines - 1);
    const lines: GraphLine[] = [{ text: `Subtopology ${id}`, figure: plural(all.length, 'task') }, ...listed.map(taskLine)];
    if (listed.length < all.length) lines.push({ text: `and ${count(all.length - listed.length)} more`, tone: 'quiet' });
    if (changelogTopics.length > 0) {
      lines.push({ text: plural(changelogTopics.length, 'changelog'), tone: 'quiet', tooltip: changelogTopics.join(', ') });
    }
    for (const topic of [...sourceTopics, ...repartitionSourceTopics]) edges.push([addTopic(topic), nodeId]);
    nodes.set(nodeId, { id: nodeId, kind: 'step', lines });
    const outputs = (processors.get(id) ?? []).flatMap(({ type, topics }) => (type === 'sink' ? topics : []));
    for (const topic of new Set([...repartitionSinkTopics, ...outputs])) edges.push([nodeId, addTopic(topic)]);
  }
  return { nodes: [...nodes.values()], edges };
}

export function byLag(a: Task, b: Task): number {
  return (b.lag ?? Number.MAX_VALUE) - (a.lag ?? Number.MAX_VALUE);
}

export function processorGraph(processors: readonly ProcessorNode[]): FlowGraph {
  const maxDetails = 4;
  const nodes = processors.map(({ name, type, topics, stores }): GraphNode => {
    const details = [
      ...topics.map((topic) => `${type === 'sink' ? 'to' : 'from'} ${topic}`),
      ...stores.map((one) => `store ${one}`),
    ];
    const shown = details.length > maxDetails ? [...details.slice(0, maxDetails - 1), '…'] : details;
    const lines = [{ text: name }, ...shown.map((text): GraphLine => ({ text, tone: 'quiet' }))];
    return { id: name, kind: type === 'processor' ? 'step' : 'topic', lines };
  });
  return { nodes, edges: processors.flatMap(({ name, successors }) => successors.map((next): Edge => [name, next])) };
}
