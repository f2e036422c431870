/**
 * Registers the users from this broker's configuration with the controller, which makes them cluster-wide users.
 *
 * Like other metadata changes, the registration completes when this broker's own image reflects it.
 */
import { errorName } from '@jackdaw/protocol';
import { controllerApis } from '../../core/quorum/controller-apis.ts';
import type { ConfiguredUsersOptions } from '../../core/security/configured-users.ts';
import { imageWaitMs } from './acl-changes.ts';
import type { BrokerServices } from '../dispatch/broker-services.ts';
import { controllerTimeoutMs, whenImageShows, type ImageWatcher } from './image-waits.ts';

export type UserRegistrar = ImageWatcher & Pick<BrokerServices, 'nodeId' | 'config' | 'lifecycle' | 'controller'>;

/** A request's records must fit into one entry of the metadata log. */
const maxUsersInRequest = 1_000;

/** Returns the registration function, which rejects with the controller's error on failure. */
export function registerFirstUsers(broker: UserRegistrar): ConfiguredUsersOptions['register'] {
  return async (users, isShown) => {
    const { nodeId: brokerId, lifecycle, controller, clock } = broker;
    for (let i = 0; i < users.length; i += maxUsersInRequest) {
      const request = { brokerId, brokerEpoch: lifecycle.brokerEpoch, users: users.slice(i, i + maxUsersInRequest) };
      const response = await controller.call(controllerApis.registerFirstUsers, request, controllerTimeoutMs(broker));
      if (response.errorCode !== 0) throw new Error(response.errorMessage ?? errorName(response.errorCode));
    }
    if (await whenImageShows(broker, isShown, clock.monotonicMs() + imageWaitMs)) return;
    throw new Error("the users are not in this broker's metadata yet");
  };
}
