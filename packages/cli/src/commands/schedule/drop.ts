/**
 * `jackdaw schedule drop`: discards pending scheduled records so that they are never delivered.
 */
import { dropScheduledRecords } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { confirm, describeTarget } from '../../input/confirm.ts';
import { pinTopics } from '../../input/pin-topics.ts';
import { printOutcomes } from '../../outcomes.ts';
import { expectPartitions, parseRecordArgs, withRecords } from '../../schedule/records.ts';

export const command = defineCommand({
  build: withRecords,
  run: async ({ topic, records: recordArgs }, context) => {
    const records = parseRecordArgs(recordArgs);
    const cluster = await context.connect({ withCodecs: true });
    await expectPartitions(cluster, topic, records);
    const warning = `${records.length} record(s) of "${topic}" at ${describeTarget(context, cluster)} will never be delivered`;
    const expectSameTopics = await pinTopics(context, cluster, [topic]);
    await confirm(context, { warning, answer: topic });
    await expectSameTopics();
    const outcomes = await dropScheduledRecords(cluster, topic, records);
    return printOutcomes(context.out, outcomes, { done: 'dropped' });
  },
});
