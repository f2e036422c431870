/** Tests a transaction's first batch in a partition, and the batches that arrive while the coordinator verifies it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Verification } from '@jackdaw/log';
import { ErrorCode, type AddPartitionsToTxnRequestDraft } from '@jackdaw/protocol';
import type { BrokerServices } from '../../../src/api/dispatch/broker-services.ts';
import { FirstBatches, type FirstBatch } from '../../../src/core/transactions/first-batches.ts';
import { produceErrorOf } from '../../../src/core/transactions/verify-transaction.ts';
import { imageOfTopics } from '../../test-images.ts';

const transaction = { transactionalId: 'id', mayAdd: true, owner: 'alice' };

/** A partition and a fake coordinator whose responses the test triggers. */
class Fixture {
  readonly batches = new FirstBatches();
  readonly settled: string[] = [];
  readonly #asked: ((errorCode: number) => void)[] = [];
  readonly #verifications: Verification[] = [];
  readonly #image = imageOfTopics([
    { name: '__transaction_state', topicId: 'AAAAAAAAAAAAAAAAAAAABA', partitions: 1, replicas: [1] },
  ]);
  isOpen = false;

  readonly #broker = {
    image: () => this.#image,
    transactions: { partitionOf: () => 0 },
    config: { view: { number: () => 1_000 } },
    peers: {
      call: (_node: number, _api: unknown, { request }: { request: AddPartitionsToTxnRequestDraft }) =>
        new Promise((resolve) => {
          this.#asked.push((partitionErrorCode) => {
            const resultsByTransaction = (request.transactions ?? []).map(({ topics }) => ({
              topicResults: topics.map(({ name, partitions }) => ({
                name,
                resultsByPartition: partitions.map((partitionIndex) => ({ partitionIndex, partitionErrorCode })),
              })),
            }));
            resolve({ errorCode: ErrorCode.NONE, resultsByTransaction });
          });
        }),
    },
  } as unknown as BrokerServices;

  readonly #led = {
    replica: { topicName: 't', partition: 0, name: 't-0' },
    producers: {
      hasOpenTransaction: () => this.isOpen,
      beginVerification: ({ producerEpoch, baseSequence }: { producerEpoch: number; baseSequence: number }) => {
        const verification = { producerEpoch, lowestSequence: baseSequence, supportsEpochBump: true, isOver: false };
        this.#verifications.push(verification);
        return verification;
      },
    },
  } as unknown as FirstBatch['leaderPartition'];

  get questions(): number {
    return this.#asked.length;
  }

  produce(baseSequence: number, { mayAdd } = transaction): Promise<void> {
    const settle: FirstBatch['settle'] = (errorCode, verification) => {
      if (errorCode === ErrorCode.NONE) this.isOpen = true;
      this.settled.push(`${baseSequence}: ${errorCode}${verification?.isOver === true ? ', but over' : ''}`);
    };
    const batch = { leaderPartition: this.#led, producerId: 7, producerEpoch: 1, baseSequence, settle };
    return this.batches.append(this.#broker, { ...transaction, mayAdd }, [batch]);
  }

  markerComes(): void {
    for (const verification of this.#verifications) verification.isOver = true;
  }

  answer(errorCode: number): void {
    this.#asked.shift()?.(errorCode);
  }
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('later batches queue behind the first and are appended in order', async () => {
  const fixture = new Fixture();
  const all = [fixture.produce(0), fixture.produce(1), fixture.produce(2)];
  assert.equal(fixture.questions, 1);
  fixture.answer(ErrorCode.NONE);
  await Promise.all(all);
  assert.deepEqual(fixture.settled, ['0: 0', '1: 0', '2: 0']);
});

test('a failed first batch also fails the batches queued behind it', async () => {
  const fixture = new Fixture();
  const all = [fixture.produce(0), fixture.produce(1)];
  fixture.answer(ErrorCode.CONCURRENT_TRANSACTIONS);
  await Promise.all(all);
  const { CONCURRENT_TRANSACTIONS: code } = ErrorCode;
  assert.deepEqual(fixture.settled, [`0: ${code}`, `1: ${code}`]);
});

test('C7: verification is repeated if a marker arrives while it is in flight', async () => {
  const fixture = new Fixture();
  const all = [fixture.produce(0), fixture.produce(1)];
  fixture.markerComes();
  fixture.answer(ErrorCode.NONE);
  await turn();
  assert.deepEqual(fixture.settled, []);
  fixture.answer(ErrorCode.NONE);
  await Promise.all(all);
  assert.deepEqual(fixture.settled, ['0: 0', '1: 0']);
});

test('C7: in the older protocol, a marker during verification ends the attempt', async () => {
  const fixture = new Fixture();
  const sent = fixture.produce(0, { ...transaction, mayAdd: false });
  fixture.markerComes();
  fixture.answer(ErrorCode.NONE);
  await sent;
  assert.deepEqual(fixture.settled, ['0: 0, but over']);
});

test('CONCURRENT_TRANSACTIONS reaches only the producers that let the broker add their partitions, as in Kafka', () => {
  assert.equal(produceErrorOf(ErrorCode.CONCURRENT_TRANSACTIONS, 11), ErrorCode.NOT_ENOUGH_REPLICAS);
  assert.equal(produceErrorOf(ErrorCode.CONCURRENT_TRANSACTIONS, 12), ErrorCode.CONCURRENT_TRANSACTIONS);
});
