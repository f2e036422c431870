/**
 * The supervisor's handle to one broker process, from its start to its exit.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { AdminEndpoints, LineOutput } from '@jackdaw/broker';
import type { Failure } from '../failure.ts';
import { relayLog } from './relay-log.ts';
import { UnitChannel, type BrokerMessage, type SupervisorMessage } from './unit-channel.ts';

export interface BrokerChild {
  readonly pid: number | undefined;
  readonly endpoints: AdminEndpoints;
  send(message: SupervisorMessage): void;
  /** Resolves to whether the broker responds and can take a connection of the admin port. */
  canAccept(): Promise<boolean>;
  passConnection(socket: Socket): void;
  kill(): void;
}

export interface ChildExit {
  /** How the process ended, such as "exited with code 1". */
  readonly description: string;
  readonly isClean: boolean;
  /** The error that the broker reported, if it did. */
  readonly failure: Failure | null;
}

export interface ChildEvents {
  readonly onMessage: (message: BrokerMessage) => void;
  /** Receives what the process writes to standard error, such as a stack trace. */
  readonly onErrorLine: (line: string) => void;
  readonly onExit: (exit: ChildExit) => void;
}

/**
 * The timeouts of the supervisor's requests to one broker. A hung broker delays a health probe by at most `canAcceptTimeoutMs`
 * plus the health timeout, and a scrape by the metrics timeout.
 */
const timeoutsMs = { metrics: 4_000, health: 1_000 };
const canAcceptTimeoutMs = 500;

/**
 * Starts a broker as a child process, by running this process's command line again for the given instance. `unit` serves the
 * broker's requests for the metrics and health of all the supervisor's brokers. The broker's log goes to `output`.
 */
export function spawnBroker(instance: number, unit: AdminEndpoints, output: LineOutput, events: ChildEvents): BrokerChild {
  const child: ChildProcess = spawn(
    process.execPath,
    [...process.execArgv, ...process.argv.slice(1), `--supervised=${instance}`],
    {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      serialization: 'advanced',
      // In a process group of its own, the broker does not get the terminal's Ctrl-C, and the supervisor decides when it stops.
      detached: process.platform !== 'win32',
      windowsHide: true,
    },
  );
  let failure: Failure | null = null;
  let spawnError: Error | null = null;
  const channel = new UnitChannel<SupervisorMessage, BrokerMessage>({
    send: (message, onSent) => (child.connected ? child.send(message, onSent) : onSent(new Error('not connected'))),
    onMessage: (message) => {
      if (message.type === 'failed') failure = message.failure;
      else events.onMessage(message);
    },
    onRequest: (request) => (request === 'metrics' || request === 'canAccept' ? unit.metrics() : unit.health(request)),
  });
  child.on('message', (message, handle) => channel.receive(message, handle));
  if (child.stdout) relayLog(child.stdout, output, () => child.exitCode !== null || child.signalCode !== null);
  child.on('exit', () => child.stdout?.resume());
  if (child.stderr) createInterface({ input: child.stderr }).on('line', events.onErrorLine);
  child.on('error', (error) => {
    if (child.pid === undefined) spawnError = error;
  });
  // Unlike `exit`, this event comes after the last message and the last line of output.
  child.on('close', (code, signal) => {
    channel.close();
    const ended = signal === null ? `exited with code ${code}` : `was killed by ${signal}`;
    const description = spawnError === null ? ended : `could not be started (${spawnError.message})`;
    events.onExit({ description, isClean: code === 0, failure });
  });
  return {
    pid: child.pid,
    endpoints: channel.endpoints(timeoutsMs),
    send: (message) => void channel.send(message),
    canAccept: async () => (await channel.request('canAccept', canAcceptTimeoutMs).catch(() => false)) === true,
    passConnection: (socket) => {
      child.send({ type: 'connection' } satisfies SupervisorMessage, socket, (error) => {
        if (error !== null) socket.destroy();
      });
    },
    kill: () => void child.kill('SIGKILL'),
  };
}
