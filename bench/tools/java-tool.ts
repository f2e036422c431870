/**
 * Runs one of Kafka's Java tools, or a single-file Java program, and returns its output. Each line can be reported as progress.
 */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { adopt } from '@jackdaw/harness';
import { javaArguments } from '../../test/peer/java.ts';
import { BenchError } from '../run/bench-error.ts';

export interface ToolRun {
  /** A class in Kafka's tools package, or the path of a Java source file to compile and run. */
  readonly className: string;
  readonly args: readonly string[];
  /** These override the flags of Kafka's scripts. */
  readonly jvmFlags?: readonly string[];
  readonly timeoutMs: number;
  readonly onLine?: (line: string) => void;
}

const toolsPackage = 'org.apache.kafka.tools';
const keptErrorCharacters = 800;

/** Runs the tool and returns its standard output. Rejects if the tool fails or times out. */
export function runTool({ className, args, jvmFlags = [], timeoutMs, onLine }: ToolRun): Promise<string> {
  const javaArgs = javaArguments('tool', className.endsWith('.java') ? className : `${toolsPackage}.${className}`, args);
  return new Promise((resolve, reject) => {
    const child = adopt(
      spawn('java', javaArgs.toSpliced(javaArgs.indexOf('-cp'), 0, ...jvmFlags), { stdio: ['ignore', 'pipe', 'pipe'] }),
    );
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      child.kill('SIGKILL');
    }, timeoutMs);
    const lines: string[] = [];
    let errors = '';
    if (child.stdout !== null) {
      createInterface({ input: child.stdout }).on('line', (line) => {
        lines.push(line);
        onLine?.(line);
      });
    }
    child.stderr?.on('data', (chunk: Buffer) => (errors = (errors + chunk.toString()).slice(-keptErrorCharacters)));
    child.on('error', reject);
    child.on('close', (code) => {
      clearTimeout(timer);
      const outputTail = errors.trim() || lines.slice(-3).join('\n');
      if (isLate) reject(new BenchError(`${className} was not done after ${timeoutMs} ms: ${outputTail}`));
      else if (code !== 0) reject(new BenchError(`${className} ended with ${code ?? 'a signal'}: ${outputTail}`));
      else resolve(lines.join('\n'));
    });
  });
}
