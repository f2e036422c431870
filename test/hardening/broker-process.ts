/** A single-voter broker process with short timeouts, whose exit code, output and resource usage tests can inspect. */
import { existsSync, readFileSync } from 'node:fs';
import { brokerCommand, environmentWithout, TestProcess, type Ended } from '@jackdaw/harness';
import { apiVersionsRequest, apiVersionsResponse } from '@jackdaw/protocol';
import { RawConnection } from './raw-connection.ts';

const startTimeoutMs = 60_000;
const stopTimeoutMs = 30_000;

export interface ProcessOptions {
  readonly port: number;
  readonly controllerPort: number;
  readonly dataDir: string;
  readonly nodeId?: number;
  /** Settings as "key=value", which override the defaults. */
  readonly settings?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** A file descriptor to write the log to, instead of {@link BrokerProcess.output}. */
  readonly logFile?: number;
  /** Flags for the Node runtime. */
  readonly nodeFlags?: readonly string[];
  /** Allocations beyond this size fail (`ulimit -d`). */
  readonly maxMemoryBytes?: number;
  /** The limit on open files (`ulimit -n`). */
  readonly maxDescriptors?: number | undefined;
}

export class BrokerProcess {
  readonly options: ProcessOptions;
  readonly #process: TestProcess;

  /** Starts the process without waiting for it. Use {@link whenServing} or {@link whenEnded} to learn the result. */
  constructor(options: ProcessOptions) {
    this.options = options;
    const { port, controllerPort, dataDir, nodeId = 1, settings = [] } = options;
    const sets = [
      `node.id=${nodeId}`,
      `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`,
      `controller.quorum.voters=${nodeId}@127.0.0.1:${controllerPort}`,
      `log.dirs=${dataDir}`,
      'admin.port=-1',
      'controller.quorum.election.timeout.ms=200',
      'broker.heartbeat.interval.ms=300',
      'broker.session.timeout.ms=3000',
      ...settings,
    ];
    const { nodeFlags, maxMemoryBytes, maxDescriptors } = options;
    const env = { ...environmentWithout(/^(JACKDAW|KAFKA|NODE_TEST|NODE_OPTIONS)/), ...options.env };
    const command = brokerCommand({ settings: sets, env, nodeFlags, maxMemoryBytes, maxDescriptors });
    this.#process = new TestProcess(command, { stdoutFd: options.logFile });
  }

  static async start(options: ProcessOptions): Promise<BrokerProcess> {
    const broker = new BrokerProcess(options);
    await broker.whenServing();
    return broker;
  }

  get pid(): number {
    return this.#process.pid;
  }

  get port(): number {
    return this.options.port;
  }

  get isRunning(): boolean {
    return this.#process.isRunning;
  }

  get output(): string {
    return this.#process.output;
  }

  /** The CPU time of all threads, or 0 without /proc. */
  get cpuMs(): number {
    const path = `/proc/${this.pid}/stat`;
    return existsSync(path) ? cpuMsIn(readFileSync(path, 'latin1')) : 0;
  }

  /** The resident set size in bytes, or 0 if the process has exited. */
  get residentBytes(): number {
    try {
      const line = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${this.pid}/status`, 'utf8'));
      return Number(line?.[1] ?? 0) * 1024;
    } catch {
      return 0;
    }
  }

  whenServing(): Promise<void> {
    return this.#process.whenReady(() => this.output.includes('clients are served'));
  }

  /** Like {@link whenServing}, for a broker whose log line is not visible. Waits until a request succeeds. */
  whenAccepting(): Promise<void> {
    return this.#process.whenReady(() => this.isRunning && isResponding(this.port));
  }

  /** Waits for the process to exit, and kills it on timeout. */
  whenEnded(timeoutMs = startTimeoutMs): Promise<Ended> {
    return this.#process.whenEnded(timeoutMs);
  }

  /** Sends SIGTERM and waits for the process to exit. */
  stop(): Promise<Ended> {
    return this.#process.stop('SIGTERM', stopTimeoutMs);
  }

  kill(): Promise<Ended> {
    return this.#process.stop('SIGKILL', stopTimeoutMs);
  }
}

/** Whether the broker responds to a request on this port. While starting, it closes new connections. */
async function isResponding(port: number): Promise<boolean> {
  let connection: RawConnection | null = null;
  try {
    connection = await RawConnection.open(port);
    const body = { clientSoftwareName: 'hardening', clientSoftwareVersion: '1' };
    await connection.request({ request: apiVersionsRequest, response: apiVersionsResponse, version: 3, body });
    return true;
  } catch {
    return false;
  } finally {
    connection?.close();
  }
}

/** The user and system time of a process and of its children that have ended. */
export function cpuMsIn(stat: string): number {
  const ticks = stat.split(') ')[1]?.split(' ').slice(11, 15) ?? [];
  return ticks.reduce((sum, field) => sum + Number(field), 0) * 10;
}
