/**
 * Bootstrap users: those whose passwords are in the configuration of a SCRAM listener.
 *
 * An administrator must be able to authenticate before any user has been created, so brokers import the users from their
 * configuration. After that only the metadata counts: a password that has since been changed or deleted stays invalid, even if
 * a broker's file still has it. The image's `firstUsersEnd` determines which brokers may still import users:
 *
 * - null: any broker, because none has imported users yet.
 * - a metadata log index: brokers that registered before it, that is, those running at the time of the first import.
 * - 0: none. A user was deleted and must not be recreated.
 */

import type { ImageContents } from '../image-parts.ts';
import { configResourceTypes, firstUsersEndConfig, type ConfigRecord } from '../records.ts';

type Image = Pick<ImageContents, 'firstUsersEnd'>;

/** Whether a broker with this epoch may still import bootstrap users. */
export function canImportUsers({ firstUsersEnd }: Image, brokerEpoch: number): boolean {
  return firstUsersEnd === null || brokerEpoch < firstUsersEnd;
}

export function firstUsersEndRecord(index: number): ConfigRecord {
  const clusterWide = { resourceType: configResourceTypes.broker, resourceName: '' };
  return { type: 'config', ...clusterWide, name: firstUsersEndConfig, value: String(index) };
}
