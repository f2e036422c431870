/**
 * ValidateDeletion, which is Jackdaw-specific: says whether ACLs or topic protection would reject DeleteTopics and DeleteGroups,
 * so that a client can check a deletion of several steps before the first. It is not a flag of those requests, because a broker
 * that did not know the flag would delete.
 */
import { api } from '../api.ts';
import { array, int16, int32, message, nullable, string } from '../schema.ts';

const key = 20_042;

export const validateDeletionRequest = message(
  { name: 'ValidateDeletionRequest', key, versions: [0, 0], flexibleFrom: 0 },
  { topicNames: array(string), groupIds: array(string) },
);

const rejection = { name: string, errorCode: int16, errorMessage: nullable(string) };

export const validateDeletionResponse = message(
  { name: 'ValidateDeletionResponse', key, versions: [0, 0], flexibleFrom: 0 },
  { throttleTimeMs: int32, errorCode: int16, rejectedTopics: array(rejection), rejectedGroups: array(rejection) },
);

export const validateDeletionApi = api({ name: 'ValidateDeletion', key }, [validateDeletionRequest, validateDeletionResponse]);
