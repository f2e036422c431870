/**
 * kafkajs implements `seek` and `setOffsets` as a commit. After a live reset, such a commit looks like an evicted member's old
 * position, and would be acknowledged without being stored. kafkajs itself never commits an old position after it has rejoined.
 */
import { ApiKey } from '@jackdaw/protocol';
import { isKafkajs, type ClientTraits } from './recognition.ts';
import type { WorkaroundSwitches } from './switches.ts';

/** Call this only for a commit that the coordinator would otherwise ignore, because it counts an action. */
export function isKafkajsSeek(switches: WorkaroundSwitches, client: ClientTraits, version: number): boolean {
  return isKafkajs(client, ApiKey.OffsetCommit, version) && switches.tryAct('kafkajs-seek');
}
