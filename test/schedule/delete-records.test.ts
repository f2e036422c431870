/** Tests that DeleteRecords on a schedule topic keeps pending records, and the control batches in front of them. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { alterScheduledRecords, apis, deleteRecords, listScheduledRecords } from '@jackdaw/client';
import { encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';

const headers = (after: string) =>
  Object.entries({ 'deliver-after': after, 'deliver-to': 'orders' }).map(([key, value]) => ({ key, value: Buffer.from(value) }));

async function cluster(context: TestContext) {
  const jackdaw = await startCluster();
  context.after(() => jackdaw.stop());
  await jackdaw.createTopic('orders');
  await jackdaw.createTopic('later', { configs: { 'jackdaw.schedule.enable': 'true' } });
  return {
    jackdaw,
    /** Appends one batch with a record for each delay, and returns its base offset. */
    schedule: async (...delays: string[]): Promise<number> => {
      const timestamp = Date.now();
      const records = encodeBatch({
        records: delays.map((delay) => ({ key: null, value: Buffer.from(delay), headers: headers(delay), timestamp })),
      });
      const topicData = [{ name: 'later', partitionData: [{ index: 0, records }] }];
      const request = { acks: -1, timeoutMs: 30_000, topicData };
      const { responses } = await (await jackdaw.client()).callNode(1, apis.produce, request, { maxVersion: 12 });
      const result = responses[0]?.partitionResponses[0];
      assert.equal(result?.errorCode, ErrorCode.NONE);
      return result.baseOffset;
    },
    deleteBefore: async (beforeOffset: number): Promise<number | undefined> => {
      const [result] = await deleteRecords(await jackdaw.client(), [{ topic: 'later', partition: 0, beforeOffset }]);
      return result?.logStartOffset;
    },
    pendingAfterRestart: async (): Promise<number[]> => {
      await jackdaw.broker(1).stop();
      await jackdaw.broker(1).start();
      const pending = await listScheduledRecords(await jackdaw.client(), { topic: 'later', limit: 2_000 });
      return pending.map(({ offset }) => offset);
    },
  };
}

test('DeleteRecords rejects an offset above a pending record, and -1 deletes only what precedes it', async (context) => {
  const { jackdaw, schedule, deleteBefore, pendingAfterRestart } = await cluster(context);
  const dropped = await schedule('1h');
  const pending = await schedule('1h');
  await assert.rejects(deleteBefore(dropped + 1), { code: ErrorCode.POLICY_VIOLATION });
  const records = [{ partition: 0, offset: dropped }];
  await alterScheduledRecords(await jackdaw.client(), { action: 'drop', topic: 'later', records });

  await assert.rejects(deleteBefore(pending + 1), { code: ErrorCode.POLICY_VIOLATION });
  await assert.rejects(deleteBefore(pending + 100), { code: ErrorCode.OFFSET_OUT_OF_RANGE });
  assert.equal(await deleteBefore(-1), pending - 1);
  assert.deepEqual(await pendingAfterRestart(), [pending]);
});

test('DeleteRecords does not separate a batch from any of its control batches', async (context) => {
  const { jackdaw, schedule, deleteBefore, pendingAfterRestart } = await cluster(context);
  // This batch has three control batches.
  const baseOffset = await schedule('1ms', ...Array.from({ length: 1_200 }, () => '1h'));
  await jackdaw.values('orders', { count: 1 });
  for (const offset of [baseOffset - 2, baseOffset - 1, baseOffset, -1]) assert.equal(await deleteBefore(offset), baseOffset - 3);
  await jackdaw.waitFor('the end of the delivery', async () => (await deleteBefore(baseOffset + 1).catch(() => null)) !== null);
  assert.equal((await pendingAfterRestart()).length, 1_200);
});

test('DeleteRecords empties a schedule topic without pending records', async (context) => {
  const { jackdaw, schedule, deleteBefore } = await cluster(context);
  const offset = await schedule('1ms');
  await jackdaw.waitFor('the deletion', async () => ((await deleteBefore(-1)) ?? -1) > offset);
  assert.deepEqual(await jackdaw.values('orders', { count: 1 }), ['1ms']);
});
