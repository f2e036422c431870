/**
 * `jackdaw server start`: runs one broker in this process, or several as child processes, until SIGTERM or Ctrl-C.
 */
import { existsSync } from 'node:fs';
import { removeFile } from '@jackdaw/log/system-files';
import { reliesOnZooKeeper, zooKeeperWarning } from '@jackdaw/metadata';
import { fromBroker } from '../../broker-package.ts';
import { defineCommand, type Command } from '../../command.ts';
import { withDiskDelay } from '../../dev/disk-delay.ts';
import { exitCodes, UsageError } from '../../failure.ts';
import { integer, text } from '../../input/options.ts';
import { editedConfigWarnings } from '../../scripts/installed-files.ts';
import { registerWindowsNode } from '../../scripts/windows-nodes.ts';
import { loadServerConfig, serverOptions } from '../../server-config.ts';
import { brokersOption } from '../../server/broker-count.ts';
import { expectNoKafkaData } from '../../server/kafka-data.ts';
import { runBroker } from '../../server/run-broker.ts';
import { runSupervised } from '../../server/run-supervised.ts';
import { runUnit } from '../../server/run-unit.ts';
import { planUnit } from '../../server/unit-plan.ts';
import { saveUnitState } from '../../server/unit-state.ts';

const stopFileIntervalMs = 100;

export const command: Command = defineCommand({
  build: (yargs) =>
    serverOptions(yargs)
      .option('brokers', brokersOption)
      .option('supervised', { ...integer('supervised', 'Set by --brokers for its child processes', { min: 1 }), hidden: true })
      .option('kafka-home', { ...text('kafka-home', 'Set by kafka-server-start'), hidden: true })
      .option('dev-disk-delay', { ...text('dev-disk-delay', 'Set by dev up'), hidden: true })
      .option('stop-file', text('stop-file', 'Shut down cleanly when this file appears; for Windows, which has no SIGTERM')),
  run: async (args, context) => {
    if (args.supervised !== undefined) {
      if (process.send === undefined) throw new UsageError('--supervised is internal', 'use --brokers or --instance');
      return await runSupervised(args, context, args.supervised);
    }
    const loaded = await loadServerConfig(args, context);
    expectNoKafkaData(loaded.config);
    if (args['kafka-home'] !== undefined) for (const warning of editedConfigWarnings(loaded.config)) context.out.warn(warning);
    const stopFile = args['stop-file'] ?? registerWindowsNode(args['kafka-home']);
    const plan = await planUnit(args, context, loaded);
    for (const warning of plan?.warnings ?? []) context.out.warn(warning);
    // A paused terminal must not freeze a broker that prints a message.
    context.out.redirectMessages((await fromBroker('standardError'))());
    if (plan !== null && plan.brokers.length > 1) {
      await runUnit(plan, context, AbortSignal.any([context.signal, signalOfFile(stopFile)]));
      return exitCodes.done;
    }
    const delayFile = args['dev-disk-delay'];
    await runBroker(loaded, {
      start: delayFile === undefined ? {} : { platform: withDiskDelay(await fromBroker('systemPlatform'), delayFile) },
      signal: context.signal,
      stopSignal: () => signalOfFile(stopFile),
      onStarted: (broker) => {
        if (plan?.isShrinking === true) saveUnitState(loaded.config, { brokers: 1, voters: [] });
        void broker.whenReady.then(
          () => {
            const [role, port] = loaded.config.roles.broker ? ['broker', broker.port] : ['controller', broker.rpcPort];
            context.out.note(
              `${role} ${broker.nodeId} is serving on port ${port}, with the admin server on port ${broker.adminPort}`,
            );
            if (args['kafka-home'] !== undefined || context.env['JACKDAW_IMAGE']) context.out.note(kafkaReadyLine(broker.nodeId));
            if (reliesOnZooKeeper(loaded.config.view.layers.staticBroker)) context.out.warn(zooKeeperWarning);
            const volumeWarning = loaded.config.view.string('jackdaw.volume.warning');
            if (volumeWarning) context.out.warn(volumeWarning);
          },
          () => undefined,
        );
      },
    });
    return exitCodes.done;
  },
});

/** Testcontainers and shell scripts wait for one of these phrases in Kafka's log. */
function kafkaReadyLine(nodeId: number): string {
  const phrases = [`[KafkaServer id=${nodeId}] started`, 'Transitioning from RECOVERY to RUNNING', 'Kafka Server started'];
  return `for tools that wait for Kafka: ${phrases.join('; ')}`;
}

/** Returns a signal that aborts when the stop file appears. The file is then deleted. */
function signalOfFile(path: string | undefined): AbortSignal {
  const stop = new AbortController();
  if (path === undefined) return stop.signal;
  const timer = setInterval(() => {
    if (!existsSync(path)) return;
    clearInterval(timer);
    removeFile(path);
    stop.abort();
  }, stopFileIntervalMs).unref();
  return stop.signal;
}
