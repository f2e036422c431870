/** Identifies the controller requests that need no cluster ACL. They must not delay broker heartbeats and ISR changes. */
import { ApiKey } from '@jackdaw/protocol';

/** The other requests come from brokers, or need an ACL on the cluster. */
const userApiKeys: ReadonlySet<number> = new Set([
  ApiKey.CreateTopics,
  ApiKey.DeleteTopics,
  ApiKey.CreatePartitions,
  ApiKey.AlterConfigs,
  ApiKey.IncrementalAlterConfigs,
  ApiKey.CreateDelegationToken,
  ApiKey.RenewDelegationToken,
  ApiKey.ExpireDelegationToken,
]);

export function isUserRequest(apiKey: number): boolean {
  return userApiKeys.has(apiKey);
}
