/** Brings this broker's metadata image up to date, so that a client reads its own writes here. */
import { internalTopics } from '@jackdaw/protocol';
import { controllerApis } from '../../core/quorum/controller-apis.ts';
import { ControllerError } from '../../core/quorum/controller-driver.ts';
import type { BrokerServices } from '../dispatch/broker-services.ts';
import { whenImageShows } from './image-waits.ts';

const timeoutMs = 5_000;

/** Waits until the image has every change that the controller has committed so far. A timeout is not an error. */
export async function syncMetadata(broker: BrokerServices): Promise<void> {
  const deadlineMs = broker.clock.monotonicMs() + timeoutMs;
  const request = { topics: [{ topicName: internalTopics.clusterMetadata, partitions: [{ partitionIndex: 0 }] }] };
  try {
    const { topics } = await broker.controller.call(controllerApis.describeQuorum, request, timeoutMs);
    const commitIndex = (topics[0]?.partitions[0]?.highWatermark ?? 0) - 1;
    await whenImageShows(broker, ({ appliedIndex }) => appliedIndex >= commitIndex, deadlineMs);
  } catch (error) {
    if (!(error instanceof ControllerError)) throw error;
  }
}
