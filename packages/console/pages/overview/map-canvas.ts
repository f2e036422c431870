/**
 * Draws one broker's row of the partition map. Changed cells are highlighted briefly, so that a failover is easy to notice.
 * Only those cells are redrawn during the animation.
 */
import { cellStates, type Grid } from './partition-cells.ts';

export interface MapCanvas {
  draw(states: Uint8Array, grid: Grid): void;
  destroy(): void;
}

const glowMs = 1400;
const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)');

interface Brush {
  readonly fill: string;
  readonly isHollow: boolean;
}

export function mapCanvas(canvas: HTMLCanvasElement): MapCanvas {
  const context = canvas.getContext('2d');
  if (context === null) return { draw: () => undefined, destroy: () => undefined };
  let before: Uint8Array | null = null;
  let frame = 0;
  const glowing = new Map<number, number>();

  function drawAll(states: Uint8Array, grid: Grid): void {
    if (context === null) return;
    const scale = devicePixelRatio;
    const width = grid.columns * grid.pitch;
    canvas.width = Math.round(width * scale);
    canvas.height = Math.round(grid.height * scale);
    canvas.style.width = `${width}px`;
    canvas.style.height = `${grid.height}px`;
    context.setTransform(scale, 0, 0, scale, 0, 0);
    const brushes = brushesOf(canvas);
    // Draw one color at a time, because switching colors costs more than drawing a rectangle.
    for (const [code, brush] of brushes.entries()) {
      for (let index = 0; index < states.length; index++) {
        if (states[index] === code) drawCell(context, { index, grid, brush });
      }
    }
  }

  function glow(states: Uint8Array, grid: Grid): void {
    if (context === null) return;
    const brushes = brushesOf(canvas);
    const light = getComputedStyle(canvas).getPropertyValue('--text');
    const time = performance.now();
    for (const [index, since] of glowing) {
      const left = 1 - (time - since) / glowMs;
      const brush = brushes[states[index] ?? 0];
      if (brush === undefined) continue;
      const [x, y] = cornerOf(index, grid);
      context.clearRect(x, y, grid.pitch, grid.pitch);
      drawCell(context, { index, grid, brush });
      if (left <= 0) {
        glowing.delete(index);
        continue;
      }
      context.globalAlpha = left * 0.75;
      drawCell(context, { index, grid, brush: { fill: light, isHollow: false } });
      context.globalAlpha = 1;
    }
    frame = glowing.size === 0 ? 0 : requestAnimationFrame(() => glow(states, grid));
  }

  return {
    draw(states, grid) {
      cancelAnimationFrame(frame);
      if (before?.length === states.length && !reducedMotion.matches) {
        for (let index = 0; index < states.length; index++) {
          if (before[index] !== states[index]) glowing.set(index, performance.now());
        }
      } else {
        glowing.clear();
      }
      before = states;
      drawAll(states, grid);
      if (glowing.size > 0) glow(states, grid);
    },
    destroy: () => cancelAnimationFrame(frame),
  };
}

function brushesOf(canvas: HTMLCanvasElement): readonly Brush[] {
  const style = getComputedStyle(canvas);
  return cellStates.map((state) => ({
    fill: style.getPropertyValue(`--cell-${state}`).trim(),
    isHollow: state === 'lagging' || state === 'arriving',
  }));
}

function cornerOf(index: number, { pitch, columns }: Grid): readonly [number, number] {
  return [(index % columns) * pitch, Math.floor(index / columns) * pitch];
}

function drawCell(context: CanvasRenderingContext2D, cell: { index: number; grid: Grid; brush: Brush }): void {
  const { index, grid, brush } = cell;
  const [x, y] = cornerOf(index, grid);
  const side = grid.pitch - (grid.pitch > 8 ? 2 : 1);
  if (brush.isHollow && side > 5) {
    const line = side > 9 ? 2 : 1.5;
    context.strokeStyle = brush.fill;
    context.lineWidth = line;
    context.strokeRect(x + line / 2, y + line / 2, side - line, side - line);
    return;
  }
  context.fillStyle = brush.fill;
  context.fillRect(x, y, side, side);
}
