// A live map of brokers and partitions. Each broker has a row, and a partition has the same position in every row, so a leader
// change appears as a move between rows. The pointer or the arrow keys select a partition.
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { BrokerRow, PartitionMap as MapData } from '../../src/contract.ts';
import { count, plural } from '../format.ts';
import { QueryCheck, useQueryText } from '../parts/query-fields.tsx';
import { partitionsVersion } from '../state/live.ts';
import { useApi } from '../state/query.ts';
import { go, linkTo, route } from '../state/route.ts';
import { mapCanvas, type MapCanvas } from './map-canvas.ts';
import { cellsOf, describePartition, gridOf, mapTopicsOf, type Cells, type Grid } from './partition-cells.ts';

const legend = [
  ['leader', 'leader'],
  ['in-sync', 'in sync'],
  ['lagging', 'lagging'],
  ['offline', 'offline'],
  ['arriving', 'being added'],
] as const;

/**
 * The maximum number of topics in the map. With more, the cells would be too small to point at, so users narrow the map with the
 * search field.
 */
const maxTopics = 10_000;

interface MapProps {
  readonly brokers: readonly BrokerRow[];
  /** The cluster's partition count, used to reserve space before the map has loaded. */
  readonly partitions: number;
}

export function PartitionMap({ brokers, partitions }: MapProps) {
  const search = route.value.query.get('search') ?? '';
  const { value: typed, onText } = useQueryText('search');
  const { data: map } = useApi<MapData>(['partitions'], {
    query: { search, limit: maxTopics },
    everyMs: null,
    keepsPrevious: true,
    version: partitionsVersion.value,
  });
  const [width, setWidth] = useState(0);
  const field = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const element = field.current;
    if (element === null) return undefined;
    const observer = new ResizeObserver(() => setWidth(element.clientWidth));
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  const states = brokers.map(({ id, state }) => `${id}${state}`).join();
  const showsAll = route.value.query.get('internal') === '1' || search !== '';
  const cells = useMemo(() => cellsOf(mapTopicsOf(map?.topics ?? [], showsAll), brokers), [map, states, showsAll]);
  const loadedPartitions = (map?.topics ?? []).reduce((sum, topic) => sum + topic.partitions.length, 0);
  const grid = gridOf({
    places: map === null ? partitions : cells.places.length,
    brokers: brokers.length,
    width: Math.max(width, 60),
  });
  return (
    <section class="panel map" aria-label="Partition map">
      <header>
        <h2>Partitions</h2>
        <ul class="legend-list">
          {legend.map(([state, text]) => (
            <li key={state}>
              <i class={`cell ${state}`} />
              {text}
            </li>
          ))}
        </ul>
        <QueryCheck name="internal" label="Internal" />
        <input
          type="search"
          aria-label="Filter the map by topic"
          placeholder="Topics…"
          value={typed}
          onInput={(event) => onText(event.currentTarget.value)}
        />
      </header>
      <Rows
        brokers={brokers}
        cells={cells}
        hiddenPartitions={map && loadedPartitions - cells.places.length}
        grid={grid}
        measure={field}
      />
      {map !== null && map.topics.length < map.total && (
        <p class="quiet">
          Showing the first {count(map.topics.length)} of {plural(map.total, 'topic')}. Search to find others.
        </p>
      )}
    </section>
  );
}

interface RowsProps {
  readonly brokers: readonly BrokerRow[];
  readonly cells: Cells;
  /** Null until the partitions have been loaded. */
  readonly hiddenPartitions: number | null;
  readonly grid: Grid;
  readonly measure: { current: HTMLDivElement | null };
}

function Rows({ brokers, cells, hiddenPartitions, grid, measure }: RowsProps) {
  const [picked, setPicked] = useState<number | null>(null);
  const selected = picked === null ? undefined : cells.places[picked];
  const hiddenText = hiddenPartitions === null || hiddenPartitions === 0 ? '' : ` (${count(hiddenPartitions)} internal hidden)`;
  function open(): void {
    if (selected !== undefined) go(linkTo(['topics', selected.topic, 'partitions']));
  }
  function onKey(event: KeyboardEvent): void {
    const steps: Readonly<Record<string, number>> = {
      ArrowLeft: -1,
      ArrowRight: 1,
      ArrowUp: -grid.columns,
      ArrowDown: grid.columns,
    };
    const step = steps[event.key];
    if (step === undefined || cells.places.length === 0) return;
    event.preventDefault();
    setPicked(picked === null ? 0 : Math.min(cells.places.length - 1, Math.max(0, picked + step)));
  }
  return (
    <>
      <div class="map-rows" onMouseLeave={() => setPicked(null)}>
        {brokers.map((broker, row) => (
          <div key={broker.id} class={`map-row ${broker.state}`}>
            <div class="map-label">
              <b>{broker.id}</b>
              <span>{broker.state === 'online' ? plural(broker.leaders, 'leader') : broker.state}</span>
            </div>
            <div class="map-field" ref={row === 0 ? measure : null} style={{ height: `${grid.height}px` }}>
              <Row
                grid={grid}
                picked={picked}
                states={cells.states[row]}
                label={labelOf(broker)}
                onPick={setPicked}
                onOpen={open}
              />
            </div>
          </div>
        ))}
      </div>
      <button type="button" class="map-text" onKeyDown={onKey} onClick={open} title="Use the arrow keys to select a partition">
        <span aria-live="polite">
          {selected === undefined || picked === null
            ? cells.places.length === 0
              ? hiddenPartitions !== null && 'No partitions to show.'
              : `${plural(cells.places.length, 'partition')}${hiddenText}. Hover over one to see its replicas.`
            : describePartition(selected, cells, picked)}
        </span>
      </button>
    </>
  );
}

function labelOf({ id, state, leaders, replicas }: BrokerRow): string {
  return `Broker ${id}, ${state}: ${plural(leaders, 'leader')}, ${plural(replicas, 'replica')}`;
}

interface RowProps {
  readonly states: Uint8Array | undefined;
  readonly grid: Grid;
  readonly picked: number | null;
  readonly label: string;
  readonly onPick: (index: number | null) => void;
  readonly onOpen: () => void;
}

const darkTheme = matchMedia('(prefers-color-scheme: dark)');

function Row({ states = new Uint8Array(), grid, picked, label, onPick, onOpen }: RowProps) {
  const element = useRef<HTMLCanvasElement>(null);
  const canvas = useRef<MapCanvas | null>(null);
  const { pitch, columns, height } = grid;
  useLayoutEffect(() => {
    canvas.current ??= element.current === null ? null : mapCanvas(element.current);
    const draw = () => canvas.current?.draw(states, grid);
    draw();
    darkTheme.addEventListener('change', draw);
    return () => darkTheme.removeEventListener('change', draw);
  }, [states, pitch, columns, height]);
  useEffect(() => () => canvas.current?.destroy(), []);
  function indexAt(event: MouseEvent): number | null {
    const index = Math.floor(event.offsetY / pitch) * columns + Math.min(columns - 1, Math.floor(event.offsetX / pitch));
    return index >= 0 && index < states.length ? index : null;
  }
  return (
    <>
      <canvas ref={element} role="img" aria-label={label} onMouseMove={(event) => onPick(indexAt(event))} onClick={onOpen} />
      {picked !== null && (
        <i
          class="pick"
          style={{
            left: `${(picked % columns) * pitch - 2}px`,
            top: `${Math.floor(picked / columns) * pitch - 2}px`,
            width: `${pitch + 2}px`,
            height: `${pitch + 2}px`,
          }}
        />
      )}
    </>
  );
}
