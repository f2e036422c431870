/**
 * Identifies the controller requests that ordinary users can send, without an ACL on the cluster. They must not delay broker
 * heartbeats and ISR changes.
 */
import { ApiKey } from '@jackdaw/protocol';

/** The controller APIs that need no ACL on the cluster. All others need one, or are sent only by brokers. */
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
