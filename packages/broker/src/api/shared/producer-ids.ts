/**
 * Assigns ids to idempotent producers, from blocks that the controller has committed (C4).
 *
 * A new block is requested when the current one runs out, and concurrent requests wait for it together. Unused ids are lost
 * when the process exits; no id is ever assigned twice.
 */
import type { NodeId } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { controllerApis } from '../../core/quorum/controller-apis.ts';
import type { ControllerClient } from '../../core/quorum/controller-client.ts';
import { ControllerError } from '../../core/quorum/controller-driver.ts';

/** The parts of the broker that are needed to request a block of ids. */
interface IdOwner {
  readonly nodeId: NodeId;
  readonly controller: ControllerClient;
  readonly brokerEpoch: () => number;
}

const timeoutMs = 5_000;

export class ProducerIds {
  readonly #broker: IdOwner;
  #next = 0;
  #end = 0;
  #pendingAllocation: Promise<void> | null = null;

  constructor(broker: IdOwner) {
    this.#broker = broker;
  }

  /**
   * Returns a new producer id. If the controller does not allocate a block in time, it rejects with a {@link ControllerError}
   * whose code is always COORDINATOR_LOAD_IN_PROGRESS. Every client retries that error, whereas older ones do not retry
   * REQUEST_TIMED_OUT (see Kafka's RPCProducerIdManager).
   */
  async next(): Promise<number> {
    while (this.#next >= this.#end) {
      this.#pendingAllocation ??= this.#allocateBlock().finally(() => (this.#pendingAllocation = null));
      await this.#pendingAllocation;
    }
    return this.#next++;
  }

  async #allocateBlock(): Promise<void> {
    const { controller, nodeId, brokerEpoch } = this.#broker;
    const request = { brokerId: nodeId, brokerEpoch: brokerEpoch() };
    const block = await controller.call(controllerApis.allocateProducerIds, request, timeoutMs).catch((cause: unknown) => {
      if (!(cause instanceof ControllerError)) throw cause;
      throw new ControllerError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, `failed to allocate producer ids: ${cause.message}`, {
        cause,
      });
    });
    if (block.errorCode !== ErrorCode.NONE) {
      throw new ControllerError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, 'the controller has not allocated producer ids yet');
    }
    this.#next = block.producerIdStart;
    this.#end = block.producerIdStart + block.producerIdLen;
  }
}
