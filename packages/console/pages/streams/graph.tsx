// Draws a directed graph of text boxes as SVG.
import { useId } from 'preact/hooks';
import { visibleLine } from '../format.ts';
import { layOutGraph, type Edge, type Point, type Size } from './graph-layout.ts';

export interface GraphLine {
  readonly text: string;
  /** A value that is shown right-aligned on the line. */
  readonly figure?: string;
  readonly tone?: 'quiet' | 'warn';
  readonly tooltip?: string;
}

export interface GraphNode {
  readonly id: string;
  readonly kind: 'topic' | 'internal-topic' | 'step';
  /** The first line is the title. */
  readonly lines: readonly GraphLine[];
  readonly href?: string;
}

/** The advance of the 12 px monospace font, rounded up. */
const characterWidth = 7.3;
const lineHeight = 18;
const padding = 10;
const maxCharacters = 48;

export function Graph({ label, nodes, edges }: { label: string; nodes: readonly GraphNode[]; edges: readonly Edge[] }) {
  const arrowId = useId();
  const layout = layOutGraph(new Map(nodes.map((node) => [node.id, sizeOf(node)])), edges);
  if (layout === null) return <p class="note">This graph is too large to draw. jackdaw group describe --topology lists it.</p>;
  return (
    <div class="flow-frame" role="region" aria-label={label} tabIndex={0}>
      <svg class="flow" width={layout.width} height={layout.height}>
        <marker id={arrowId} viewBox="0 0 8 8" refX="8" refY="4" markerWidth="6" markerHeight="6" orient="auto">
          <path class="flow-arrow" d="M0 0L8 4L0 8z" />
        </marker>
        {layout.paths.map((points, i) => (
          <path key={i} class="flow-edge" d={curveThrough(points)} marker-end={`url(#${arrowId})`} />
        ))}
        {nodes.map((node) => (
          <Box key={node.id} node={node} at={layout.positions.get(node.id) ?? { x: 0, y: 0 }} />
        ))}
      </svg>
    </div>
  );
}

function Box({ node, at }: { node: GraphNode; at: Point }) {
  const { width, height } = sizeOf(node);
  const box = (
    <g class={`flow-${node.kind}`} transform={`translate(${at.x} ${at.y})`}>
      <rect width={width} height={height} rx={node.kind === 'step' ? 6 : 14} />
      {node.lines.map(({ text, figure, tone, tooltip = text }, i) => (
        <g key={i} class={i === 0 ? 'flow-title' : `flow-${tone ?? 'line'}`} transform={`translate(0 ${(i + 1) * lineHeight})`}>
          <title>{visibleLine(tooltip)}</title>
          <text x={padding}>{shortened(text)}</text>
          {figure !== undefined && (
            <text x={width - padding} text-anchor="end">
              {figure}
            </text>
          )}
        </g>
      ))}
    </g>
  );
  return node.href === undefined ? box : <a href={node.href}>{box}</a>;
}

function sizeOf({ lines }: GraphNode): Size {
  const lengths = lines.map(({ text, figure }) => shortened(text).length + (figure === undefined ? 0 : figure.length + 2));
  return { width: Math.ceil(Math.max(...lengths) * characterWidth) + 2 * padding, height: lines.length * lineHeight + padding };
}

/** Shortens a long text by replacing its middle with an ellipsis. The end is kept, because generated names differ only there. */
function shortened(text: string): string {
  const line = visibleLine(text);
  const half = maxCharacters / 2;
  return line.length <= maxCharacters ? line : `${line.slice(0, half - 1)}…${line.slice(-half)}`;
}

function curveThrough(points: readonly Point[]): string {
  const segments = points.map(({ x, y }, i) => {
    const previous = points[i - 1];
    if (previous === undefined) return `M${x} ${y}`;
    const middle = (previous.y + y) / 2;
    return `C${previous.x} ${middle} ${x} ${middle} ${x} ${y}`;
  });
  return segments.join('');
}
