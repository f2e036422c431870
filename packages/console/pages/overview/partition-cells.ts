/**
 * The partition map's data model: the state and position of the cell for each broker and partition. The functions are pure, so
 * 10,000 partitions take a few milliseconds and tests need no browser.
 */
import type { BrokerRow, PartitionCell, PartitionMap } from '../../src/contract.ts';

/** A broker's role for a partition. `leaderless` means that it has a replica of a partition without a leader. */
export const cellStates = ['none', 'leader', 'in-sync', 'lagging', 'offline', 'arriving', 'leaderless'] as const;
export type CellState = (typeof cellStates)[number];

export interface MapPartition {
  readonly topic: string;
  readonly cell: PartitionCell;
}

export interface Cells {
  readonly places: readonly MapPartition[];
  readonly brokers: readonly number[];
  /** One array per broker, holding an index into `cellStates` for each partition. */
  readonly states: readonly Uint8Array[];
}

/**
 * Selects the topics to draw. Unless `showsAll` is set, internal topics are left out, because their hundred or so partitions
 * would crowd out a small cluster's user topics. An internal topic with a leaderless partition is always drawn.
 */
export function mapTopicsOf(topics: PartitionMap['topics'], showsAll: boolean): PartitionMap['topics'] {
  const isOffline = ([, leader]: PartitionCell): boolean => leader === -1;
  return topics.filter(({ name, partitions }) => showsAll || !name.startsWith('__') || partitions.some(isOffline));
}

/** Builds the cells, with user topics before internal topics. */
export function cellsOf(topics: PartitionMap['topics'], brokers: readonly Pick<BrokerRow, 'id' | 'state'>[]): Cells {
  const ordered = [...topics.filter(({ name }) => !name.startsWith('__')), ...topics.filter(({ name }) => name.startsWith('__'))];
  const places = ordered.flatMap(({ name, partitions }) => partitions.map((cell): MapPartition => ({ topic: name, cell })));
  const gone = new Set(brokers.filter(({ state }) => state === 'offline' || state === 'fenced').map(({ id }) => id));
  const ids = brokers.map(({ id }) => id);
  const rows = new Map(ids.map((id) => [id, new Uint8Array(places.length)]));
  for (const [index, { cell }] of places.entries()) {
    for (const id of [...cell[2], ...cell[4]]) {
      const row = rows.get(id);
      if (row !== undefined) row[index] = cellStates.indexOf(stateOn(id, cell, gone.has(id)));
    }
  }
  return { places, brokers: ids, states: [...rows.values()] };
}

export function stateOn(broker: number, cell: PartitionCell, isGone: boolean): CellState {
  const [, leader, replicas, isr, adding] = cell;
  if (!replicas.includes(broker) && !adding.includes(broker)) return 'none';
  if (isGone) return 'offline';
  if (leader === broker) return 'leader';
  if (isr.includes(broker)) return leader === -1 ? 'leaderless' : 'in-sync';
  if (adding.includes(broker)) return 'arriving';
  return leader === -1 ? 'leaderless' : 'lagging';
}

export interface Grid {
  /** The size of a cell plus its gap, in CSS pixels. */
  readonly pitch: number;
  readonly columns: number;
  readonly height: number;
}

const pitches = [20, 17, 14, 12, 10, 8, 7, 6, 5, 4];
const smallestPitch = 3;
const allRowsHeight = 480;
const shortestRow = 22;

/**
 * Chooses the largest cell size at which all brokers' rows fit on the screen. It depends only on counts, so live updates do not
 * shift the layout.
 */
export function gridOf(size: { places: number; brokers: number; width: number }): Grid {
  const { places, brokers, width } = size;
  const allowed = Math.max(shortestRow, allRowsHeight / Math.max(1, brokers));
  for (const pitch of [...pitches, smallestPitch]) {
    const columns = Math.max(1, Math.floor(width / pitch));
    const height = Math.max(1, Math.ceil(places / columns)) * pitch;
    if (height <= allowed || pitch === smallestPitch) return { pitch, columns, height };
  }
  throw new Error('no cell size fits the partition map');
}

/** Describes a partition, for example `orders-3: leader 1; in sync 2; lagging 3`. */
export function describePartition({ topic, cell }: MapPartition, cells: Cells, index: number): string {
  const named: readonly (readonly [CellState, string])[] = [
    ['in-sync', 'in sync'],
    ['lagging', 'lagging'],
    ['offline', 'offline'],
    ['arriving', 'being added'],
    ['leaderless', 'waiting for a leader'],
  ];
  const parts = named.flatMap(([state, text]) => {
    const code = cellStates.indexOf(state);
    const ids = cells.brokers.filter((_id, row) => cells.states[row]?.[index] === code);
    return ids.length === 0 ? [] : [`${text} ${ids.join(', ')}`];
  });
  return `${topic}-${cell[0]}: ${[cell[1] === -1 ? 'no leader' : `leader ${cell[1]}`, ...parts].join('; ')}`;
}
