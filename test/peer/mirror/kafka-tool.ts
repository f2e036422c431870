/**
 * One of Kafka's own tools as a process, whose lines are read as they come.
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
  /** Rejects when the tool fails. */
  readonly ended: Promise<void>;
  /** With SIGTERM, as an operator does. */
  readonly stop: () => Promise<void>;
}

const keptErrorCharacters = 1_500;

export function startTool({ running }: Stage, { className, args, onLine }: ToolCall): RunningTool {
  // Nobody measures it: it starts sooner without the second compiler.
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
