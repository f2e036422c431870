/**
 * Configures an Apache Kafka node as a combined broker and controller (KRaft), with its default heap and settings.
 *
 * Apart from addresses and directories, it sets only the replication of the internal topics, as any cluster of this size would.
 */
import { javaArguments } from './java.ts';

export const clusterId = '4L6g3nShT-eMCtK--X86sw';

/**
 * Returns a node's properties file: the defaults for a cluster of this size, followed by `settings` without Jackdaw-specific
 * keys.
 */
export function kafkaProperties(brokers: number, settings: readonly string[]): string {
  const replicas = Math.min(3, brokers);
  const minIsr = Math.max(1, replicas - 1);
  const lines = [
    'process.roles=broker,controller',
    'controller.listener.names=CONTROLLER',
    'inter.broker.listener.name=PLAINTEXT',
    'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
    `offsets.topic.replication.factor=${replicas}`,
    `transaction.state.log.replication.factor=${replicas}`,
    `transaction.state.log.min.isr=${minIsr}`,
    `share.coordinator.state.topic.replication.factor=${replicas}`,
    `share.coordinator.state.topic.min.isr=${minIsr}`,
    ...settings.filter((setting) => !setting.startsWith('jackdaw.')),
  ];
  return `${lines.join('\n')}\n`;
}

/** Returns the `java` arguments that format the data directory named in a properties file. */
export function kafkaFormatArguments(propertiesFile: string): string[] {
  return javaArguments('tool', 'kafka.tools.StorageTool', ['format', '-t', clusterId, '-c', propertiesFile]);
}

/** Returns the `java` arguments that run a broker with a properties file. `plugins` are added to the class path. */
export function kafkaBrokerArguments(propertiesFile: string, plugins: readonly string[] = []): string[] {
  return javaArguments('broker', 'kafka.Kafka', [propertiesFile], plugins);
}
