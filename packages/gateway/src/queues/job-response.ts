/**
 * Turns acquired jobs into the response of a receive, and gives back those that cannot be sent.
 *
 * A value that is not in the requested format is sent as text or base64 with a `value_error`, as in event streams, so the worker
 * decides what becomes of it.
 */
import { errorMessageOf, Slices } from '@jackdaw/base';
import { bytesData, jobIdOf, jobPolicyOf, releaseSettingsOf } from '@jackdaw/client';
import type { Cluster, ConsumedRecord, LockUpdate } from '@jackdaw/client';
import { ApiError } from '@jackdaw/http';
import { writeKeyAndValue, type ShownFormats } from '../events/event-text.ts';
import type { Call, RouteResponse } from '../http/call.ts';
import { JsonOutput } from '../json/json-output.ts';
import type { DataFormat } from '../records/data-formats.ts';
import { changeLocks } from './job-locks.ts';
import type { AcquiredJobs, AcquiredOffset } from './job-source.ts';
import { encodeReceipt } from './receipt.ts';

/** The response ends after the job that reaches this size. One fetch exceeds it only if its batches are highly compressed. */
const maxResponseLength = 8 * 1024 * 1024;

export async function jobResponseOf(call: Call, acquired: readonly AcquiredJobs[], format: DataFormat): Promise<RouteResponse> {
  const writer = new JobWriter(call, format);
  try {
    if (acquired.length > 0) await call.withClient((cluster) => writer.writeAll(cluster, acquired));
    call.signal.throwIfAborted();
  } catch (error) {
    writer.discardRows();
    throw error;
  } finally {
    for (const jobs of acquired) giveBack(call, jobs, writer.unsentOf(jobs));
  }
  return { status: 200, text: `{"jobs":[${writer.rows.join(',')}]}` };
}

/** If this fails, the locks time out instead. */
function giveBack(
  { host, clients, user }: Call,
  { sharePartition, memberId }: AcquiredJobs,
  updates: readonly LockUpdate[],
): void {
  if (updates.length === 0) return;
  clients.with(user, (cluster) => changeLocks(host, cluster, { sharePartition, memberId, updates })).catch(() => undefined);
}

type Outcome = { readonly kind: 'sent' | 'gap' } | { readonly kind: 'unreadable'; readonly errorMessage: string };

class JobWriter {
  readonly rows: string[] = [];
  readonly #call: Call;
  readonly #shown: ShownFormats;
  readonly #outcomes = new Map<AcquiredOffset, Outcome>();
  readonly #releaseSettings = new Map<AcquiredOffset, ReturnType<typeof releaseSettingsOf>>();
  #length = 0;

  constructor(call: Call, format: DataFormat) {
    const slices = new Slices('jobs for an HTTP response', call.host, { owner: call.scope.owner });
    this.#call = call;
    this.#shown = { key: format === 'binary' ? 'binary' : 'text', value: format, slices, schemas: call.schemas };
  }

  /** Throws only if no job could be written. */
  async writeAll(cluster: Cluster, acquired: readonly AcquiredJobs[]): Promise<void> {
    this.#call.schemas.onRecordsReceived();
    for (const jobs of acquired) {
      try {
        await this.#writePartition(cluster, jobs);
      } catch (error) {
        const next = jobs.offsets.find((one) => !this.#outcomes.has(one));
        const isTransient = this.#call.signal.aborted || (error instanceof ApiError && error.status === 503);
        if (next !== undefined && !isTransient)
          this.#outcomes.set(next, { kind: 'unreadable', errorMessage: errorMessageOf(error) });
        if (this.rows.length === 0) throw error;
      }
    }
  }

  discardRows(): void {
    for (const [acquired, { kind }] of this.#outcomes) if (kind === 'sent') this.#outcomes.delete(acquired);
  }

  /** Returns the updates that end the locks of the jobs which are not in the response. */
  unsentOf({ offsets }: AcquiredJobs): LockUpdate[] {
    return offsets.flatMap((acquired): LockUpdate[] => {
      const outcome = this.#outcomes.get(acquired);
      // The job is not at fault, so it returns at once. If the leader counts the attempt, that does not make it a dead letter.
      if (outcome === undefined) {
        return [{ ...acquired, type: 'release', releaseDelayMs: 0, deliveryCountLimit: acquired.attempt + 1, isPostponed: true }];
      }
      if (outcome.kind === 'unreadable') {
        return [{ ...acquired, ...this.#releaseSettings.get(acquired), type: 'release', errorMessage: outcome.errorMessage }];
      }
      return outcome.kind === 'gap' ? [{ ...acquired, type: 'accept' }] : [];
    });
  }

  async #writePartition(cluster: Cluster, jobs: AcquiredJobs): Promise<void> {
    const { decoder, scope } = this.#call;
    const { topic, partition } = jobs.sharePartition;
    const memory = {
      owner: scope.owner,
      cluster,
      reserve: (bytes: number) => scope.reserve(bytes),
      expectWanted: () => scope.signal.throwIfAborted(),
    };
    let records = new Map<number, ConsumedRecord>();
    let decodedEnd = 0;
    for (const acquired of jobs.offsets) {
      if (this.#length >= maxResponseLength) return;
      if (acquired.offset >= decodedEnd) {
        const fetched = { topic, partition, bytes: jobs.bytes, fromOffset: acquired.offset, aborted: null };
        const decoded = await decoder.decode(fetched, memory);
        records = new Map(decoded.records.map((record) => [record.offset, record]));
        decodedEnd = decoded.nextOffset;
      }
      const record = records.get(acquired.offset);
      // Compaction leaves offsets without a record.
      if (record !== undefined) await this.#writeJob(record, acquired, jobs);
      this.#outcomes.set(acquired, { kind: record === undefined ? 'gap' : 'sent' });
    }
  }

  async #writeJob(record: ConsumedRecord, acquired: AcquiredOffset, jobs: AcquiredJobs): Promise<void> {
    const shown = this.#shown;
    if (shown.slices.isOver) await new Promise<void>(shown.slices.next);
    const { memberId, lockTimeoutMs, sharePartition } = jobs;
    const { topicId } = sharePartition;
    const { partition, offset, timestamp, headers } = record;
    const { deliveryCount, attempt } = acquired;
    const policy = jobPolicyOf(headers);
    const settings = releaseSettingsOf(policy, attempt);
    this.#releaseSettings.set(acquired, settings);
    const deadlineMs = policy.timeoutMs === undefined ? undefined : Math.ceil(this.#call.host.clock.wallMs() + policy.timeoutMs);
    const fields = JSON.stringify({
      id: jobIdOf(record, topicId),
      receipt: encodeReceipt({ memberId, topicId, partition, offset, deliveryCount, deadlineMs, ...settings }),
      attempt,
      lock_ms: lockTimeoutMs,
      timeout_ms: policy.timeoutMs,
      partition,
      offset,
      timestamp,
      headers: Object.fromEntries(headers.map(({ key, value }) => [key, bytesData(value)])),
    });
    const output = new JsonOutput();
    output.write(fields.slice(0, -1));
    await writeKeyAndValue(output, record, shown);
    const row = output.toBytes(output.sizeBytes, '}').toString();
    this.#call.scope.reserve(Buffer.byteLength(row));
    this.#length += row.length;
    this.rows.push(row);
  }
}
