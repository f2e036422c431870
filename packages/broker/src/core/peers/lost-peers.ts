/**
 * Remembers the brokers whose replication stream has just ended. If such a broker was killed, the controller fences it within
 * a fraction of a second, and until then this broker's metadata still names it as a leader and a coordinator.
 */
import type { Clock, NodeId } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';

/** Long enough for a failover that includes the election of a new controller. */
const fencingWaitMs = 1_500;
/** A stream that ends again within this time is a failed reconnect, which is no new evidence. */
const reconnectMs = 10_000;

export class LostPeers {
  readonly #clock: Clock;
  readonly #image: () => MetadataImage;
  /** Bounded by the number of brokers. */
  readonly #losses = new Map<NodeId, { readonly firstMs: number; readonly lastMs: number }>();
  #lastFailureMs = -Infinity;

  constructor(clock: Clock, image: () => MetadataImage) {
    this.#clock = clock;
    this.#image = image;
  }

  onStreamEnd(brokerId: NodeId): void {
    const nowMs = this.#clock.monotonicMs();
    const known = this.#losses.get(brokerId);
    const isRepeated = known !== undefined && nowMs - known.lastMs < reconnectMs;
    this.#losses.set(brokerId, { firstMs: isRepeated ? known.firstMs : nowMs, lastMs: nowMs });
    const broker = this.#image().brokers.get(brokerId);
    if (!isRepeated && broker?.fenced === false && !broker.inControlledShutdown) this.#lastFailureMs = nowMs;
  }

  /** When the stream to a broker that was not known to be stopping last ended. */
  get lastFailureMs(): number {
    return this.#lastFailureMs;
  }

  isAboutToBeFenced(brokerId: NodeId): boolean {
    const isRecent = this.#clock.monotonicMs() - (this.#losses.get(brokerId)?.firstMs ?? -Infinity) < fencingWaitMs;
    return isRecent && this.#image().brokers.get(brokerId)?.fenced === false;
  }

  get isFencingExpected(): boolean {
    return [...this.#losses.keys()].some((brokerId) => this.isAboutToBeFenced(brokerId));
  }
}
