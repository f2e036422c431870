/** Tests that rejected records reach the group's dead-letter topic, despite errors and leader changes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { PeerError } from '../../../src/core/peers/peer-client.ts';
import { ShareBroker, type TestMember } from './share-broker.ts';

const reject = [3];

async function opened({ isOpen = true, topic = 'dlq.jobs' } = {}): Promise<{ broker: ShareBroker; member: TestMember }> {
  const broker = new ShareBroker();
  broker.config.deadLetterTopic = topic;
  if (isOpen) open(broker);
  const member = broker.member('one');
  await member.sendFetch();
  broker.produce(10);
  assert.deepEqual(await member.take(), [[0, 9]]);
  return { broker, member };
}

function open(broker: ShareBroker): void {
  const place = { resourceType: 2, resourceName: 'dlq.jobs' };
  broker.image.replay({ type: 'config', ...place, name: 'errors.deadletterqueue.group.enable', value: 'true' });
}

const settled = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 5));

/** Advances the clock through the writer's backoffs until this many dead-letter records have been written. */
async function whenWritten(broker: ShareBroker, count: number): Promise<void> {
  while (broker.deadLetters.letters.length < count) {
    await settled();
    broker.timers.advance(100);
  }
}

describe('dead-letter records', () => {
  it('have headers with the original position and the reason', async () => {
    const { broker, member } = await opened();
    await member.acknowledge([{ firstOffset: 3, lastOffset: 4, acknowledgeTypes: reject }]);
    await settled();
    assert.deepEqual(
      broker.deadLetters.letters.map(({ headers }) => headers),
      ['3', '4'].map((offset) => ({
        topic: 'jobs',
        partition: '0',
        offset,
        group: 'workers',
        'delivery.count': '1',
        message: 'Offset rejected by client.',
        '__dlq.jackdaw.topic.id': broker.image.topicByName('jobs')?.id,
        '__dlq.jackdaw.complete': 'true',
      })),
    );
    assert.deepEqual(
      broker.deadLetters.letters.map(({ value }) => value?.length),
      [10, 10],
    );
  });

  it('keep the original headers, except for those that could pass as the broker’s', async () => {
    const { broker, member } = await opened();
    broker.produce(
      1,
      ['trace', '__dlq.errors.stacktrace'].map((key) => ({ key, value: Buffer.from('x') })),
    );
    await member.take();
    await member.acknowledge([{ firstOffset: 10, lastOffset: 10, acknowledgeTypes: reject }]);
    while (broker.deadLetters.letters.length === 0) await settled();
    const { trace, stacktrace } = broker.deadLetters.letters[0]?.headers ?? {};
    assert.deepEqual([trace, stacktrace], ['x', undefined]);
  });

  it('keep the value but are not marked complete if the headers are too many or too large', async () => {
    const many = Array.from({ length: 10_001 }, () => ({ key: 'h', value: null }));
    // The length of this key in characters fits the limit, but its length in bytes does not.
    const large = [{ key: '€'.repeat(600), value: null }];
    for (const [headers, maxMessageBytes] of [
      [many, 1 << 20],
      [large, 2_000],
    ] as const) {
      const { broker, member } = await opened();
      broker.deadLetters.maxMessageBytes = maxMessageBytes;
      broker.produce(1, headers);
      await member.take();
      await member.acknowledge([{ firstOffset: 10, lastOffset: 10, acknowledgeTypes: reject }]);
      while (broker.deadLetters.letters.length === 0) await settled();
      const [{ value, headers: written } = assert.fail()] = broker.deadLetters.letters;
      assert.deepEqual(
        [value?.length, written[headers[0]?.key ?? ''], written['__dlq.jackdaw.complete']],
        [10, undefined, undefined],
      );
    }
  });

  it('are split into batches of at most 10,000 copied headers', async () => {
    const { broker, member } = await opened();
    broker.produce(
      4,
      Array.from({ length: 4_000 }, () => ({ key: 'h', value: null })),
    );
    await member.take();
    await member.acknowledge([{ firstOffset: 10, lastOffset: 13, acknowledgeTypes: reject }]);
    while (broker.deadLetters.letters.length < 4) await settled();
    assert.deepEqual(broker.deadLetters.requests, ['100:0', '100:2']);
  });

  it('are not written to the topic that they came from', async () => {
    const { broker, member } = await opened({ topic: 'jobs' });
    broker.deadLetters.settings.set('errors.deadletterqueue.topic.name.prefix', '');
    broker.image.replay({
      type: 'config',
      resourceType: 2,
      resourceName: 'jobs',
      name: 'errors.deadletterqueue.group.enable',
      value: 'true',
    });
    await member.acknowledge([{ firstOffset: 0, lastOffset: 9, acknowledgeTypes: reject }]);
    while ([...broker.persister.pendingDeadLetters()].length > 0) await settled();
    assert.deepEqual(broker.deadLetters.requests, []);
  });

  it('for scattered offsets share one produce request and one state write', async () => {
    const { broker, member } = await opened();
    const writesBefore = broker.persister.writes;
    await member.acknowledge([{ firstOffset: 0, lastOffset: 9, acknowledgeTypes: [3, 1, 3, 1, 3, 3, 1, 3, 1, 3] }]);
    await settled();
    assert.deepEqual(
      broker.deadLetters.letters.map(({ headers, value }) => [headers['offset'], value?.length]),
      ['0', '2', '4', '5', '7', '9'].map((offset) => [offset, 10]),
    );
    assert.equal(broker.deadLetters.requests.length, 1);
    assert.equal(broker.persister.writes - writesBefore, 2, 'one for the acknowledgement and one for archiving');
    assert.deepEqual([...broker.persister.pendingDeadLetters()], []);
  });

  it('for scattered offsets are written once each when a batch ends inside a range', async () => {
    const { broker, member } = await opened();
    broker.deadLetters.maxMessageBytes = 950;
    await member.acknowledge([{ firstOffset: 0, lastOffset: 9, acknowledgeTypes: [3, 1, 3, 3, 3, 3, 1, 3, 1, 3] }]);
    await settled();
    assert.deepEqual(
      broker.deadLetters.letters.map(({ headers }) => headers['offset']),
      ['0', '2', '3', '4', '5', '7', '9'],
    );
    assert.deepEqual(broker.deadLetters.requests, ['100:0', '100:2', '100:4', '100:6']);
    assert.deepEqual([...broker.persister.pendingDeadLetters()], []);
  });

  it('are retried unchanged while the leader is unavailable', async () => {
    const { broker, member } = await opened();
    broker.deadLetters.errorCodes.push(ErrorCode.REQUEST_TIMED_OUT, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    await member.acknowledge([{ firstOffset: 0, lastOffset: 9, acknowledgeTypes: reject }]);
    for (let i = 0; i < 3; i++) {
      await settled();
      broker.timers.advance(5_000);
    }
    await settled();
    assert.equal(broker.deadLetters.letters.length, 10);
    assert.deepEqual(broker.deadLetters.requests, ['100:0', '100:0', '100:0']);
  });

  it('wait for the repair of a corrupt batch, so that they keep their values', async (t) => {
    const { broker, member } = await opened();
    const { reader } = broker.services.replicas.getById('', 0) ?? assert.fail();
    const read = t.mock.method(reader, 'read', () => ({ kind: 'corrupt', baseOffset: 0 }) as const);
    await member.acknowledge([{ firstOffset: 3, lastOffset: 3, acknowledgeTypes: reject }]);
    while (read.mock.callCount() === 0) await settled();
    read.mock.restore();
    await whenWritten(broker, 1);
    assert.equal(broker.deadLetters.letters[0]?.value?.length, 10);
  });

  it('are not written without their values when the read of the originals fails', async (t) => {
    for (const errorCode of [ErrorCode.KAFKA_STORAGE_ERROR, ErrorCode.NOT_LEADER_OR_FOLLOWER]) {
      const { broker, member } = await opened();
      const { reader } = broker.services.replicas.getById('', 0) ?? assert.fail();
      t.mock.method(reader, 'read', () => errorCode, { times: 1 });
      await member.acknowledge([{ firstOffset: 3, lastOffset: 3, acknowledgeTypes: reject }]);
      await whenWritten(broker, 1);
      assert.equal(broker.deadLetters.letters[0]?.value?.length, 10);
    }
  });

  it('keep the values that are still in the log when retention deletes others during the read', async (t) => {
    const { broker, member } = await opened();
    const { reader, log } = broker.services.replicas.getById('', 0) ?? assert.fail();
    const deleteRecords = (): object => {
      Object.assign(log ?? assert.fail(), { logStartOffset: 1 });
      return { kind: 'outOfRange' };
    };
    t.mock.method(reader, 'read', deleteRecords, { times: 1 });
    await member.acknowledge([{ firstOffset: 0, lastOffset: 2, acknowledgeTypes: reject }]);
    await whenWritten(broker, 3);
    assert.deepEqual(
      broker.deadLetters.letters.map(({ value }) => value?.length),
      [undefined, 10, 10],
    );
  });

  it('are written without values if the originals are gone or cannot be decoded', async (t) => {
    const undecodable = encodeBatch({ records: [{ key: null, value: new Uint8Array(10) }] });
    // The attributes now say gzip, but the records are not compressed.
    undecodable[22] = 1;
    const data = { kind: 'data', chunks: [undecodable], sizeBytes: undecodable.length, nextOffset: 1 };
    for (const read of [{ kind: 'outOfRange' }, data]) {
      const { broker, member } = await opened();
      const { reader } = broker.services.replicas.getById('', 0) ?? assert.fail();
      t.mock.method(reader, 'read', () => read, { times: 1 });
      await member.acknowledge([{ firstOffset: 0, lastOffset: 2, acknowledgeTypes: [3, 1, 3] }]);
      await whenWritten(broker, 2);
      assert.deepEqual(
        broker.deadLetters.letters.map(({ headers, value }) => [headers['offset'], value?.length]),
        [
          ['0', undefined],
          ['2', 10],
        ],
      );
    }
  });

  it('keep their sequence numbers after a lost connection, and get a new producer id after a fatal error', async () => {
    const { broker, member } = await opened();
    broker.deadLetters.errorCodes.push(new PeerError(ErrorCode.NETWORK_EXCEPTION, 'closed'), ErrorCode.UNKNOWN_PRODUCER_ID);
    await member.acknowledge([{ firstOffset: 0, lastOffset: 9, acknowledgeTypes: reject }]);
    await whenWritten(broker, 10);
    assert.deepEqual(broker.deadLetters.requests, ['100:0', '100:0', '101:0']);
  });

  it('wait until the topic is enabled for dead letters', async () => {
    const { broker, member } = await opened({ isOpen: false });
    await member.acknowledge([{ firstOffset: 0, lastOffset: 9, acknowledgeTypes: reject }]);
    for (let i = 0; i < 10; i++) {
      await settled();
      broker.timers.advance(5_000);
    }
    assert.deepEqual([broker.deadLetters.letters.length, broker.deadLetters.requests.length], [0, 0]);
    assert.match(broker.deadLetters.reasons[0] ?? '', /errors.deadletterqueue.group.enable=true/);
    open(broker);
    await settled();
    broker.timers.advance(5_000);
    await settled();
    assert.equal(broker.deadLetters.letters.length, 10);
  });

  it('require the topic prefix, and auto-create the topic only if that is enabled', async () => {
    for (const [topic, createsTopics, reason, created] of [
      ['payments', 'true', /does not begin with dlq\./, []],
      ['dlq.new', 'false', /does not exist/, []],
      ['dlq.a,dlq.b', 'true', /not a legal topic name/, []],
      ['dlq.new', 'true', /is being created/, ['dlq.new']],
    ] as const) {
      const { broker, member } = await opened({ topic });
      broker.deadLetters.settings.set('errors.deadletterqueue.auto.create.topics.enable', createsTopics);
      await member.acknowledge([{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: reject }]);
      await settled();
      broker.timers.advance(100);
      await settled();
      assert.match(broker.deadLetters.reasons[0] ?? '', reason);
      assert.deepEqual([...new Set(broker.deadLetters.created)], created);
    }
  });

  it('wait with a clear reason if the topic is a schedule or retry topic', async () => {
    for (const [name, value, reason] of [
      ['jackdaw.schedule.enable', 'true', /is a schedule topic/],
      ['jackdaw.retry.to', 'jobs', /is a retry topic/],
    ] as const) {
      const { broker, member } = await opened();
      broker.image.replay({ type: 'config', resourceType: 2, resourceName: 'dlq.jobs', name, value });
      await member.acknowledge([{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: reject }]);
      await settled();
      broker.timers.advance(100);
      await settled();
      assert.match(broker.deadLetters.reasons[0] ?? '', reason);
      assert.deepEqual(broker.deadLetters.requests, []);
    }
  });

  it('are written by the next leader if the previous one failed to', async () => {
    const { broker, member } = await opened();
    broker.deadLetters.errorCodes.push(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    await member.acknowledge([{ firstOffset: 0, lastOffset: 4, acknowledgeTypes: reject }]);
    await settled();
    assert.equal(broker.deadLetters.letters.length, 0);
    broker.lead(1);
    const next = broker.member('next');
    await next.sendFetch();
    await settled();
    assert.equal(broker.deadLetters.letters.length, 5);
    assert.deepEqual(await next.take(), [[5, 9]]);
  });

  it('are written by the next leader even if the group has no members', async () => {
    const { broker, member } = await opened();
    broker.deadLetters.errorCodes.push(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    await member.acknowledge([{ firstOffset: 0, lastOffset: 4, acknowledgeTypes: reject }]);
    await settled();
    member.connection.close();
    broker.lead(1);
    await settled();
    assert.equal(broker.deadLetters.letters.length, 0);
    broker.timers.advance(5_000);
    await settled();
    assert.equal(broker.deadLetters.letters.length, 5);
    assert.deepEqual([...broker.persister.pendingDeadLetters()], []);
  });

  it('are not written again by the next leader when one batch of several was written', async () => {
    const { broker, member } = await opened();
    broker.deadLetters.maxMessageBytes = 600;
    await member.acknowledge([{ firstOffset: 0, lastOffset: 9, acknowledgeTypes: reject }]);
    const { letters, errorCodes } = broker.deadLetters;
    while (letters.length === 0) await Promise.resolve();
    assert.ok(letters.length < 10);
    errorCodes.push(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    await settled();
    broker.lead(1);
    await broker.member('next').sendFetch();
    await settled();
    const offsets = letters.map(({ headers }) => Number(headers['offset']));
    assert.deepEqual(offsets, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  });

  it('omit the value if the record is too large for the topic', async () => {
    const { broker, member } = await opened();
    broker.deadLetters.maxMessageBytes = 100;
    await member.acknowledge([{ firstOffset: 0, lastOffset: 1, acknowledgeTypes: reject }]);
    await settled();
    assert.deepEqual(
      broker.deadLetters.letters.map(({ value }) => value),
      [null, null],
    );
  });
});
