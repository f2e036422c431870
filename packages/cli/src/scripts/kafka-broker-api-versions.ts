/**
 * `kafka-broker-api-versions`: prints each broker's API versions. Many Compose files use it as their health check.
 */
import { printApiVersions } from './api-versions.ts';
import { adminConnection, connectionOptions } from './connection-options.ts';
import { warnOfOperands } from './option-rules.ts';
import type { KafkaScript } from './script.ts';

export const script: KafkaScript = {
  usage: '--bootstrap-server HOST:PORT [--command-config FILE]',
  options: connectionOptions,
  connection: adminConnection,
  run: (args, context) => {
    warnOfOperands(args, context);
    return printApiVersions(context);
  },
};
