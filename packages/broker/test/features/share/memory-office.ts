/** A fake leader of the dead-letter topic, which stores the records that it receives or returns scripted errors. */
import assert from 'node:assert/strict';
import { nodeCodecs } from '@jackdaw/codecs';
import { ConfigView } from '@jackdaw/metadata';
import {
  ApiKey,
  batchBaseSequence,
  batchProducerId,
  decodeRecords,
  ErrorCode,
  type ProduceRequestDraft,
  type ShareAcknowledgeRequest,
} from '@jackdaw/protocol';
import type { DeadLetterContext } from '../../../src/features/share/dead-letter-writer.ts';
import { FairTaskQueue } from '../../../src/runtime/time/task-queue.ts';
import { RecordCopier } from '../../../src/features/delivery/record-copier.ts';

export interface DeadLetterRecord {
  readonly value: string | null;
  readonly headers: Readonly<Record<string, string>>;
}

export class MemoryOffice {
  /** The error codes for the next requests, or the errors that they fail with. Later requests succeed. */
  readonly errorCodes: (number | Error)[] = [];
  readonly letters: DeadLetterRecord[] = [];
  /** The reported reasons why dead-letter records are blocked. */
  readonly reasons: string[] = [];
  readonly created: string[] = [];
  /** The producer id and base sequence of each request. */
  readonly requests: string[] = [];
  readonly settings = new Map<string, string>();
  maxMessageBytes = 1 << 20;
  /** Handles a share coordinator's reminder to a partition leader. */
  onReminder: (request: ShareAcknowledgeRequest) => object = () => assert.fail('no leader is notified');
  #nextProducerId = 100;

  get office(): DeadLetterContext {
    const office: unknown = {
      view: new ConfigView(this.settings),
      copier: new RecordCopier({
        loop: { clock: { monotonicMs: () => 0, wallMs: () => 0 }, scheduler: { defer: queueMicrotask } },
        codecs: nodeCodecs,
        largeBatches: new FairTaskQueue(),
      }),
      peers: {
        call: async (_leader: number, { apiKey }: { apiKey: number }, { request }: { request: object }) =>
          apiKey === ApiKey.Produce
            ? await this.#take(request as ProduceRequestDraft)
            : this.onReminder(request as ShareAcknowledgeRequest),
      },
      topicConfigs: { of: () => ({ maxMessageBytes: this.maxMessageBytes }), decompressionCeilingBytes: 1 << 20 },
      nextProducerId: () => Promise.resolve(this.#nextProducerId++),
      createTopic: (name: string) => Promise.resolve(void this.created.push(name)),
      onBlocked: (_group: string, _topic: string, reason: string) => void this.reasons.push(reason),
    };
    return office as DeadLetterContext;
  }

  #take({ topicData }: ProduceRequestDraft): Promise<object> {
    const records = topicData[0]?.partitionData[0]?.records as Uint8Array;
    this.requests.push(`${batchProducerId(records, 0)}:${batchBaseSequence(records, 0)}`);
    const errorCode = this.errorCodes.shift() ?? ErrorCode.NONE;
    if (errorCode instanceof Error) return Promise.reject(errorCode);
    if (errorCode === ErrorCode.NONE) {
      for (const { value, headers } of decodeRecords(records, nodeCodecs, { maxDecompressedBytes: 1 << 20 })) {
        const texts = headers.map(({ key, value: text }) => [
          key.replace('__dlq.errors.', ''),
          Buffer.from(text ?? []).toString(),
        ]);
        this.letters.push({
          value: value === null ? null : Buffer.from(value).toString(),
          headers: Object.fromEntries(texts) as Record<string, string>,
        });
      }
    }
    return Promise.resolve({ responses: [{ partitionResponses: [{ errorCode }] }] });
  }
}
