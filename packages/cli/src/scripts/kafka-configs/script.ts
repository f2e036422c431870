/**
 * `kafka-configs`: describes and alters configs, quotas and SCRAM credentials.
 */
import { kafkaAlteredLine } from '../../output/kafka-configs.ts';
import { adminConnection, connectionOptions } from '../connection-options.ts';
import { expectOneAction, expectWith, expectWithout, warnOfOperands } from '../option-rules.ts';
import type { KafkaScript } from '../script.ts';
import { readChanges } from './changes.ts';
import { entityOptions, readTarget } from './entities.ts';
import { alterQuotasOrCredentials, describeQuotasAndCredentials } from './quota-configs.ts';
import { alterResource, describeResources } from './resource-configs.ts';

export const script: KafkaScript = {
  usage: '--bootstrap-server HOST:PORT --describe|--alter --entity-type TYPE [OPTION…]',
  options: {
    ...connectionOptions,
    describe: { takes: 'nothing', describe: "Show an entity's configs" },
    alter: { takes: 'nothing', describe: "Change an entity's configs" },
    all: { takes: 'nothing', describe: 'Describe inherited and default configs too' },
    'add-config': { takes: 'value', describe: 'The configs to set, as k1=v1,k2=[v2,v3]' },
    'add-config-file': { takes: 'value', describe: 'A properties file with the configs to set' },
    'delete-config': { takes: 'value', describe: 'The configs to remove, as k1,k2' },
    ...entityOptions,
    force: { takes: 'nothing', describe: 'Never ask for confirmation, which is also the default' },
    'zk-tls-config-file': connectionOptions.zookeeper,
  },
  connection: adminConnection,
  run: async (args, context) => {
    const action = expectOneAction(args, ['describe', 'alter']);
    for (const option of ['add-config', 'add-config-file', 'delete-config']) expectWith(args, option, ['alter']);
    expectWithout(args, 'add-config', ['add-config-file']);
    const target = readTarget(args);
    warnOfOperands(args, context);
    if (action === 'describe') {
      if (target.kind === 'resource') await describeResources(target.entity, args.has('all'), context);
      else await describeQuotasAndCredentials(target.entities, context);
      return;
    }
    const changes = readChanges(args);
    if (target.kind === 'resource') await alterResource(target.entity, changes, context);
    else await alterQuotasOrCredentials(target.entities, changes, context);
    const { type, name = '' } = target.kind === 'resource' ? target.entity : target.entities[0];
    context.out.line(kafkaAlteredLine(type, name));
  },
};
