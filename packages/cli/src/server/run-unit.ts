/**
 * Runs the supervisor of `server start --brokers` in this process, with the unit's admin port and log.
 */
import type { Timers } from '@jackdaw/base';
import type { AdminEndpoints, BrokerConfig, Logger } from '@jackdaw/broker';
import { fromBroker } from '../broker-package.ts';
import type { Context } from '../command.ts';
import { spawnBroker, type BrokerChild } from './broker-child.ts';
import { explainStart } from './explain-failure.ts';
import { Supervisor } from './supervisor.ts';
import { openUnitAdminPort, type UnitAdminPort } from './unit-admin-port.ts';
import { unitEndpoints } from './unit-endpoints.ts';
import type { UnitPlan } from './unit-plan.ts';
import { saveUnitState } from './unit-state.ts';

/** The maximum time that the process stays alive after the last broker has exited. */
const lingerMs = 1_000;

const timers: Timers = {
  setTimer: (delayMs, callback) => {
    const timer = setTimeout(callback, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
};

/** Resolves when `signal` has stopped the brokers. Rejects with the error of a broker that could not start. */
export async function runUnit({ config, brokers }: UnitPlan, context: Context, signal: AbortSignal): Promise<void> {
  const log = (await fromBroker('createLogger'))({ nodeId: null, ...config.log });
  const { memoryLimitBytes: shareBytes = Infinity } = (await fromBroker('platformForOneOf'))(brokers.length);
  const configuredBytes = config.view.number('jackdaw.memory.bytes');
  const memoryLimitBytes = configuredBytes < 0 ? shareBytes : Math.min(shareBytes, configuredBytes);
  const output = (await fromBroker('standardOutput'))();
  const endpoints = unitEndpoints(() => supervisor);
  const supervisor: Supervisor = new Supervisor({
    brokers,
    spawn: (instance, events) => spawnBroker(instance, endpoints, output, events),
    isTerminal: context.out.isTerminal,
    timers,
    nowMs: () => performance.now(),
    log,
    onErrorLine: (line) => context.out.errorLines([line]),
    onVoters: (voters) => {
      if (!saveUnitState(config, { brokers: brokers.length, voters })) log.warn({}, 'failed to record the number of brokers');
    },
    onReady: () => {
      const ids = supervisor.members.map(({ nodeId }) => nodeId).join(', ');
      const ports = supervisor.members.map(({ port }) => port).join(', ');
      log.info({}, 'all brokers are serving');
      const adminNote = admin === null ? '' : `, with the admin server on port ${admin.port}`;
      context.out.note(`brokers ${ids} are serving on ports ${ports}${adminNote}`);
    },
  });
  const admin = await openAdmin(config, log, endpoints, () => supervisor.members.flatMap(({ child }) => child ?? []));
  try {
    if (signal.aborted) return;
    log.info({ brokers: brokers.length, adminPort: admin?.port, memoryBytesPerBroker: memoryLimitBytes }, 'starting brokers');
    signal.addEventListener('abort', () => supervisor.stop());
    // Kill the brokers if this process exits abruptly, as it does on a second signal. A hung broker would not notice the exit,
    // and would keep its ports and locks.
    process.once('exit', () => {
      for (const { child } of supervisor.members) child?.kill();
    });
    await supervisor.run(admin?.port ?? 0);
  } finally {
    admin?.close();
    setTimeout(() => process.exit(), lingerMs).unref();
  }
}

async function openAdmin(
  config: BrokerConfig,
  log: Logger,
  endpoints: AdminEndpoints,
  children: () => readonly BrokerChild[],
): Promise<UnitAdminPort | null> {
  if (config.admin === null) return null;
  const standby = (await fromBroker('startStandbyAdminServer'))(config, log, endpoints);
  try {
    const bound = await openUnitAdminPort(config, config.admin, { children, standby });
    return {
      port: bound.port,
      close: () => {
        bound.close();
        void standby.close();
      },
    };
  } catch (error) {
    await standby.close();
    throw explainStart(error, config);
  }
}
