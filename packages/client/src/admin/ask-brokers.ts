/**
 * Sends the same request to several brokers and returns the available responses, without waiting for brokers that are down.
 *
 * A stopped broker refuses the connection or is missing from the metadata. A hung broker times out shortly after the first of
 * the others responds, and is skipped in later rounds until its outstanding response arrives.
 */
import type { Timer } from '@jackdaw/base';
import type { Cluster } from '../cluster.ts';
import { ConnectionError, TimeoutError } from '../errors.ts';
import { overdueAfterMs } from '../leader-watch.ts';

/** Called for each broker that did not respond. */
export type OnSilent = (nodeId: number) => void;

export class BrokerQuestions<Answer> {
  readonly #cluster: Cluster;
  readonly #ask: (nodeId: number) => Promise<Answer>;
  /** Brokers with an outstanding request. */
  readonly #open = new Set<number>();

  /** `ask` sends the request once; this class handles retries. */
  constructor(cluster: Cluster, ask: (nodeId: number) => Promise<Answer>) {
    this.#cluster = cluster;
    this.#ask = ask;
  }

  /** Retries retriable error codes, but not connection errors. */
  async #askPatiently(nodeId: number): Promise<Answer> {
    const attempt = async (): Promise<{ value: Answer } | { silence: ConnectionError }> => {
      try {
        return { value: await this.#ask(nodeId) };
      } catch (error) {
        if (error instanceof ConnectionError) return { silence: error };
        throw error;
      }
    };
    const answer = await this.#cluster.retrying(attempt, { what: `ask broker ${nodeId}` });
    if ('silence' in answer) throw answer.silence;
    return answer.value;
  }

  /** Returns the responses by broker id. Rejects if a broker responds with an error. */
  async ask(nodeIds: Iterable<number>, onSilent: OnSilent): Promise<ReadonlyMap<number, Answer>> {
    const wanted = [...nodeIds];
    // A broker that is missing from the cached metadata may have restarted.
    if (wanted.some((id) => !this.#cluster.brokers.has(id))) await this.#cluster.fetchMetadata([]);
    const answers = await this.#gather(wanted.filter((id) => !this.#open.has(id)));
    for (const id of wanted) if (!answers.has(id)) onSilent(id);
    return answers;
  }

  /** Waits until every broker has responded or failed, or until `overdueAfterMs` after the first response. */
  #gather(nodeIds: readonly number[]): Promise<ReadonlyMap<number, Answer>> {
    const answers = new Map<number, Answer>();
    return new Promise((resolve, reject) => {
      let timer: Timer | undefined;
      const finish = (): void => {
        timer?.cancel();
        // Copy the map so that late responses do not change the result.
        resolve(new Map([...answers].sort(([a], [b]) => a - b)));
      };
      const asked = nodeIds.map(async (id) => {
        const answer = await this.#answerOf(id);
        if (answer === null) return;
        answers.set(id, answer.value);
        timer ??= this.#cluster.options.platform.scheduler.setTimer(overdueAfterMs, finish);
      });
      Promise.all(asked).then(finish, (error: unknown) => {
        timer?.cancel();
        reject(error instanceof Error ? error : new Error(String(error)));
      });
    });
  }

  /** Returns null if the broker is unreachable. */
  async #answerOf(nodeId: number): Promise<{ readonly value: Answer } | null> {
    if (!this.#cluster.brokers.has(nodeId)) return null;
    this.#open.add(nodeId);
    try {
      return { value: await this.#askPatiently(nodeId).catch((error: unknown) => this.#askAgain(nodeId, error)) };
    } catch (error) {
      if (error instanceof ConnectionError || error instanceof TimeoutError) return null;
      throw error;
    } finally {
      this.#open.delete(nodeId);
    }
  }

  /** Retries once after a connection error, because the cached connection may predate a broker restart. */
  #askAgain(nodeId: number, error: unknown): Promise<Answer> {
    if (error instanceof ConnectionError && !this.#cluster.isClosed) return this.#askPatiently(nodeId);
    throw error;
  }
}

/**
 * Sends one request to each broker. Without `onSilent`, every broker must respond before the client's deadline, because a
 * partial list would be misleading.
 */
export async function askBrokers<Answer>(
  cluster: Cluster,
  nodeIds: readonly number[],
  { ask, what, onSilent }: { ask: (nodeId: number) => Promise<Answer>; what: string; onSilent: OnSilent | undefined },
): Promise<ReadonlyMap<number, Answer>> {
  if (onSilent !== undefined) return new BrokerQuestions(cluster, ask).ask(nodeIds, onSilent);
  const answers = nodeIds.map(
    async (id) => [id, await cluster.retrying(() => ask(id), { what: `${what} of broker ${id}` })] as const,
  );
  return new Map(await Promise.all(answers));
}
