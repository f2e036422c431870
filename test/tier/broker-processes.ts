/** A cluster of broker processes with tiered storage, for the tests that kill them and for the benchmark. */
import { join } from 'node:path';
import { freePorts } from '@jackdaw/testing';
import { BrokerProcess } from '../hardening/broker-process.ts';

export interface BrokerProcesses {
  readonly bootstrapServers: string;
  /** Sends SIGKILL to the broker with this index, runs `whileDown`, and starts the broker again. */
  crash(index: number, whileDown: () => Promise<void>): Promise<void>;
  /** Sends SIGSTOP to the broker with this index, runs `whileFrozen`, and lets the broker continue. */
  freeze(index: number, whileFrozen: () => Promise<void>): Promise<void>;
  pids(): number[];
  killAll(): Promise<void>;
}

/** `settings` must name the store. The brokers keep their data below `directory`. */
export async function startBrokerProcesses(
  count: number,
  directory: string,
  settings: readonly string[],
): Promise<BrokerProcesses> {
  const ports = await freePorts(2 * count);
  const voters = ports.slice(count).map((port, i) => `${i + 1}@127.0.0.1:${port}`);
  const common = [
    `controller.quorum.voters=${voters.join()}`,
    'controller.quorum.election.timeout.ms=1000',
    'schema.registry.port=-1',
    'remote.log.storage.system.enable=true',
    'log.retention.check.interval.ms=1000',
    'log.segment.delete.delay.ms=1000',
    ...settings,
  ];
  const brokers = ports.slice(0, count).map((port, i) => {
    const dataDir = join(directory, `broker-${i + 1}`);
    return new BrokerProcess({ nodeId: i + 1, port, controllerPort: ports[count + i] ?? 0, dataDir, settings: common });
  });
  await Promise.all(brokers.map((broker) => broker.whenServing()));
  return {
    bootstrapServers: brokers.map(({ port }) => `127.0.0.1:${port}`).join(),
    crash: async (index, whileDown) => {
      const broker = brokers[index];
      if (broker === undefined) throw new RangeError(`there is no broker with index ${index}`);
      await broker.kill();
      await whileDown();
      const restarted = new BrokerProcess(broker.options);
      brokers[index] = restarted;
      await restarted.whenServing();
    },
    freeze: async (index, whileFrozen) => {
      const pid = brokers[index]?.pid;
      if (pid === undefined) throw new RangeError(`there is no broker with index ${index}`);
      process.kill(pid, 'SIGSTOP');
      await whileFrozen().finally(() => process.kill(pid, 'SIGCONT'));
    },
    pids: () => brokers.map(({ pid }) => pid),
    killAll: async () => {
      await Promise.all(brokers.map((broker) => broker.kill()));
    },
  };
}
