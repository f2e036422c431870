/**
 * `jackdaw schedule deliver`: delivers pending scheduled records to their target topics immediately.
 */
import { alterScheduledRecords } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { printOutcomes } from '../../outcomes.ts';
import { expectPartitions, parseRecordArgs, withRecords } from '../../schedule/records.ts';

export const command = defineCommand({
  build: withRecords,
  run: async ({ topic, records: recordArgs }, context) => {
    const records = parseRecordArgs(recordArgs);
    const cluster = await context.connect();
    await expectPartitions(cluster, topic, records);
    const outcomes = await alterScheduledRecords(cluster, { action: 'deliver', topic, records });
    return printOutcomes(context.out, outcomes, { done: 'due now' });
  },
});
