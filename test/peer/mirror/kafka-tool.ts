/**
 * Runs one of Kafka's tools as a child process and streams its output lines.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { javaArguments } from '../java.ts';
import { stopWith, type Stage } from './stage.ts';

export interface ToolCall {
  readonly className: string;
  readonly args: readonly string[];
  readonly onLine?: (line: string) => void;
}

export interface RunningTool {
  /** Resolves when the tool exits, and rejects if it fails. */
  readonly ended: Promise<void>;
  /** Stops the tool with SIGTERM. */
  readonly stop: () => Promise<void>;
}

const keptErrorCharacters = 1_500;

export function startTool({ running }: Stage, { className, args, onLine }: ToolCall): RunningTool {
  // The tool is not benchmarked, and it starts faster without the C2 compiler.
  const child = spawn('java', ['-XX:TieredStopAtLevel=1', ...javaArguments('tool', className, args)], { stdio: 'pipe' });
  let errors = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (errors = (errors + text).slice(-keptErrorCharacters)));
  createInterface({ input: child.stdout }).on('line', (line) => onLine?.(line));
  const ended = once(child, 'close').then(([code]) => {
    if (code !== 0 && !child.killed) throw new Error(`${className} ended with ${code}: ${errors}`);
    return undefined;
  });
  const settled = ended.catch(() => undefined);
  stopWith(running, () => {
    child.kill('SIGKILL');
    return settled;
  });
  const stop = (): Promise<void> => {
    child.kill('SIGTERM');
    return ended;
  };
  return { ended, stop };
}
