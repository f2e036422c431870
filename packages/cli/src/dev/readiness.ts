/**
 * Waits until a development cluster serves clients: there is a controller, and every expected broker is registered and
 * unfenced.
 */
import { statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, describeCluster, KafkaError } from '@jackdaw/client';
import { CommandError } from '../failure.ts';
import { logTail } from './broker-process.ts';
import { probePort } from './port-probe.ts';
import { stateOf } from './process-identity.ts';
import { clientSecurity } from './security.ts';
import type { DevBroker, DevState } from './state-format.ts';
import { bootstrapOf } from './state.ts';

const checkIntervalMs = 100;
/** A generous timeout, because a broker under load responds slowly. */
const responseTimeoutMs = 5_000;

interface Waiting {
  /** The brokers to wait for. The wait fails if any of them exits. */
  readonly brokers: readonly DevBroker[];
  /** The maximum time without progress. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** Resolves when the brokers serve clients. Throws if one of them exits or the wait times out. */
export async function waitUntilServing(state: DevState, { brokers, timeoutMs, signal }: Waiting): Promise<void> {
  const timeout = new ProgressTimeout(timeoutMs, performance.now());
  while (!signal.aborted) {
    expectAlive(brokers);
    const problem = await findNotReadyReason(state, brokers);
    if (problem === undefined) return;
    const signs = [problem, ...brokers.map(({ logFile }) => statSync(logFile, { throwIfNoEntry: false })?.size ?? 0)].join();
    if (timeout.isOver(performance.now(), signs))
      throw new CommandError('TIMEOUT', `timed out waiting for the cluster to start: ${problem}`, {
        hint: `check the logs, such as ${brokers[0]?.logFile ?? ''}, or increase --timeout`,
      });
    await sleep(checkIntervalMs);
  }
}

/** Resolves when the brokers accept inter-broker connections, which happens before they serve clients. */
export async function waitUntilListening({ brokers, timeoutMs, signal }: Waiting): Promise<void> {
  const endMs = performance.now() + timeoutMs;
  while (!signal.aborted && performance.now() < endMs) {
    expectAlive(brokers);
    const statuses = await Promise.all(brokers.map(({ grpcPort }) => probePort(grpcPort)));
    if (statuses.every((status) => status === 'open')) return;
    await sleep(checkIntervalMs);
  }
}

function expectAlive(brokers: readonly DevBroker[]): void {
  const ended = brokers.find((broker) => stateOf(broker.process) === 'stopped');
  if (ended === undefined) return;
  const message = [`broker ${ended.id} exited during startup`, ...logTail(ended)].join('\n  ');
  throw new CommandError('BROKER_ENDED', message, { hint: `its log is ${ended.logFile}` });
}

/**
 * A timeout that restarts whenever there is progress. It always expires after ten times its length, in case brokers only keep
 * logging errors.
 */
export class ProgressTimeout {
  readonly #quietMs: number;
  readonly #startMs: number;
  #changedMs: number;
  #signs = '';

  constructor(quietMs: number, nowMs: number) {
    this.#quietMs = quietMs;
    this.#startMs = nowMs;
    this.#changedMs = nowMs;
  }

  /** Whether the timeout has expired. Any change in `signs` counts as progress. */
  isOver(nowMs: number, signs: string): boolean {
    if (signs !== this.#signs) this.#changedMs = nowMs;
    this.#signs = signs;
    return nowMs - this.#changedMs > this.#quietMs || nowMs - this.#startMs > 10 * this.#quietMs;
  }
}

async function findNotReadyReason(state: DevState, brokers: readonly DevBroker[]): Promise<string | undefined> {
  let cluster: Cluster | undefined;
  try {
    cluster = await Cluster.connect({
      bootstrapServers: bootstrapOf(state),
      ...clientSecurity(state),
      connectTimeoutMs: responseTimeoutMs,
      requestTimeoutMs: responseTimeoutMs,
      deadlineMs: responseTimeoutMs,
    });
    const described = await describeCluster(cluster);
    if (described.controllerId < 0) return 'there is no controller';
    const up = new Set(described.brokers.filter((broker) => !broker.isFenced).map((broker) => broker.nodeId));
    const missing = brokers.filter((broker) => !up.has(broker.id)).map((broker) => broker.id);
    return missing.length === 0 ? undefined : `broker(s) ${missing.join(', ')} have not registered`;
  } catch (error) {
    if (error instanceof KafkaError && loginErrors.has(error.codeName)) throw authenticationError(error);
    return error instanceof Error ? error.message : String(error);
  } finally {
    await cluster?.close();
  }
}

/** Authentication errors are not retried: a retry cannot succeed, and each failure adds a line to the broker's log. */
const loginErrors: ReadonlySet<string> = new Set(['SASL_AUTHENTICATION_FAILED', 'UNSUPPORTED_SASL_MECHANISM']);

function authenticationError(error: KafkaError): CommandError {
  const hint = 'the brokers and `dev` commands read their credentials from the security directory; check whether it was modified';
  return new CommandError(error.codeName, `the brokers rejected this command's credentials: ${error.message}`, {
    hint,
    cause: error,
  });
}
