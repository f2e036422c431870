/**
 * Waits until this broker's metadata image reflects a change that the controller has confirmed.
 *
 * Kafka responds as soon as the controller commits, so a client may not find its new topic on a broker that lags slightly. Here
 * the broker that received the request waits for its own image, up to the client's timeout.
 */
import type { Clock, Timers } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { ClientPresence } from '../../core/net/connection.ts';

/** The parts of a broker that are needed to wait for its metadata image. */
export interface ImageWatcher {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly image: () => MetadataImage;
  readonly whenApplied: (index: number) => Promise<void>;
}

type IsShown = (image: MetadataImage) => boolean;

/** Resolves to true if the image satisfies `isShown` before the deadline, which is on the monotonic clock. */
export function whenImageShows(broker: ImageWatcher, isShown: IsShown, deadlineMs: number): Promise<boolean> {
  return waitForImageWhileConnected(broker, isShown, { deadlineMs, connection: null });
}

/**
 * Like `whenImageShows`, but also stops when the client disconnects. The timeout may be long, and the change may have been
 * undone.
 */
export async function waitForImageWhileConnected(
  broker: ImageWatcher,
  isShown: IsShown,
  { deadlineMs, connection }: { readonly deadlineMs: number; readonly connection: ClientPresence | null },
): Promise<boolean> {
  let isOver = false;
  let end = (): void => {};
  const over = new Promise<void>((resolve) => {
    end = () => {
      isOver = true;
      resolve();
    };
  });
  const timer = broker.timers.setTimer(Math.max(0, deadlineMs - broker.clock.monotonicMs()), end);
  connection?.addCloseListener(end);
  while (!isOver && !isShown(broker.image())) {
    await Promise.race([broker.whenApplied(broker.image().appliedIndex + 1), over]);
  }
  timer.cancel();
  connection?.removeCloseListener(end);
  return isShown(broker.image());
}

/** The controller timeout for requests that have no timeout field. */
export function controllerTimeoutMs(broker: { readonly config: BrokerConfig }): number {
  return broker.config.view.number('request.timeout.ms');
}

const maxTimeoutMs = 300_000;

/** Clamps a client's timeout. The lower bound gives a request with a timeout of 0 one attempt. */
export function boundedTimeoutMs(timeoutMs: number): number {
  return Math.min(Math.max(timeoutMs, 100), maxTimeoutMs);
}
